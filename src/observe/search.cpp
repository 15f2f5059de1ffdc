#include "observe/search.h"

#include <algorithm>
#include <deque>
#include <set>

#include "base/text.h"
#include "io/monotonic_clock.h"
#include "observe/beacon_listener.h"
#include "support/safe_text.h"

namespace quorate::observe {

namespace {

/// Limits on concurrent and total queries, so that forged announcements cannot cause a flood of
/// connections.
constexpr std::size_t most_asked_at_once = 16;
constexpr std::size_t most_candidates = 256;
constexpr std::size_t most_other_groups = 8;
/// The time within which every member of a small, stable group announces itself.
constexpr base::Nanos one_round = std::chrono::milliseconds(1200);

/// Returns true if the member has the group's full state: it has joined, is not a witness, and has
/// a quorum unless the group is leaderless.
bool has_full_state(const GroupStatus& status) {
    if (status.state == State::outside || status.state == State::witness) return false;
    const bool leaderless = !status.incarnation;
    return status.quorum || leaderless;
}

class Search {
public:
    Search(const InspectorOptions& options, QueryClient& asker)
        : options_(options), asker_(asker), listener_(options.beacon, options.beacon_interface) {}

    void consider(const std::string& endpoint, std::optional<base::PublicKey> key = {});
    Result<std::string> run();

private:
    struct Candidate {
        std::string endpoint;
        std::optional<base::PublicKey> key;  ///< the announced key; unset if not from the beacon
    };

    void listen();
    Result<> ask(const Candidate& candidate);
    /// Handles a finished query. Returns true if the responding member satisfies has_full_state(),
    /// which ends the search.
    bool take(const QueryClient::Outcome& outcome);
    void failed(const std::string& endpoint, const Error& error);
    Error not_found_error() const;

    const InspectorOptions& options_;
    QueryClient& asker_;
    BeaconListener listener_;
    /// Queued or queried endpoints; failed ones are removed so that they can be retried
    std::set<std::string> considered_;
    std::size_t tries_ = 0;
    std::deque<Candidate> waiting_;
    std::set<std::string> heard_;  ///< the group's endpoints that were announced on the beacon
    std::set<std::string> other_groups_;
    std::string second_best_;
    std::optional<Error> failure_;
};

void Search::consider(const std::string& endpoint, std::optional<base::PublicKey> key) {
    if (tries_ >= most_candidates || !base::is_dialable(endpoint)) return;
    if (key) heard_.insert(endpoint);
    if (!considered_.insert(endpoint).second) return;
    ++tries_;
    waiting_.push_back({endpoint, key});
}

void Search::listen() {
    for (const wire::Announcement& heard : listener_.collect()) {
        if (heard.group == options_.group) {
            consider(heard.said.self.endpoint, heard.said.key);
            for (const std::string& endpoint : heard.said.also_at)
                consider(endpoint, heard.said.key);
        } else if (other_groups_.size() < most_other_groups) {
            other_groups_.insert(heard.group);
        }
    }
}

Result<> Search::ask(const Candidate& candidate) {
    if (candidate.key && options_.security.enabled()) {
        const auto transport = asker_.reach(candidate.endpoint);
        if (!transport) return transport.error();
        // As members do, dial an announced endpoint only if the announced key is authorized.
        if (!*candidate.key || !(*transport)->lets_in(*candidate.key)) {
            return Error{ErrorCode::no_answer, "the member at " + candidate.endpoint +
                                                   " does not announce a key that is in " +
                                                   options_.security.authorized_keys +
                                                   " (Security::authorized_keys)"};
        }
        (*transport)->learn_key(candidate.endpoint, *candidate.key);
    }
    return asker_.begin(candidate.endpoint, {.reply_to = {}});
}

bool Search::take(const QueryClient::Outcome& outcome) {
    if (!outcome.answer) {
        failed(outcome.endpoint, outcome.answer.error());
        return false;
    }
    const auto* status = std::get_if<GroupStatus>(&outcome.answer->response.answer);
    if (status == nullptr) return false;
    if (has_full_state(*status)) return true;
    if (second_best_.empty() || status->state != State::outside) second_best_ = outcome.endpoint;
    for (const MemberInfo& member : status->members) consider(member.endpoint);
    for (const PathStatus& path : outcome.answer->response.paths) consider(path.endpoint);
    return false;
}

/// Records a failed query. An error from a member heard on the beacon replaces any earlier error,
/// because that member is known to be running, whereas a seed may simply be down.
void Search::failed(const std::string& endpoint, const Error& error) {
    if (!failure_ || heard_.contains(endpoint)) failure_ = error;
    considered_.erase(endpoint);
}

Result<std::string> Search::run() {
    const base::Nanos start = io::read_monotonic();
    const bool can_hear = !listener_.descriptors().empty();
    const base::Nanos listen_until = can_hear ? start + options_.search_time : start;
    const base::Nanos ask_until = start + options_.search_time;
    for (base::Nanos now = start;; now = io::read_monotonic()) {
        listen();
        if (now > ask_until) waiting_.clear();
        for (; !waiting_.empty() && asker_.under_way() < most_asked_at_once; waiting_.pop_front()) {
            const Result<> asked = ask(waiting_.front());
            if (asked) continue;
            if (asked.error().code != ErrorCode::no_answer) return asked.error();
            failed(waiting_.front().endpoint, asked.error());
        }
        const bool is_idle = asker_.under_way() == 0;
        if (!second_best_.empty() && (now >= start + one_round || (is_idle && !can_hear))) {
            return second_best_;
        }
        if (is_idle && now >= listen_until) break;
        const base::Nanos until = !second_best_.empty() ? start + one_round
                                  : is_idle             ? listen_until
                                                        : base::never;
        for (const QueryClient::Outcome& outcome : asker_.wait(until, listener_.descriptors())) {
            if (take(outcome)) return outcome.endpoint;
        }
    }
    if (!second_best_.empty()) return second_best_;
    return not_found_error();
}

Error Search::not_found_error() const {
    if (!heard_.empty() && failure_) {
        return {
            ErrorCode::no_answer,
            options_.group + " is running, but no member could be queried: " + failure_->message};
    }
    std::string why;
    if (!listener_.problem().empty()) {
        why = listener_.problem();
    } else if (!options_.beacon.empty()) {
        why = "no member announced itself on the beacon " + options_.beacon + " within " +
              base::in_milliseconds(options_.search_time) + " ms";
        const char* before = "; other groups found: ";
        for (const std::string& group : other_groups_) why += std::exchange(before, ", ") + group;
        why +=
            "; specify the group's beacon (InspectorOptions::beacon) or a member's endpoint "
            "(InspectorOptions::seeds)";
    }
    if (failure_) why += (why.empty() ? "" : "; ") + failure_->message;
    return {ErrorCode::no_answer, "no member of " + options_.group + " was found: " + why};
}

}  // namespace

std::optional<Error> find_problem_in(const InspectorOptions& options) {
    const auto bad = [](std::string message) {
        return Error{ErrorCode::bad_argument, std::move(message)};
    };
    if (!options.endpoint.empty() && !base::is_dialable(options.endpoint)) {
        return bad(
            "InspectorOptions::endpoint must be tcp://HOST:PORT with a port other than 0, not \"" +
            support::excerpt(options.endpoint) + "\"");
    }
    if (auto padded = base::find_padded_host("InspectorOptions::endpoint", options.endpoint))
        return padded;
    if (auto padded = base::find_padded_host("InspectorOptions::listen", options.listen))
        return padded;
    if (!options.group.empty() && !base::is_group_name(options.group)) {
        return bad("InspectorOptions::group must be TYPE.INSTANCE, not \"" +
                   support::excerpt(options.group) + "\"");
    }
    if (options.endpoint.empty() && options.beacon.empty() && options.seeds.empty()) {
        return bad(
            "cannot search for members with the beacon off: specify a member's endpoint "
            "(InspectorOptions::seeds)");
    }
    if (options.search_time <= Duration{0} || options.search_time > std::chrono::hours(1)) {
        return bad("InspectorOptions::search_time must be greater than 0 and at most 1 hour, not " +
                   base::in_milliseconds(options.search_time) + " ms");
    }
    MemberOptions alike;
    alike.seeds = options.seeds;
    alike.beacon = options.beacon;
    alike.beacon_interface = options.beacon_interface;
    auto problem = find_problem(alike);
    constexpr std::string_view theirs = "MemberOptions";
    if (problem && problem->message.starts_with(theirs)) {
        problem->message.replace(0, theirs.size(), "InspectorOptions");
    }
    return problem;
}

Result<std::string> find_member(const InspectorOptions& options, QueryClient& asker,
                                const std::vector<std::string>& known) {
    Search search(options, asker);
    for (const std::string& seed : options.seeds) search.consider(seed);
    for (const std::string& endpoint : known) search.consider(endpoint);
    Result<std::string> found = search.run();
    asker.keep_only(found ? *found : std::string());
    return found;
}

}  // namespace quorate::observe
