#include "bench/member/lan_worker.h"

#include <algorithm>
#include <cstring>
#include <map>
#include <utility>

#include "bench/member/replica_worker.h"
#include "bench/samples.h"
#include "bench/stopwatch.h"
#include "bench/worker_lines.h"
#include "quorate/quorate.h"

namespace quorate::bench {

namespace {

using LanArguments = std::map<std::string, Words>;

class LanWorker {
public:
    LanWorker(Group& group, LanArguments& given)
        : group_(group),
          commit_ms_(number_at(given["commit_ms"], 0)),
          phase_ms_(number_at(given["host"], 0) * commit_ms_ / 3),
          mirror_ms_(number_at(given["mirror_ms"], 0)),
          message_ms_(number_at(given["message_ms"], 0)),
          bulk_ms_(number_at(given["bulk_ms"], 0)),
          bulk_(std::string(static_cast<std::size_t>(number_at(given["bulk_bytes"], 0)), '.')),
          block_(static_cast<std::size_t>(number_at(given["mirror_bytes"], 0))),
          mirror_(group, "bench", block_.size()) {
        group.on_leader_elected([this](const LeaderElected& event) {
            reported_term_ = event.term;
            if (event.leader == group_.id()) record("elected");
        });
        group.on_member_left([this](const MemberLeft&) { record("departed"); });
        group.on_message([this](const Message& message) {
            if (!message.ordered) record("received");
        });
        group.on_vote_request(
            [this](const VoteRequest& request) { group_.send_vote(request.poll, true); });
    }

    void cycle(std::int64_t scheduled) {
        const std::int64_t now = monotonic_ns();
        const std::int64_t before_ms = std::exchange(cycle_ms_, scheduled / 1'000'000 + phase_ms_);
        const auto is_due = [&](std::int64_t period_ms) {
            return period_ms > 0 && cycle_ms_ / period_ms != before_ms / period_ms;
        };
        if (group_.am_leader() != has_lease_) {
            has_lease_ = !has_lease_;
            record("lease");
        }
        if (has_lease_ && is_due(mirror_ms_)) {
            std::memcpy(block_.data(), &now, sizeof now);
            mirror_.publish(block_);
        }
        if (!is_started_) return;
        record("lateness", now - scheduled);
        if (!has_lease_ && mirror_.read(block_)) {
            std::int64_t published = 0;
            std::memcpy(&published, block_.data(), sizeof published);
            record("age", monotonic_ns() - published);
        }
        if (is_due(commit_ms_)) track(commit(now));
        if (is_due(5 * commit_ms_)) track(vote());
        if (is_due(message_ms_)) track(send(short_));
        if (is_due(bulk_ms_) && has_lease_) track(send(bulk_));
    }

    void execute(const Words& command) {
        const std::string& word = command.at(0);
        if (word == "status") {
            const auto voters = std::ranges::count_if(
                group_.members(), [](const MemberInfo& each) { return each.voter && each.alive; });
            // am_leader() can precede the election's event. A measurement that began in between
            // would count that election as one of its own.
            const bool leads = has_lease_ && reported_term_ == group_.status().term;
            WorkerLines::say((leads ? "status 1 " : "status 0 ") + std::to_string(voters) + ' ' +
                             std::to_string(outstanding_));
        } else if (word == "paths") {
            std::string line = "paths";
            for (const PathStatus& path : group_.metrics().paths) {
                line += ' ' + path.endpoint + '=' + std::string(quorate::to_string(path.state));
            }
            WorkerLines::say(line);
        } else if (word == "start" || word == "stop") {
            is_started_ = word == "start";
            WorkerLines::say("done");
        } else if (word == "series") {
            WorkerLines::say("series " + series_[command.at(1)].text());
        } else if (word == "replicate") {
            replica_.emplace(group_);
        } else if (word == "grow" && replica_) {
            replica_->grow(static_cast<std::uint64_t>(number_at(command, 1)));
        } else {
            throw Failed("unknown worker command \"" + word + "\"");
        }
    }

private:
    void record(const char* name, std::int64_t value = monotonic_ns()) { series_[name].add(value); }

    void track(const Request& request) {
        ++outstanding_;
        if (!request) finish(false);
    }

    /// Counts a request as finished, and returns `succeeded`.
    bool finish(bool succeeded) {
        --outstanding_;
        if (!succeeded) record("failed");
        return succeeded;
    }

    Request commit(std::int64_t now) {
        return group_.send_ordered(short_, [this, now](const RequestDone& done) {
            if (!finish(done.ok())) return;
            record("committed");
            record("commit_time", monotonic_ns() - now);
        });
    }

    Request vote() {
        const Duration timeout = std::max(VoteOptions{}.timeout, group_.spec().timing.peer_timeout);
        return group_.request_vote("bench", {.timeout = timeout}, {},
                                   [this](const VoteResult& result) { finish(result.yes()); });
    }

    Request send(const Payload& message) {
        return group_.send(message, [this](const RequestDone& done) {
            if (finish(done.ok())) record("sent");
        });
    }

    Group& group_;
    const std::int64_t commit_ms_;
    /// This member's time offset. It staggers the members' commits, so that even a short network
    /// outage delays one of them.
    const std::int64_t phase_ms_;
    const std::int64_t mirror_ms_;
    const std::int64_t message_ms_;
    const std::int64_t bulk_ms_;
    const Payload short_{std::string(16, '.')};
    const Payload bulk_;
    std::vector<std::byte> block_;  ///< the mirrored data, prefixed with its publication timestamp
    Mirror mirror_;
    std::optional<ReplicaWorker> replica_;
    std::map<std::string, Samples> series_;
    std::int64_t cycle_ms_ = 0;
    std::int64_t outstanding_ = 0;
    std::uint64_t reported_term_ = 0;  ///< the term of the last LeaderElected event
    bool has_lease_ = false;
    bool is_started_ = false;
};

MemberOptions read_lan_options(LanArguments& given) {
    const Words& own = given["endpoint"];
    MemberOptions options;
    options.advertise = own.at(0);
    options.also_advertise.assign(own.begin() + 1, own.end());
    options.listen = "tcp://0.0.0.0" + own[0].substr(own[0].rfind(':'));
    options.seeds = given["seed"];
    options.beacon.clear();
    options.security.trust_network = true;
    options.dscp = static_cast<std::uint8_t>(number_at(given["dscp"], 0));
    if (const std::string& folder = given["keys"].at(0); !folder.empty()) {
        const auto key = load_secret_key(folder + '/' + given["host"].at(0));
        if (!key) throw Failed(key.error().message);
        options.security = {.secret_key = *key, .authorized_keys = folder};
    }
    // Retain little of the log, so that a late joiner must catch up from a snapshot.
    options.kept_bytes = 1 << 20;
    return options;
}

}  // namespace

void run_lan_worker(const std::vector<std::string>& arguments) {
    LanArguments given;
    for (const std::string& each : arguments) {
        given[each.substr(0, each.find('='))].push_back(each.substr(each.find('=') + 1));
    }
    const auto timing = find_timing(given["profile"].at(0));
    if (!timing) throw Failed("unknown profile " + given["profile"].at(0));
    Coordinator coordinator{{.component = "host-" + given["host"].at(0), .beacon = ""}};
    auto group = coordinator.join_group("bench", "lan", {.size = 3, .timing = *timing},
                                        read_lan_options(given));
    if (!group) throw Failed(group.error().message);
    LanWorker worker(*group, given);
    WorkerLines lines;
    for (std::int64_t next = monotonic_ns();;) {
        worker.cycle(next);
        while (const auto command = lines.next_command(0)) worker.execute(*command);
        next = std::max(next + 1'000'000, monotonic_ns());
        do {
            coordinator.dispatch(Duration(std::max<std::int64_t>(next - monotonic_ns(), 0)));
        } while (monotonic_ns() < next);
    }
}

}  // namespace quorate::bench
