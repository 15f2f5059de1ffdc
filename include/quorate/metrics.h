// A group's metrics: plain numbers that its worker counts and measures. Read them at any time.
//
//   const quorate::GroupMetrics metrics = feeder.metrics();
//   if (metrics.loop_lateness.count() > 0) log(metrics.loop_lateness.sum() / metrics.loop_lateness.count());
//
// Counting costs a few additions on the worker's thread, and no allocation and no lock: it is always
// on. The server that shows them to Prometheus is off by default (quorate/metrics_server.h).
// docs/reference/metrics.md has a table of all metrics.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>
#include <optional>

#include "quorate/budget_status.h"
#include "quorate/elections.h"
#include "quorate/events.h"
#include "quorate/id.h"
#include "quorate/machine_status.h"
#include "quorate/path_status.h"
#include "quorate/spec.h"
#include "quorate/transfer_status.h"

namespace [[gnu::visibility("default")]] quorate {

/// Counts how many durations fell into each range. The ranges are fixed, from 10 us to 10 s, so
/// that groups can be compared and added up.
class DurationHistogram {
public:
    /// The inclusive upper ends of the ranges, in nanoseconds. One more range is above them all.
    static constexpr std::array<std::int64_t, 19> bounds_ns = {
        10'000,      25'000,      50'000,      100'000,       250'000,       500'000,      1'000'000,
        2'500'000,   5'000'000,   10'000'000,  25'000'000,    50'000'000,    100'000'000,  250'000'000,
        500'000'000, 1'000'000'000, 2'500'000'000, 5'000'000'000, 10'000'000'000};
    static constexpr std::size_t ranges = bounds_ns.size() + 1;

    /// A negative duration counts as zero.
    void add(Duration duration);
    std::uint64_t count() const;  ///< of all ranges
    Duration sum() const { return sum_; }  ///< of all durations
    /// How many fell into range `i`: above bounds_ns[i-1], up to bounds_ns[i].
    std::uint64_t in_range(std::size_t i) const { return counts_[i]; }

private:
    std::array<std::uint64_t, ranges> counts_{};
    Duration sum_{};
};

/// Why a frame did not reach its destination.
enum class DropCause : std::uint8_t {
    garbage,            ///< not a frame of this protocol, or one out of its limits
    other_version,      ///< of another protocol version
    other_group,
    too_large,
    other_incarnation,  ///< of another incarnation of the group, earlier or not
    wrong_receiver,     ///< for a former id of this member, or for another
    unknown_sender,     ///< application messages of senders that never got into the roster
    other_deployment,   ///< of members that have a key that is let in, but another token
    forged_sender,      ///< in the name of a member that has another key
    unknown_key,        ///< of a key that is not let in, or no longer
    stale,              ///< late answers, frames of a member's former starts, messages out of order
    overflow,           ///< a bounded queue of this member was full
    rate_limited,       ///< more questions from outside than are answered
    several_parts,      ///< a ZeroMQ message of several parts, which no member sends
    link_full,          ///< outgoing: the link to a member was full, or its endpoint unusable
    stale_leader,       ///< messages of a replaced leader (MemberOptions::drop_stale_leader_messages)
};
inline constexpr std::size_t drop_causes = 16;
std::string_view to_string(DropCause cause);

/// How late actions were done, and how many were missed.
struct ActionLateness {
    DurationHistogram lateness;
    std::uint64_t missed = 0;
};

/// What this member measured of another one.
struct PeerMetrics {
    MemberId id;
    std::string name;
    /// From a leader's request to the answer, including its disk and the peer's worker; smoothed as
    /// in RFC 6298 (each new value counts an eighth). Zero: not measured; only leaders measure it.
    Duration round_trip{};
    Duration silence{};  ///< since anything was heard of it; followers hear mostly the leader
    bool keeps_up = false;  ///< with the log, and was heard lately; only leaders know it
};

/// The commands that this member has put into the log while it led, and their sizes in bytes.
struct Proposals {
    std::uint64_t count = 0;
    std::size_t last = 0;
    std::size_t least = 0;
    std::size_t most = 0;
};

struct GroupMetrics {
    MemberId id;
    State state = State::outside;
    bool has_leader = false;
    bool quorum = false;
    std::uint64_t term = 0;
    std::uint64_t epoch = 0;
    std::uint64_t commit_index = 0;
    std::uint64_t log_entries = 0;  ///< entries of the log in memory (MemberOptions::kept_entries)
    std::uint32_t members = 0;  ///< in the roster
    std::uint32_t alive = 0;    ///< of those, heard lately as far as this member can tell

    /// Leaders that this member saw elected, by ElectionTrigger.
    std::array<std::uint64_t, election_triggers> leader_changes{};
    /// From missing the leader to knowing the next one.
    DurationHistogram election_duration;
    /// The leader's signs of life that did not come, or came too late to count.
    std::uint64_t heartbeats_missed = 0;
    /// Leader: from appending an entry to its commit.
    DurationHistogram commit_latency;
    /// How late the worker's turns began, for turns that had a deadline.
    DurationHistogram loop_lateness;
    ActionLateness actions;

    std::size_t commands_waiting = 0;  ///< the component's requests that the worker has not taken
    std::size_t events_waiting = 0;    ///< events that the component has not taken
    std::uint64_t events_lost = 0;     ///< because the mailbox was full
    std::array<std::uint64_t, drop_causes> dropped{};  ///< frames, by DropCause
    std::vector<PeerMetrics> peers;

    /// A durable member: writing to the log and waiting until it is on the disk.
    DurationHistogram disk_syncs;
    Proposals proposals;
    std::size_t syncs_waiting = 0;    ///< leader: members' questions for sync() that wait for a quorum
    std::size_t client_sessions = 0;  ///< of ZooKeeper's clients, at all members
    /// Durable groups: the names of members that were heard recently but are not in the roster, such as those that
    /// wait for a place (MemberOptions::waits_for_place).
    std::vector<std::string> newcomers;
    std::uint32_t may_fail = 0;  ///< how many more voters can fail without loss of the quorum, as in Seats
    std::vector<MachineStatus> machines = {};
    std::vector<PathStatus> paths = {};  ///< to each endpoint of each monitored peer
    std::string datagram_problem = {};   ///< why the member has no UDP socket; empty if it has one
    bool disk_stalled = false;           ///< DiskState::stalled
    std::uint64_t auto_repairs = 0;      ///< by MemberOptions::auto_repair, since this join
    std::uint64_t datagram_send_errors = 0;  ///< datagrams that the kernel refused, as with EMSGSIZE
    std::optional<Duration> clock_offset = {};  ///< as in GroupStatus
    Duration clock_offset_error{};              ///< as in GroupStatus
    std::uint16_t protocol_level = 0;           ///< as in GroupStatus
    std::string oldest_release = {};            ///< as in GroupStatus
    bool other_leader = false;                  ///< true while GroupStatus::other_leader is set
    std::vector<TransferStatus> transfers = {};  ///< the transfers that this member is sending
    std::uint32_t keys_differ = 0;               ///< the size of GroupStatus::keys_differ
    /// "starting", "ready", "active", "failed" or "maintenance"; empty if Group::set_ready() was never called.
    std::string program_state = {};
    std::vector<BudgetStatus> budgets = {};
    bool silent_holder = false;  ///< as in GroupStatus, but true only on the lease holder itself
    GroupStatus status = {};     ///< Group::status(), from which the metric quorate_finding is derived
};

}  // namespace quorate
