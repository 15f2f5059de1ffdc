// The component of the consensus example. consensus.cpp runs it on a real machine, and
// tests/consensus_test.cpp in a simulated cluster.
#pragma once

#include <quorate/quorate.h>

#include <functional>
#include <optional>
#include <ostream>
#include <string>

namespace consensus {

/// Votes on whether all members' files are equal, and prints each decision.
class FileComparison {
public:
    /// Returns the file's contents, or nullopt if the file is missing. The contents become the
    /// vote's topic, which is limited to 64 KiB, so return a hash for a larger file.
    using Read = std::function<std::optional<std::string>()>;

    FileComparison(quorate::Coordinator& coordinator, quorate::Group& group, Read read,
                   std::ostream& out)
        : clock_(coordinator.host_clock()), group_(group), read_(std::move(read)), out_(out) {
        group.on_leader_elected([&out](const quorate::LeaderElected& elected) {
            out << elected.name << " leads, term " << elected.term << '\n';
        });
        group.on_vote_request([this](const quorate::VoteRequest& request) { vote(request); });
        // All members get the same decisions in the same order, each with its log index.
        group.on_vote_result([&out](const quorate::VoteResult& result) {
            if (result.error) return;  // this member's request failed, so there is no decision
            out << "decision " << result.index << ": " << to_string(result.outcome) << ", "
                << result.yes_votes << " yes and " << result.no_votes << " no of "
                << result.electorate;
            if (result.absent > 0) out << ", " << result.absent << " absent";
            out << '\n';
        });
        // An accepted request can still fail, for example if the leader is lost.
        group.on_request_done([&out](const quorate::RequestDone& done) {
            if (done.error) out << "request failed: " << done.error->message << '\n';
        });
    }

    /// On the leader, requests a vote one second after the previous decision. Call it regularly.
    void poll() {
        if (waiting_ || clock_.now() < next_ || !group_.am_leader()) return;
        const std::string topic = read_().value_or("");
        out_ << "asking: do all files hold these " << topic.size() << " bytes?\n";
        const quorate::VoteOptions options{quorate::Voting::consensus, std::chrono::seconds(5)};
        // The result callback runs exactly once, even if the request fails later.
        const auto asked = group_.request_vote(
            topic, options, {}, [this](const quorate::VoteResult&) { schedule_next(); });
        waiting_ = asked.ok();
        if (asked) return;
        out_ << "cannot request a vote: " << asked.error().message << '\n';
        schedule_next();
    }

private:
    void vote(const quorate::VoteRequest& request) {
        const bool same = read_() == request.topic;
        const auto sent = group_.send_vote(request.poll, same);
        if (!sent) out_ << "cannot vote: " << sent.error().message << '\n';
        if (sent) out_ << "voting " << (same ? "yes\n" : "no\n");
    }
    void schedule_next() {
        waiting_ = false;
        next_ = clock_.now() + std::chrono::seconds(1);
    }

    quorate::HostClock clock_;  ///< follows simulated time in tests, unlike steady_clock
    quorate::Group& group_;
    Read read_;
    std::ostream& out_;
    bool waiting_ = false;  ///< true while the vote that this member requested is undecided
    std::chrono::steady_clock::time_point next_ = clock_.now();
};

}  // namespace consensus
