#include "apps/page/watch.h"

#include <algorithm>
#include <condition_variable>
#include <functional>
#include <system_error>
#include <utility>

#include "apps/common/option_words.h"
#include "apps/page/excerpt.h"
#include "apps/page/text.h"

namespace quorate::apps::page {

namespace {

using namespace std::chrono_literals;

/// The polling interval for voters. It is short because the next leader will be a voter.
constexpr Duration near_pace = 100ms;
constexpr Duration far_pace = 1s;
constexpr Duration composing_pace = 40ms;
constexpr Duration history_pace = 200ms;
/// A response is discarded once the next response is overdue by this much.
constexpr Duration overdue = 1s;
/// The most members that are polled directly. Further members are shown as the group reports them.
constexpr std::size_t most_lookouts = 128;

/// Sleeps for `time` or until a stop is requested. Returns false if a stop was requested.
bool rest(const std::stop_token& stop, Duration time) {
    std::mutex mutex;
    std::unique_lock lock(mutex);
    std::condition_variable_any().wait_for(lock, stop, time, [] { return false; });
    return !stop.stop_requested();
}

/// Returns the reason why `teller` has no registry to read, or null if it has a registry.
const char* find_why_no_registry(const Sighting* teller) {
    if (teller == nullptr)
        return "Only a witness is responding, and a witness does not store the registry.";
    const GroupStatus& status = teller->told->status;
    if (status.state == State::outside) return "There is no registry until the group has formed.";
    return status.incarnation ? nullptr : "A leaderless group (kind membership) has no registry.";
}

}  // namespace

Watch::Watch(InspectorOptions first, Board& board)
    : first_(std::move(first)), board_(board), group_(first_.group) {
    {
        const Lock lock(mutex_);
        show_no_registry("Not loaded yet.");
        add_lookout(first_.endpoint);
    }
    compose();
    composer_ = std::jthread([this](const std::stop_token& stop) {
        while (rest(stop, composing_pace)) compose();
    });
}

Watch::~Watch() {
    composer_ = {};  // join the only thread that modifies `lookouts_`
    for (Lookout& lookout : lookouts_) {
        lookout.thread.request_stop();
        lookout.reader.request_stop();
    }
}

Result<std::unique_ptr<Inspector>> Watch::open(const std::string& endpoint) {
    InspectorOptions options = first_;
    options.endpoint = endpoint;
    {
        const Lock lock(mutex_);
        options.group = group_;
    }
    return Inspector::open(options);
}

/// Starts a thread that runs `task`. On failure, records the error in `lookout` and returns an
/// empty thread. The caller must hold mutex_.
std::jthread Watch::start(Task task, Lookout& lookout) {
    try {
        std::jthread thread([this, task, &lookout](const std::stop_token& stop) {
            (this->*task)(stop, lookout);
            const Lock lock(mutex_);
            --lookout.running;
        });
        ++lookout.running;
        return thread;
    } catch (const std::system_error&) {
        lookout.last.why_not = "cannot start a thread to query this member";
        return {};
    }
}

void Watch::add_lookout(const std::string& endpoint) {
    Lookout& lookout = lookouts_.emplace_back();
    lookout.endpoint = lookout.last.endpoint = endpoint;
    lookout.thread = start(&Watch::keep_lookout, lookout);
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

void Watch::keep_lookout(const std::stop_token& stop, Lookout& lookout) {
    std::unique_ptr<Inspector> inspector;
    Asked asked;
    Duration pace{};
    do {
        auto answer = ask_status(inspector, lookout.endpoint);
        std::shared_ptr<const InspectedStatus> told;
        if (answer) told = std::make_shared<const InspectedStatus>(std::move(*answer));
        {
            const Lock lock(mutex_);
            lookout.last.told = told;
            lookout.last.why_not = told ? "" : in_options(answer.error().message);
            if (told) lookout.last.endpoint = inspector->endpoint();
            lookout.heard_at = Clock::now();
            pace = lookout.is_near ? near_pace : far_pace;
        }
        if (told) {
            ask_history(*inspector, lookout, told->status, asked);
        } else {
            inspector.reset();  // reconnect next time: this host's address may have changed
            pace = std::max(pace, 3 * near_pace);
        }
    } while (rest(stop, pace));
}

/// Queries the member's elections and polls, but only if they may have changed.
void Watch::ask_history(Inspector& inspector, const Lookout& lookout, const GroupStatus& status,
                        Asked& asked) {
    if (asked.member != status.id) asked = {};
    Lock lock(mutex_);
    const bool is_new = !asked.member;
    const bool is_teller = lookout.is_teller;
    const bool has_elected =
        lookout.is_near && (asked.leader != status.leader || asked.term != status.term);
    const std::uint64_t actions_version = history_.actions_version();
    const bool has_news =
        (is_teller && (asked.commit_index != status.commit_index || asked.has_armed)) ||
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
    if (has_news && Clock::now() >= asked.polls_at + history_pace) {
        const auto answer = inspector.polls();
        if (!answer) return;
        asked.polls_at = Clock::now();
        asked.commit_index = is_teller ? status.commit_index : 0;
        asked.actions_version = actions_version;
        asked.has_armed = std::ranges::any_of(answer->polls, [](const PollRecord& poll) {
            return !poll.outcome || poll.fate == ActionFate::armed;
        });
        lock.lock();
        history_.take(*answer, is_teller);
    }
}

/// Shows the message `why` instead of the registry. The caller must hold mutex_.
void Watch::show_no_registry(const std::string& why) {
    shown_registry_.reset();
    board_.show("registry", {{"registry", {{"nodes", Json::array()}, {"problem", why}}}});
}

void Watch::keep_registry(const std::stop_token& stop, Lookout& lookout) {
    std::unique_ptr<Inspector> inspector;
    bool has_failed = false;
    for (Duration pause{}; rest(stop, pause);) {
        pause = history_pace;
        Lock lock(mutex_);
        const Sighting teller = lookout.is_teller ? lookout.last : Sighting{};
        const std::optional<ShownRegistry> shown = shown_registry_;
        lock.unlock();
        if (!teller.told || !teller.told->status.incarnation) {
            inspector.reset();
            has_failed = false;
            continue;
        }
        const GroupStatus& status = teller.told->status;
        if (shown && shown->seen_at == std::pair(status.id, status.commit_index)) continue;
        const auto began = Clock::now();
        if (const Result<> read = read_registry(stop, lookout, teller, inspector)) {
            has_failed = false;
            // Pause in proportion to the read time, so that a large, busy registry is read less
            // often.
            pause = std::clamp<Duration>(10 * (Clock::now() - began), history_pace, 3s);
        } else {
            inspector.reset();
            lock.lock();
            // Ignore the first failure: the member may have died, and another member will then
            // supply the registry.
            if (!std::exchange(has_failed, true) || !lookout.is_teller) continue;
            show_no_registry("Cannot read the registry: " +
                             as_text(in_options(read.error().message), 400));
        }
    }
}

/// Reads the registry from the member in `teller` and publishes it, unless the page already shows
/// that version.
Result<> Watch::read_registry(const std::stop_token& stop, const Lookout& lookout,
                              const Sighting& teller, std::unique_ptr<Inspector>& inspector) {
    if (!inspector || inspector->endpoint() != teller.endpoint) {
        auto opened = open(teller.endpoint);
        if (!opened) return opened.error();
        inspector = std::move(*opened);
    }
    const auto root = inspector->registry("/");
    if (!root) return root.error();
    const GroupStatus& status = teller.told->status;
    ShownRegistry found{{status.incarnation, root->changed_at}, {status.id, status.commit_index}};
    Lock lock(mutex_);
    if (shown_registry_ && shown_registry_->state == found.state) {
        shown_registry_ = found;
        return Done{};
    }
    lock.unlock();
    auto excerpt = read_excerpt(*inspector, [&stop] { return !stop.stop_requested(); });
    if (!excerpt) return excerpt.error();
    lock.lock();
    // Discard the result: another member is now the source, and may have supplied a newer version.
    if (!lookout.is_teller) return Done{};
    found.state.second = excerpt->changed_at;
    shown_registry_ = found;
    board_.show("registry",
                {{"registry", {{"nodes", std::move(excerpt->nodes)}, {"problem", nullptr}}}});
    return Done{};
}

std::vector<Sighting> Watch::sightings() const {
    std::vector<Sighting> all;
    for (const Lookout& lookout : lookouts_) {
        Sighting& sighting = all.emplace_back(lookout.last);
        sighting.age = Clock::now() - lookout.heard_at;
        if (lookout.is_retired) sighting = {};
        if (sighting.told && sighting.age > overdue + (lookout.is_near ? near_pace : far_pace)) {
            sighting.told.reset();
            sighting.why_not = "no response from " + sighting.endpoint + " for over 1 s";
        }
    }
    return all;
}

/// Starts and stops `Lookout` threads to match the group's members, and chooses the member that
/// supplies the registry. `all` has one entry for each element of `lookouts_`. The threads stay
/// unchanged while no member responds.
void Watch::assign_lookouts(const std::vector<Sighting>& all) {
    const Sighting* teller = best_of(all, true);
    const Sighting* best = best_of(all);
    if (best == nullptr && !shown_registry_) show_no_registry("Not loaded yet.");
    if (best == nullptr) return;
    if (const char* why = find_why_no_registry(teller)) show_no_registry(why);
    const GroupStatus& status = best->told->status;
    // The user's endpoint may differ from the endpoint that the member advertises, so match by id.
    const MemberId at_first = all.front().told ? all.front().told->status.id : MemberId{};
    std::vector<MemberInfo> wanted = status.members;
    std::erase_if(wanted, [at_first](const MemberInfo& member) {
        return member.endpoint.empty() || member.id == at_first;
    });

    auto sighting = all.begin();
    for (Lookout& lookout : lookouts_) {
        const Sighting& its = *sighting++;
        if (lookout.is_retired) continue;
        lookout.is_teller = &its == teller;
        if (lookout.is_teller && !lookout.reader.joinable())
            lookout.reader = start(&Watch::keep_registry, lookout);
        const auto member = std::ranges::find(wanted, its.endpoint, &MemberInfo::endpoint);
        const bool is_first = &its == &all.front();
        const bool is_wanted = member != wanted.end();
        lookout.is_near =
            is_first || &its == best || &its == teller || (is_wanted && member->voter);
        // Keep polling a member that is outside the group but still responds, so that the page can
        // warn about it.
        const bool is_of_interest =
            its.told ? its.told->status.id != at_first : status.state == State::outside;
        if (!is_first && !is_wanted && !is_of_interest) {
            lookout.is_retired = true;
            lookout.thread.request_stop();
            lookout.reader.request_stop();
        }
        std::erase_if(wanted, [&](const MemberInfo& each) {
            return each.endpoint == its.endpoint && !(is_first && first_.endpoint.empty());
        });
    }
    lookouts_.remove_if([](const Lookout& each) { return each.is_retired && each.running == 0; });
    std::stable_partition(wanted.begin(), wanted.end(), std::mem_fn(&MemberInfo::voter));
    for (const MemberInfo& member : wanted) {
        if (lookouts_.size() < most_lookouts) add_lookout(member.endpoint);
    }
}

void Watch::compose() {
    const auto since_1970 = std::chrono::system_clock::now().time_since_epoch();
    const std::int64_t now_ms = since_1970 / 1ms;
    Lock lock(mutex_);
    const std::vector<Sighting> all = sightings();
    assign_lookouts(all);
    const std::string group = group_;
    const std::vector<std::string> worries = history_.worries(now_ms);
    std::optional<History> changed;
    if (std::exchange(shown_history_, history_.version()) != history_.version()) changed = history_;
    lock.unlock();
    board_.show("group", present_.describe(group, all, worries, now_ms));
    if (changed) board_.show("history", changed->describe());
}

}  // namespace quorate::apps::page
