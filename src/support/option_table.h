// The options of a member: one row for each field of GroupSpec and MemberOptions.
//
// The range checks, CoordinatorOptions::member(), the C setters, the command line, configuration
// files and the Python modules' parsers all read this table. Names are part of the interfaces, so
// a released name stays. Rows are in the order of --help, and are applied in that order.
//
// script/option_reference generates the manual's rows. It uses `help`, unless a "Manual:" comment
// gives another text in Markdown. A limit also needs an "At the limit:" comment.
#pragma once

#include <chrono>

#include "support/option.h"

namespace quorate::support {

namespace option_rows {

using namespace std::chrono_literals;
using enum OptionUnit;

constexpr std::int64_t ns(Duration time) {
    return time.count();
}
/// With 32 bits, what is added to such a limit has to fit a size_t as well.
inline constexpr std::int64_t max_bytes = std::int64_t{sizeof(std::size_t) < 8 ? 1 : 64} << 30;

inline constexpr std::string_view group = "Group", leadership = "Leadership",
                                  network = "Network and discovery", security = "Security",
                                  durability = "Durability", timing = "Timing",
                                  real_time = "Timed actions and real time", limits = "Limits",
                                  output = "Input and output";

// clang-format off
// NOLINTBEGIN(bugprone-macro-parentheses): the arguments are names of fields
#define QUORATE_AT(path) #path, [](OptionTarget target) -> OptionValue { return &target.path; }
#define QUORATE_NESTED(Struct, object, name) {#Struct "::" #name, QUORATE_AT(object.name)}
#define QUORATE_SPEC(name) {"GroupSpec::" #name, QUORATE_AT(spec->name)}
#define QUORATE_MEMBER(name) {"MemberOptions::" #name, QUORATE_AT(member->name), \
    [](const auto& from, [[maybe_unused]] MemberOptions& to) { if constexpr (requires { from.name; }) to.name = from.name; }}
// NOLINTEND(bugprone-macro-parentheses)

inline constexpr Option table[] = {
    // Manual: Application name. Members with two different names ignore each other.
    {.field = QUORATE_MEMBER(application), .c = "application", .name = "application", .section = group,
     .help = "name of the application, up to 64 characters; members with two different names ignore each other (default: none, which matches any)"},
    // Manual: `coordinated` is a Raft group. `membership` (also `default`, as in RIAPS) provides only membership and messaging.
    {.field = QUORATE_SPEC(kind), .c = "kind", .name = "kind", .section = group, .special = 1, .word = "default", .enumeration = "Kind", .choices = "coordinated|membership",
     .help = "coordinated: a Raft group with a leader; membership (alias: default): only membership and messaging"},
    // Manual: Planned number of members ({}), without observers. Required beyond the loopback, except for an observer, a pair, a leaderless group or a stored size.
    {.field = QUORATE_SPEC(size), .c = "size", .name = "size", .section = group, .range = {1, GroupSpec::max_size}, .special = 0,
     .help = "planned number of members, whether running or not, {}; observers do not count; required unless --listen is on the loopback (default: $QUORATE_DEFAULT_SIZE, the stored size, or 3)"},
    // Manual: Lets [one of two members continue](../how-to/standby.md#two-machines) without the other. Implies `--size 2`. Both members must set it.
    {.field = QUORATE_SPEC(pair), .c = "pair", .name = "pair", .section = group,
     .help = "let one of two members continue alone, after the other has stopped cleanly or after quorate continue-alone; implies --size 2"},
    // Manual: Number of members that vote (seats): `all`, or an odd number from {}. A limit below `--size` permits two leaders.
    {.field = QUORATE_SPEC(max_voters), .c = "max_voters", .name = "max-voters", .section = group, .range = {1, 15}, .special = GroupSpec::max_size, .word = "all",
     .help = "number of members that vote: all, or an odd number from {}"},
    // Manual: `member`, `observer` (never a Raft voter) or `witness` (a voter without data; using one [can lose changes](../how-to/standby_program.md#what-to-choose)).
    {.field = QUORATE_MEMBER(role), .c = "role", .name = "role", .section = group, .enumeration = "Role", .choices = "member|observer|witness",
     .help = "member; observer (never a Raft voter, and takes no part in founding the group); or witness (a Raft voter that stores no application data and never leads)"},

    // Manual: Leadership priority, {}. The leader hands over to an eligible voter with a higher priority.
    {.field = QUORATE_MEMBER(priority), .c = "priority", .name = "priority", .section = leadership, .range = {0, 255},
     .help = "leadership priority, {}; the leader hands over to an up-to-date member with a higher priority (default: 0, or 1 for quorate run)"},
    // Manual: Makes this member the [third machine](glossary.md) beside two controllers. Not for a pair.
    {.field = QUORATE_MEMBER(tie_breaker), .c = "tie_breaker", .name = "tie-breaker", .section = leadership,
     .help = "for the third machine beside two controllers: a Raft voter that has the data, but never holds the lease and takes no part in polls"},
    // Manual: Drops unreplicated messages that arrive from [a replaced leader](../how-to/messages.md#reject-stale-commands).
    {.field = QUORATE_MEMBER(drop_stale_leader_messages), .c = "drop_stale_leader_messages", .name = "drop-stale-leader-messages", .section = leadership,
     .help = "true: drop unordered messages that arrive from a leader after it has been replaced; false: deliver them"},
    // Manual: [Keeps the registry](../concepts/failures.md#a-volatile-group-loses-its-majority) even if a majority has crashed. Always on in `quorate run`.
    {.field = QUORATE_MEMBER(keep_state_on_reset), .c = "keep_state_on_reset", .name = "keep-state-on-reset", .section = leadership,
     .help = "true: carry the registry over to the next incarnation even if a majority has crashed, although recent writes may be missing; false: start empty in that case"},
    // Manual: Joins an existing group, but never founds one. For [spares and replacements](../how-to/fleets.md#replace-a-machine).
    {.field = QUORATE_MEMBER(join_only), .c = "join_only", .name = "join-only", .section = leadership,
     .help = "join an existing group, but never found one; for spares and replacements"},
    {.field = QUORATE_MEMBER(registry_needs_key), .c = "registry_needs_key", .name = "registry-needs-key", .section = leadership,
     .help = "without --key, refuse all registry queries from outside the group"},
    // Manual: After this many ms ({}) without an input line, the member declines leadership and gives up its locks until the next line. 0 disables this and the [warning](../concepts/failures.md#a-component-hangs).
    {.field = QUORATE_MEMBER(component_timeout), .c = "component_timeout_ns", .name = "component-timeout", .section = leadership, .unit = milliseconds, .range = {0, ns(24h)},
     .help = "give up leadership and locks after this many ms without a line on standard input, {}; 0: never count as hung (default: keep the lease, and warn if standard output stays blocked for 10 s)"},

    {.field = QUORATE_MEMBER(listen), .c = "listen", .name = "listen", .section = network,
     .help = "address to accept peer connections on, as tcp://HOST:PORT; port 0 picks a free port"},
    {.field = QUORATE_MEMBER(advertise), .c = "advertise", .name = "advertise", .section = network,
     .help = "address that peers should connect to, as tcp://HOST:PORT (default: derived from --listen)"},
    // Manual: This member's address on a [further network](../how-to/plant_networks.md#use-two-lans). May be given up to three times. Requires a wildcard address in `--listen`.
    {.field = QUORATE_MEMBER(also_advertise), .c = "also_advertise", .name = "also-advertise", .section = network,
     .help = "this member's address on a further network, as tcp://HOST:PORT; may be given up to three times; requires a wildcard address in --listen"},
    {.field = QUORATE_MEMBER(dscp), .c = "dscp", .name = "dscp", .section = network, .range = {0, 63},
     .help = "differentiated services code point of the packets sent to peers, {}"},
    // Manual: Whether a refused connection proves that a peer is dead. Set `false` if a firewall or proxy can refuse connections. Failover after a crash then takes an election timeout.
    {.field = QUORATE_MEMBER(trust_refusals), .c = "trust_refusals", .name = "trust-refusals", .section = network,
     .help = "true: a refused connection proves that a peer is dead, which speeds up a failover; false: for networks in which a firewall or proxy can refuse connections"},
    {.field = QUORATE_MEMBER(seeds), .c = "seed", .name = "seed", .section = network,
     .help = "address of a member to contact first, as tcp://HOST:PORT; may be repeated"},
    // Manual: UDP broadcast or multicast address for [peer discovery](../concepts/discovery.md), or `off`.
    {.field = QUORATE_MEMBER(beacon), .c = "beacon", .name = "beacon", .section = network, .word = "off",
     .help = "UDP broadcast or multicast address for discovering peers, as HOST:PORT, or off"},
    {.field = QUORATE_MEMBER(beacon_interface), .c = "beacon_interface", .name = "beacon-interface", .section = network,
     .help = "name of the network interface for the beacon (default: the one with the --listen address, if any)"},
    // Manual: Hop limit (TTL) of a multicast beacon, {}.
    {.field = QUORATE_MEMBER(beacon_hops), .c = "beacon_hops", .name = "beacon-hops", .section = network, .range = {1, 255},
     .help = "hop limit (TTL) of a multicast beacon, {}; 1 stays in the local network"},

    // Manual: Secret key file. Enables [encryption](../how-to/security.md).
    {.field = QUORATE_NESTED(Security, member->security, secret_key), .c = "secret_key_file", .name = "key", .section = security, .unit = key_file,
     .help = "file with this member's secret key (see quorate keygen); enables encryption, and requires --authorized-keys"},
    // Manual: Directory of the peers' public keys.
    {.field = QUORATE_NESTED(Security, member->security, authorized_keys), .c = "authorized_keys", .name = "authorized-keys", .section = security, .unit = directory,
     .help = "directory with the public keys (*.pub) of the authorized peers; those in its subdirectory readers may only query"},
    // Manual: File with the shared token. Requires `--key`.
    {.field = QUORATE_NESTED(Security, member->security, token), .c = "token_file", .name = "token-file", .section = security, .unit = token_file,
     .help = "file whose first line is the token that the whole deployment shares; requires --key"},
    // Manual: Lets a member without keys listen beyond the loopback, and admit [other accounts](../how-to/security.md#accounts-on-one-host). Anyone who reaches it can then change or stop its group. The variable is 1 or 0. `QUORATE_TRUST_SERVICES=1` admits only root and dynamic users.
    {.field = QUORATE_NESTED(Security, member->security, trust_network), .c = "trust_network", .name = "trust-network", .section = security,
     .help = "run without keys beyond the loopback or for other accounts, so that anyone who reaches the member can change or stop its group (default: $QUORATE_TRUST_NETWORK)"},

    // Manual: Directory that makes the member [durable](../how-to/durability.md). If one member sets it, all except observers must.
    {.field = QUORATE_MEMBER(data_dir), .c = "data_dir", .name = "data-dir", .section = durability, .unit = directory,
     .help = "directory for the member's identity, log and snapshot, so that they survive a restart (default: memory only)"},
    // Manual: [Repairs](../how-to/durability.md#repair-a-member) a damaged, outdated or cloned data directory once the other members have a leader.
    {.field = QUORATE_MEMBER(auto_repair), .c = "auto_repair", .name = "auto-repair", .section = durability,
     .help = "if the data directory is damaged, outdated or cloned, wait until the other members have a leader, then set it aside and rejoin"},
    {.field = QUORATE_MEMBER(replay_from), .c = "replay_from", .name = "replay-from", .section = durability, .range = {1}, .special = 0,
     .help = "at startup, redeliver the ordered messages from this log index ({}) onwards; requires --data-dir"},

    // The times are bounded so that sums of several never overflow.
    // Manual: [Timing preset](../concepts/real_time.md#timing-profiles): `rt`, `lan`, `wan` or `riaps`. The next four options override it.
    {.field = QUORATE_SPEC(timing), .c = "profile", .name = "profile", .section = timing, .choices = "rt|lan|wan|riaps",
     .help = "timing preset: rt, lan, wan or riaps; the next four options override it"},
    // Manual: Heartbeat interval.
    {.field = QUORATE_NESTED(Timing, spec->timing, heartbeat), .c = "heartbeat_ns", .name = "heartbeat-ms", .section = timing, .unit = milliseconds, .range = {1, ns(24h)},
     .help = "interval between the leader's heartbeats, in ms; at least 1 and less than --election-min-ms"},
    {.field = QUORATE_NESTED(Timing, spec->timing, election_min), .c = "election_min_ns", .name = "election-min-ms", .section = timing, .unit = milliseconds, .range = {1, ns(24h)},
     .help = "minimum election timeout, in ms; less than --election-max-ms"},
    {.field = QUORATE_NESTED(Timing, spec->timing, election_max), .c = "election_max_ns", .name = "election-max-ms", .section = timing, .unit = milliseconds, .range = {1, ns(24h)},
     .help = "maximum election timeout, in ms; less than --peer-timeout-ms"},
    // Manual: Silence after which a member is evicted, {}.
    {.field = QUORATE_NESTED(Timing, spec->timing, peer_timeout), .c = "peer_timeout_ns", .name = "peer-timeout-ms", .section = timing, .unit = milliseconds, .range = {1, ns(24h)},
     .help = "evict a member after this many ms without a message from it, {}"},
    // Manual: Bound on the difference between the members' clock rates, in parts per million, {}.
    {.field = QUORATE_MEMBER(clock_drift), .c = "clock_drift_ppm", .name = "clock-drift-ppm", .section = timing, .range = {0, 200'000},
     .help = "bound on the difference between the members' clock rates, in parts per million, {}; shortens each lease by that fraction"},
    // Manual: Time that volatile members wait for silent voters before founding a new [incarnation](glossary.md) with restarted members, or `never`.
    {.field = QUORATE_SPEC(refound_after), .c = "refound_after_ns", .name = "refound-after-ms", .section = timing, .unit = milliseconds, .range = {1, ns(365 * 24h)}, .special = -1, .word = "never",
     .help = "wait this many ms for silent voters before forming the group again with restarted members; at least --election-max-ms, or never; does not apply with --data-dir"},

    // Manual: [Clock for timed actions](../concepts/real_time.md#the-clock-of-timed-actions): `realtime`, `tai`, `monotonic` or `group`.
    {.field = QUORATE_MEMBER(clock), .c = "clock", .name = "clock", .section = real_time, .enumeration = "ActionClock", .choices = "realtime|tai|monotonic|group",
     .help = "clock for timed actions: realtime, tai, monotonic (one host only), or group (the group's own timeline)"},
    // Manual: Error bound of `--clock`, {}. Not for `--clock group`.
    {.field = QUORATE_MEMBER(clock_error), .c = "clock_error_ns", .name = "clock-error-us", .section = real_time, .unit = microseconds, .range = {0, ns(1h)},
     .help = "error bound of the clock for timed actions, in microseconds, {}; not for --clock group (default: the kernel's estimate)"},
    // Manual: [Scheduling policy](../concepts/real_time.md) of the group's threads: `inherited`, `other`, `fifo` or `rr`. The last two require `--rt-priority`.
    {.field = QUORATE_NESTED(ThreadOptions, member->real_time.group, policy), .c = "worker_policy", .name = "rt-policy", .section = real_time, .choices = "inherited|other|fifo|rr",
     .help = "scheduling policy of the group's threads: other, fifo or rr (default: inherited)"},
    // Manual: Real-time priority, {}. Implies `fifo` unless `--rt-policy` is given.
    {.field = QUORATE_NESTED(ThreadOptions, member->real_time.group, priority), .c = "worker_priority", .name = "rt-priority", .section = real_time, .range = {1, 99}, .special = 0,
     .help = "real-time priority of the group's threads, {}; implies the policy fifo unless --rt-policy is given"},
    {.field = QUORATE_NESTED(ThreadOptions, member->real_time.group, cpus), .c = "worker_cpu", .name = "cpus", .section = real_time, .range = {0, 1023},
     .help = "CPUs that the group's threads may run on, such as 0,2-3"},
    {.field = QUORATE_NESTED(RealTime, member->real_time, lock_memory), .c = "lock_memory", .name = "lock-memory", .section = real_time,
     .help = "lock the whole process into RAM"},

    // Manual: outstanding requests, each with [reserved memory](../concepts/real_time.md#memory)
    // At the limit: `would_block`
    {.field = QUORATE_MEMBER(mailbox_commands), .c = "mailbox_commands", .name = "mailbox-commands", .section = limits, .range = {1, 1'000'000},
     .help = "limit on the outstanding requests, {}"},
    // Manual: events waiting for `dispatch()`
    // At the limit: [events are dropped](#a-full-event-queue)
    {.field = QUORATE_MEMBER(mailbox_events), .c = "mailbox_events", .name = "mailbox-events", .section = limits, .range = {16, 10'000'000},
     .help = "limit on the events waiting to be printed, {}"},
    // Manual: bytes of their data, topics and properties; 0 is no limit
    // At the limit: the same
    {.field = QUORATE_MEMBER(mailbox_bytes), .c = "mailbox_bytes", .name = "mailbox-bytes", .section = limits, .unit = bytes, .range = {0, max_bytes},
     .help = "limit on the bytes of those events, {}; 0: no limit"},
    // At the limit: `too_large`
    {.field = QUORATE_MEMBER(message_bytes), .c = "message_bytes", .name = "message-bytes", .section = limits, .unit = bytes, .range = {1, 32 << 20},
     .help = "limit on the size of a message or a registry transaction, {}"},
    // At the limit: sends to that peer fail with `would_block`; a broadcast still reaches the other peers
    {.field = QUORATE_MEMBER(link_messages), .c = "link_messages", .name = "link-messages", .section = limits, .range = {16, 1'000'000},
     .help = "limit on the frames queued for one peer, {}"},
    // Manual: bytes queued for one peer (an empty queue accepts any frame). [Copies of unacknowledged frames](../internals/datagrams.md#routes) share the limit, but may always use 128 KiB
    // At the limit: the same
    {.field = QUORATE_MEMBER(link_bytes), .c = "link_bytes", .name = "link-bytes", .section = limits, .unit = bytes, .range = {64 << 10, max_bytes},
     .help = "limit on the bytes queued for one peer, {}"},
    // At the limit: `would_block`
    {.field = QUORATE_MEMBER(uncommitted_bytes), .c = "uncommitted_bytes", .name = "uncommitted-bytes", .section = limits, .unit = bytes, .range = {64 << 10, 1 << 30},
     .help = "limit on the uncommitted log bytes at the leader, {}"},
    // At the limit: the log is compacted, and a lagging follower receives a snapshot
    {.field = QUORATE_MEMBER(kept_entries), .c = "kept_entries", .name = "kept-entries", .section = limits, .range = {100, 100'000'000},
     .help = "limit on the applied log entries in memory, {}"},
    // Manual: their bytes; 8M by default in `quorate serve`
    // At the limit: the same
    {.field = QUORATE_MEMBER(kept_bytes), .c = "kept_bytes", .name = "kept-bytes", .section = limits, .unit = bytes, .range = {64 << 10, max_bytes},
     .help = "limit on the bytes of applied log entries in memory, {}"},
    // At the limit: `would_block`
    {.field = QUORATE_MEMBER(open_polls), .c = "open_polls", .name = "open-polls", .section = limits, .range = {1, 1024},
     .help = "limit on the open votes and actions at the leader, {}"},
    // Manual: known peers and, separately, known endpoints; at least twice `size`
    // At the limit: the longest-silent peer is forgotten
    {.field = QUORATE_MEMBER(peers), .c = "peers", .name = "peers", .section = limits, .range = {16, 65'536},
     .help = "limit on the known peers, {}"},

    {.field = QUORATE_NESTED(LogOptions, member->log, levels), .c = "log", .name = "log", .section = output,
     .help = "level of the log on standard error: off, error, warning, info, debug, trace, or MODULE=LEVEL,..."},

    // For programs that embed a member.
    {.field = QUORATE_MEMBER(timed_messages), .c = "timed_messages", .name = "timed-messages"},
    {.field = QUORATE_MEMBER(leave_timeout), .c = "leave_timeout_ns", .name = "leave-timeout", .unit = milliseconds},
    {.field = QUORATE_MEMBER(autoreply), .c = "autoreply"},
    {.field = QUORATE_MEMBER(container_grace), .c = "container_grace_ns", .range = {0, ns(24h)}},
    {.field = QUORATE_MEMBER(keeps_lease), .c = "keeps_lease"},
    {.field = QUORATE_MEMBER(waits_for_place), .c = "waits_for_place"},
    {.field = QUORATE_MEMBER(waits_for_resign)},  // C cannot read GroupStatus::successor
    // A command line shows its text to other accounts, so only C takes the secrets themselves.
    {.field = QUORATE_NESTED(Security, member->security, secret_key), .c = "secret_key"},
    {.field = QUORATE_NESTED(Security, member->security, token), .c = "token"},
    // In text, these follow from other options (set_options()).
    {.field = QUORATE_SPEC(durable), .c = "durable"},
    {.field = QUORATE_NESTED(ThreadOptions, member->real_time.action, policy), .c = "action_policy", .choices = "inherited|other|fifo|rr"},
    {.field = QUORATE_NESTED(ThreadOptions, member->real_time.action, priority), .c = "action_priority"},
    {.field = QUORATE_NESTED(ThreadOptions, member->real_time.action, cpus), .c = "action_cpu"},
};
// clang-format on

#undef QUORATE_MEMBER
#undef QUORATE_SPEC
#undef QUORATE_NESTED
#undef QUORATE_AT

}  // namespace option_rows

inline constexpr const auto& option_table = option_rows::table;

/// Returns the option that has this name in a command line, or null.
constexpr const Option* find_option(std::string_view name) {
    for (const Option& option : option_table) {
        if (!name.empty() && option.name == name) return &option;
    }
    return nullptr;
}

}  // namespace quorate::support
