// What a run came to, so that an idle simulation shows.
#pragma once

#include <array>
#include <cstdint>
#include <string>

namespace quorate::sim {

/// Plain numbers: they travel between processes as they are.
struct Counters {
    std::uint64_t seeds = 0;
    std::uint64_t failed = 0;
    std::uint64_t simulated_ms = 0;
    std::uint64_t elections = 0;
    std::uint64_t cuts = 0;
    std::uint64_t pauses = 0;
    std::uint64_t crashes = 0;
    std::uint64_t restarts = 0;
    std::uint64_t suspends = 0;
    std::uint64_t refusals = 0;  ///< by hosts whose process lives
    std::uint64_t slews = 0;
    std::uint64_t moves = 0;   ///< machines that got another address
    std::uint64_t breaks = 0;  ///< connections closed without a death
    std::uint64_t full_disks = 0;
    std::uint64_t failed_syncs = 0;
    std::uint64_t slow_disks = 0;
    std::uint64_t outdated = 0;  ///< members that ended for directories that were put back
    std::uint64_t leaves = 0;
    std::uint64_t joint = 0;  ///< joint configurations
    std::uint64_t foundings = 0;
    std::uint64_t resets = 0;
    std::uint64_t splits = 0;
    std::uint64_t evictions = 0;
    std::uint64_t resizes = 0;    ///< agreed
    std::uint64_t retimings = 0;  ///< that an operator has seen
    std::uint64_t transfers = 0;  ///< that went through
    std::uint64_t actions = 0;
    std::uint64_t missed = 0;
    std::uint64_t cancelled = 0;
    std::uint64_t polls = 0;           ///< decided
    std::uint64_t packed = 0;          ///< Appends that arrived with packed ballots
    std::uint64_t ordered = 0;         ///< ordered messages acknowledged
    std::uint64_t messages = 0;        ///< delivered to components
    std::uint64_t messages_lost = 0;   ///< as they were told
    std::uint64_t commands = 0;        ///< calls of a user state machine's apply()
    std::uint64_t restores = 0;        ///< calls of its restore()
    std::uint64_t replica_faults = 0;  ///< injected exceptions and nondeterminism
    std::uint64_t blocks = 0;          ///< changes of a mirror's newest block
    std::uint64_t frames = 0;
    std::uint64_t clients_served = 0;   ///< times that one was let in by a member
    std::uint64_t clients_written = 0;  ///< changes that they were told of
    std::uint64_t forged = 0;           ///< garbage and replayed frames
    std::uint64_t tokens_repeated = 0;  ///< see fencing_tokens.h
    std::uint64_t liveness_checks = 0;  ///< commits under frozen faults
    std::uint64_t liveness_skips = 0;   ///< checks for which no core remained
    std::uint64_t tcp_comparisons = 0;
    std::uint64_t tcp_misses = 0;  ///< comparisons in which datagrams were worse
    std::uint64_t incidents = 0;
    std::uint64_t ledger_writes = 0;
    std::uint64_t mistakes = 0;
    std::uint64_t large_states = 0;  ///< runs of the dimension `state`
    std::uint64_t healthy_plants = 0;
    std::uint64_t fences = 0;
    std::uint64_t continuations = 0;  ///< successful calls of continue_alone()
    std::uint64_t readiness_changes = 0;
    std::uint64_t leader_commands = 0;    ///< log entries from submit_as_leader()
    std::uint64_t proposals = 0;          ///< that completed with a reply or a refusal
    std::uint64_t numbered_commands = 0;  ///< calls of submit_once() whose outcome was checked
    std::uint64_t bursts = 0;
    static constexpr std::size_t long_run = 32;
    std::uint64_t long_runs =
        0;  ///< times that a member applied `long_run` or more entries as a run
    std::uint64_t long_follower_runs = 0;
    std::uint64_t long_command_runs = 0;
    std::uint64_t long_write_runs = 0;  ///< as many registry writes that arrived as one run
    std::uint64_t flat_appends = 0;     ///< Appends with entries that arrived as flat frames
    std::uint64_t general_appends = 0;  ///< the other Appends with entries
    std::uint64_t trims = 0;            ///< see trims_lose_nothing.h
    // The seeds that used each exemption (tests/sim/README.md, Exemptions).
    std::uint64_t exempt_surplus = 0;
    std::uint64_t exempt_max_voters = 0;
    std::uint64_t exempt_majority_lost = 0;
    std::uint64_t exempt_rollback = 0;
    std::uint64_t exempt_moved_card = 0;
    std::uint64_t exempt_recover = 0;
    std::uint64_t exempt_needless_recovery = 0;
    std::uint64_t exempt_survivor = 0;

    void add(const Counters& other);
    /// "38.2 simulated hours, 1204 elections, …"
    std::string summary() const;
};

}  // namespace quorate::sim
