#include "apps/page/watch.h"

#include <algorithm>
#include <fstream>
#include <functional>
#include <system_error>
#include <utility>

#include "apps/common/option_words.h"
#include "apps/page/hidden_data.h"
#include "support/host_text.h"

namespace quorate::apps::page {

namespace {

using namespace std::chrono_literals;

/// The shortest pause between two status queries to one member, and the same after a failure.
constexpr Duration status_pause = 100ms;
constexpr Duration retry_pause = 300ms;
/// The interval between the steps of the Schedule, which determines the load on a large group.
constexpr Duration compose_interval = 40ms;
constexpr Duration history_interval = 200ms;
/// The polls of a large group are read less often, because each lists the ballots of all members.
constexpr Duration pause_per_ballot = 500us;
/// A member's last response is discarded once a later query has been pending for this long.
constexpr Duration overdue = 1s;
/// The maximum number of members that are polled directly. Further members are shown as the group
/// reports them.
constexpr std::size_t max_pollers = 128;

/// Converts the times of actions from CLOCK_MONOTONIC to CLOCK_REALTIME if the member at `endpoint`
/// runs on this host. The offset between these clocks is unknown for any other host.
void convert_due_times(const std::string& endpoint, std::vector<PollRecord>& polls) {
    if (!support::is_loopback(support::host_in(endpoint))) return;
    const Duration offset = std::chrono::system_clock::now().time_since_epoch() -
                            std::chrono::steady_clock::now().time_since_epoch();
    for (PollRecord& poll : polls) {
        if (poll.clock != ActionClock::monotonic || poll.at > Duration::max() / 2) continue;
        poll.clock = ActionClock::realtime;
        poll.at += offset;
    }
}

}  // namespace

/// Sleeps for `time` or until a stop is requested. Returns false if a stop was requested.
bool Watch::rest(const std::stop_token& stop, Duration time) {
    std::mutex mutex;
    std::unique_lock lock(mutex);
    std::condition_variable_any().wait_for(lock, stop, time, [] { return false; });
    return !stop.stop_requested();
}

Watch::Watch(InspectorOptions first, Board& board, bool shows_data, std::string state_directory)
    : first_(std::move(first)),
      hides_data_(first_.security.enabled() && !shows_data),
      state_directory_(std::move(state_directory)),
      board_(board),
      present_(hides_data_),
      group_(first_.group),
      history_(hides_data_) {
    {
        const Lock lock(mutex_);
        show_no_registry("Not loaded yet.");
        show_switchovers("");
        add_poller(first_.endpoint);
    }
    compose();
    composer_ = std::jthread([this](const std::stop_token& stop) {
        while (rest(stop, compose_interval)) compose();
    });
}

Watch::~Watch() {
    composer_ = {};  // join the only thread that modifies `pollers_`
    for (Poller& poller : pollers_) {
        poller.thread.request_stop();
        poller.reader.request_stop();
    }
}

Result<std::unique_ptr<Inspector>> Watch::open(const std::string& endpoint) {
    InspectorOptions options = first_;
    options.endpoint = endpoint;
    // The page matters most during an outage, and its banner reports a lost quorum.
    options.stale = true;
    {
        const Lock lock(mutex_);
        options.group = group_;
    }
    return Inspector::open(options);
}

/// Starts a thread that runs `task`. On failure, records the error in `poller` and returns an
/// empty thread. The caller must hold mutex_.
std::jthread Watch::start(Task task, Poller& poller) {
    try {
        std::jthread thread([this, task, &poller](const std::stop_token& stop) {
            (this->*task)(stop, poller);
            const Lock lock(mutex_);
            --poller.running;
        });
        ++poller.running;
        return thread;
    } catch (const std::system_error&) {
        poller.last.why_not = "cannot start a thread to query this member";
        return {};
    }
}

void Watch::add_poller(const std::string& endpoint) {
    Poller& poller = pollers_.emplace_back();
    poller.endpoint = poller.last.endpoint = endpoint;
    poller.thread = start(&Watch::poll_status, poller);
}

Result<InspectedStatus> Watch::ask_status(std::unique_ptr<Inspector>& inspector,
                                          const std::string& endpoint) {
    if (!inspector) {
        auto opened = open(endpoint);
        if (!opened) return opened.error();
        inspector = std::move(*opened);
    }
    auto answer = inspector->status();
    if (!answer) return answer;
    const Lock lock(mutex_);
    if (group_.empty()) group_ = answer->group;
    if (answer->group == group_) return answer;
    return Error{ErrorCode::no_answer, "the member at " + inspector->endpoint() +
                                           " is in the group " + answer->group + ", not in " +
                                           group_};
}

void Watch::poll_status(const std::stop_token& stop, Poller& poller) {
    std::unique_ptr<Inspector> inspector;
    Asked asked;
    Duration pause{};
    do {
        Lock lock(mutex_);
        if (!poller.requested.wait(lock, stop, [&poller] { return poller.is_requested; })) return;
        poller.is_requested = false;
        poller.waiting_since = Clock::now();
        lock.unlock();
        auto answer = ask_status(inspector, poller.endpoint);
        if (answer && hides_data_) hide_application_texts(*answer);
        std::shared_ptr<const InspectedStatus> response;
        if (answer) response = std::make_shared<const InspectedStatus>(std::move(*answer));
        lock.lock();
        poller.last.response = response;
        poller.last.why_not = response ? "" : translate_option_names(answer.error().message);
        if (response) poller.last.endpoint = inspector->endpoint();
        poller.waiting_since = poller.heard_at = Clock::now();
        lock.unlock();
        if (response) {
            ask_history(*inspector, poller, response->status, asked);
        } else {
            inspector.reset();  // reconnect next time: this host's address may have changed
        }
        pause = response ? status_pause : retry_pause;
        lock.lock();
        poller.waiting_since.reset();
    } while (rest(stop, pause));
}

/// Queries the member's elections and polls, but only if they may have changed.
void Watch::ask_history(Inspector& inspector, const Poller& poller, const GroupStatus& status,
                        Asked& asked) {
    if (asked.member != status.id) asked = {};
    Lock lock(mutex_);
    const bool is_new = !asked.member;
    const bool is_source = poller.is_source;
    const auto self = std::ranges::find(status.members, status.id, &MemberInfo::id);
    // The member that was elected, or that waited in vain for a leader, was a voter.
    const bool is_non_voter = self != status.members.end() && !self->voter;
    const bool has_elected = (is_source || !is_non_voter) &&
                             (asked.leader != status.leader || asked.term != status.term);
    const std::uint64_t actions_version = history_.actions_version();
    const bool has_news =
        (is_source && (asked.commit_index != status.commit_index || asked.has_armed)) ||
        asked.actions_version != actions_version || history_.awaits(status.id);
    lock.unlock();
    if (is_new || has_elected) {
        const auto answer = inspector.elections();
        if (!answer) return;
        asked.member = status.id;
        asked.leader = status.leader;
        asked.term = status.term;
        lock.lock();
        history_.take(*answer);
        lock.unlock();
    }
    if (has_news && Clock::now() >= asked.next_polls_at) {
        auto answer = inspector.polls();
        if (!answer) return;
        convert_due_times(status.endpoint, answer->polls);
        Duration pause{};
        for (const PollRecord& poll : answer->polls)
            pause += pause_per_ballot * std::ssize(poll.ballots);
        asked.next_polls_at = Clock::now() + std::max(pause, history_interval);
        asked.commit_index = is_source ? status.commit_index : 0;
        asked.actions_version = actions_version;
        asked.has_armed = std::ranges::any_of(answer->polls, [](const PollRecord& poll) {
            return !poll.outcome || poll.fate == ActionFate::armed;
        });
        lock.lock();
        history_.take(*answer, is_source);
    }
}

/// Discards the overdue responses, and returns one sample for each element of `pollers_`.
std::vector<StatusSample> Watch::take_samples() {
    std::vector<StatusSample> all;
    const Clock::time_point now = Clock::now();
    for (Poller& poller : pollers_) {
        if (poller.last.response && now > poller.waiting_since.value_or(now) + overdue) {
            poller.last.response.reset();
            poller.last.why_not = "no response from " + poller.last.endpoint + " for over 1 s";
        }
        StatusSample& sample = all.emplace_back(poller.last);
        sample.age = now - poller.heard_at;
        sample.is_idle = !poller.is_requested && !poller.waiting_since;
        if (poller.is_retired) sample = {};
    }
    return all;
}

/// Returns the sample of the member that is to supply the votes and the registry, or null.
const StatusSample* Watch::choose_source(const std::vector<StatusSample>& all) const {
    return reads_only_first_ && all.front().response ? &all.front() : best_of(all, true);
}

void Watch::request_queries(const std::vector<StatusSample>& all) {
    auto poller = pollers_.begin();
    for (const bool selected :
         schedule_.step(all, choose_source(all), history_.actions_version())) {
        if (selected && !std::exchange(poller->is_requested, true)) poller->requested.notify_one();
        ++poller;
    }
}

/// Starts and stops `Poller` threads to match the group's members, and chooses the member that
/// supplies the registry. `all` has one entry for each element of `pollers_`. The threads stay
/// unchanged while no member responds.
void Watch::assign_pollers(const std::vector<StatusSample>& all) {
    const StatusSample* source = choose_source(all);
    const StatusSample* best = best_of(all);
    if (best == nullptr && !shown_registry_) show_no_registry("Not loaded yet.");
    if (best == nullptr) return;
    if (const char* why = find_why_no_registry(source)) show_no_registry(why);
    const GroupStatus& status = best->response->status;
    // The first poller queries the endpoint that the user gave, which may differ from the one that
    // the member advertises. So identify that member by its id, to avoid polling it twice.
    const MemberId at_first = all.front().response ? all.front().response->status.id : MemberId{};
    std::vector<MemberInfo> wanted = status.members;
    std::erase_if(wanted, [at_first](const MemberInfo& member) {
        return member.endpoint.empty() || member.id == at_first;
    });

    auto sample = all.begin();
    for (Poller& poller : pollers_) {
        const StatusSample& its = *sample++;
        if (poller.is_retired) continue;
        poller.is_source = &its == source;
        if (poller.is_source && !poller.reader.joinable())
            poller.reader = start(&Watch::poll_registry, poller);
        const bool is_first = &its == &all.front();
        const bool is_wanted = std::ranges::count(wanted, its.endpoint, &MemberInfo::endpoint) > 0;
        // An endpoint that is not in the member list is still polled in two cases. If it responds,
        // the page warns about its member (the first poller's member needs no second poller). If it
        // does not respond, it is retried as long as no responding member has joined the group, or
        // its member has not been replaced: that member may return in a separate group.
        const bool is_of_interest =
            its.response ? its.response->status.id != at_first
                         : status.state == State::outside || present_.knows(its.endpoint);
        if (!is_first && !is_wanted && !is_of_interest) {
            poller.is_retired = true;
            poller.thread.request_stop();
            poller.reader.request_stop();
        }
        std::erase_if(wanted, [&](const MemberInfo& each) {
            return each.endpoint == its.endpoint && !(is_first && first_.endpoint.empty());
        });
    }
    pollers_.remove_if([](const Poller& each) { return each.is_retired && each.running == 0; });
    std::stable_partition(wanted.begin(), wanted.end(), std::mem_fn(&MemberInfo::voter));
    for (const MemberInfo& member : wanted) {
        if (pollers_.size() < max_pollers) add_poller(member.endpoint);
    }
}

/// Reads the file at the first call, and then writes it after each change. A failure is ignored,
/// because it costs only the warnings of a later process.
void Watch::keep_warnings(const std::string& group, std::int64_t now_ms) {
    // A page that hides topics must not read those that another page has stored.
    std::string name = (hides_data_ ? "hidden-warnings-" : "warnings-") + group;
    std::ranges::replace(name, '/', '_');
    const std::string path = state_directory_ + '/' + name;
    std::ifstream file;
    if (saved_.empty()) file.open(path);
    Lock lock(mutex_);
    if (file.is_open()) history_.restore(file);
    const std::string before = std::exchange(saved_, history_.save(now_ms));
    lock.unlock();
    if (!before.empty() && saved_ != before) std::ofstream(path) << saved_;
}

void Watch::compose() {
    const auto since_1970 = std::chrono::system_clock::now().time_since_epoch();
    const std::int64_t now_ms = since_1970 / 1ms;
    Lock lock(mutex_);
    const std::vector<StatusSample> all = take_samples();
    request_queries(all);
    assign_pollers(all);
    history_.observe(all, now_ms);
    if (history_.has_had_leader()) present_.note_former_leader();
    const std::string group = group_;
    const std::vector<health::Finding> warnings = history_.warnings(now_ms);
    present_.set_has_switchovers(has_switchovers_);
    std::optional<History> changed;
    if (std::exchange(shown_history_, history_.version()) != history_.version()) changed = history_;
    lock.unlock();
    if (!state_directory_.empty() && !group.empty()) keep_warnings(group, now_ms);
    board_.show("group", present_.describe(group, all, warnings, now_ms));
    if (changed) board_.show("history", changed->describe());
}

}  // namespace quorate::apps::page
