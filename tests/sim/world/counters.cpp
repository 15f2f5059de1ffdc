#include "tests/sim/world/counters.h"

#include <cstdio>
#include <utility>

namespace quorate::sim {

namespace {
using Field = std::pair<std::uint64_t Counters::*, const char*>;

constexpr auto told = std::to_array<Field>({
    {&Counters::elections, "elections"},
    {&Counters::cuts, "cuts"},
    {&Counters::pauses, "pauses"},
    {&Counters::crashes, "crashes"},
    {&Counters::restarts, "restarts"},
    {&Counters::suspends, "suspends"},
    {&Counters::refusals, "false refusals"},
    {&Counters::slews, "slewed clocks"},
    {&Counters::moves, "changed addresses"},
    {&Counters::breaks, "broken connections"},
    {&Counters::full_disks, "full disks"},
    {&Counters::failed_syncs, "failed syncs"},
    {&Counters::slow_disks, "slow disks"},
    {&Counters::outdated, "outdated members"},
    {&Counters::leaves, "leaves"},
    {&Counters::joint, "joint configurations"},
    {&Counters::foundings, "foundings"},
    {&Counters::resets, "resets"},
    {&Counters::splits, "splits"},
    {&Counters::evictions, "evictions"},
    {&Counters::resizes, "resizes"},
    {&Counters::retimings, "retimings"},
    {&Counters::transfers, "transfers"},
    {&Counters::polls, "polls"},
    {&Counters::packed, "packed Appends"},
    {&Counters::actions, "actions done"},
    {&Counters::missed, "missed"},
    {&Counters::cancelled, "called off"},
    {&Counters::ordered, "ordered messages"},
    {&Counters::messages, "messages"},
    {&Counters::messages_lost, "lost and told"},
    {&Counters::commands, "commands applied"},
    {&Counters::restores, "replicas restored"},
    {&Counters::replica_faults, "replica faults"},
    {&Counters::blocks, "mirrored blocks"},
    {&Counters::frames, "frames"},
    {&Counters::forged, "forged frames"},
    {&Counters::liveness_checks, "commits under frozen faults"},
    {&Counters::liveness_skips, "freezes without a majority"},
    {&Counters::tcp_comparisons, "comparisons with TCP"},
    {&Counters::tcp_misses, "of them missed"},
    {&Counters::incidents, "incidents"},
    {&Counters::ledger_writes, "writes during incidents"},
    {&Counters::mistakes, "operator mistakes"},
    {&Counters::large_states, "large states"},
    {&Counters::healthy_plants, "healthy plants"},
    {&Counters::fences, "fences"},
    {&Counters::continuations, "continuations alone"},
    {&Counters::readiness_changes, "readiness changes"},
    {&Counters::leader_commands, "commands as leader"},
    {&Counters::proposals, "proposals"},
    {&Counters::numbered_commands, "numbered commands"},
    {&Counters::bursts, "bursts"},
    {&Counters::long_runs, "long runs applied"},
    {&Counters::long_follower_runs, "of them by followers"},
    {&Counters::long_command_runs, "of them with commands"},
    {&Counters::long_write_runs, "long runs of registry writes"},
    {&Counters::flat_appends, "flat Appends"},
    {&Counters::general_appends, "general Appends"},
    {&Counters::trims, "trims"},
    {&Counters::exempt_surplus, "seeds exempt for a surplus machine"},
    {&Counters::exempt_max_voters, "for limited voters"},
    {&Counters::exempt_majority_lost, "for a lost majority"},
    {&Counters::exempt_rollback, "for a rollback"},
    {&Counters::exempt_moved_card, "for a moved card"},
    {&Counters::exempt_recover, "for a recovery"},
    {&Counters::exempt_needless_recovery, "for a needless recovery"},
    {&Counters::exempt_survivor, "for a partly connected survivor"},
});
}  // namespace

void Counters::add(const Counters& other) {
    for (const Field& field : told) this->*field.first += other.*field.first;
    seeds += other.seeds;
    failed += other.failed;
    simulated_ms += other.simulated_ms;
    tokens_repeated += other.tokens_repeated;
    clients_served += other.clients_served;
    clients_written += other.clients_written;
}

std::string Counters::summary() const {
    char hours[48];
    std::snprintf(hours, sizeof hours, "%.1f simulated hours",
                  static_cast<double>(simulated_ms) / 3'600'000.0);
    std::string text = hours;
    for (const Field& field : told) {
        text += ", " + std::to_string(this->*field.first) + " " + field.second;
    }
    return text;
}

}  // namespace quorate::sim
