// The rules of Replicated::propose() and submit_once() for one machine, as its users see them.
// ReplicasAgree checks the rest: that no command is applied twice, and no acknowledged one is lost.
//
// A proposed command is unique and starts with 'P'. A numbered command is "S<source>:<sequence>".
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "tests/sim/rules/replicas_agree.h"

namespace quorate::sim {

/// Invariants:
/// - A proposal opens at most one poll, however often it is retried.
/// - Its command is applied only if the outcome is yes, at the index of the decision, and in its
///   proposer's name. The request's outcome agrees with the poll's.
class ProposalsDecided {
public:
    void asked(const VoteRequest& request);
    /// Records a result in the incarnation `in`, whose command indexes start after `index_base`. If
    /// the outcome is yes, adds the command to those that `history` must contain.
    void decided(IncarnationId in, std::uint64_t index_base, const VoteResult& result,
                 ReplicasAgree& history);
    /// Call it for a command that was not carried over from an earlier incarnation.
    void applied(IncarnationId in, const std::string& command, const CommandInfo& info);
    /// Call it for an outcome that is a reply or `refused`.
    void completed(const std::string& command, const RequestDone& done) const;

private:
    struct Proposal {
        PollId poll;
        MemberId proposer;
        std::optional<std::uint64_t> decided_at;  ///< the command's index, or 0 unless it passed
        std::optional<CommandInfo> applied;
        IncarnationId decided_in;
        IncarnationId applied_in;
    };
    static void check(const Proposal& proposal);

    std::map<std::string, Proposal> proposals_;  ///< by command
    std::map<PollId, std::string> commands_;
};

/// Invariants:
/// - The applied commands of a source have consecutive numbers, and last_sequence() is the last.
/// - The last number returns its first reply, an earlier one succeeds, and any other is refused.
namespace numbered {

std::string command_of(std::string_view source, std::uint64_t sequence);
/// Checks a numbered `command` that is about to be applied to the state `before`.
void check_next(const std::string& who, const ReplicasAgree& history, ReplicasAgree::Hash before,
                std::string_view command);
void check_last(const std::string& who, const ReplicasAgree& history, ReplicasAgree::Hash state,
                std::string_view source, std::uint64_t last_sequence);
/// Checks a reply or refusal. `state` is the machine's state at the request's index.
void check_outcome(const std::string& who, const ReplicasAgree& history, ReplicasAgree::Hash state,
                   std::string_view command, const RequestDone& done);

}  // namespace numbered

}  // namespace quorate::sim
