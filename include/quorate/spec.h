// What a group is agreed to be (GroupSpec) and how this member takes part in it (MemberOptions).
//
//   quorate::GroupSpec spec{.size = 5};
//   if (auto problem = quorate::find_problem(spec)) std::cerr << problem->message << '\n';
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "quorate/log.h"
#include "quorate/real_time.h"
#include "quorate/result.h"
#include "quorate/security.h"

namespace [[gnu::visibility("default")]] quorate {

using Duration = std::chrono::nanoseconds;

enum class Kind : std::uint8_t {
    coordinated,   ///< with a leader, agreed membership, votes and ordered messages
    /// Only membership by heartbeat, and messages. A newcomer is in at once, also without a quorum,
    /// and each member sees for itself who is there. No leader, no votes, no ordered messages, no
    /// actions (`not_coordinated`), no incarnation.
    membership,
};

enum class Role : std::uint8_t {
    member,    ///< takes part in everything
    observer,  ///< hears everything and votes in polls; no part in founding, no seat
    witness,   ///< a seat, but no application messages and no poll vote
};

enum class Voting : std::uint8_t {
    majority,   ///< yes as soon as more than half of the members said yes; see VoteOptions::min_yes
    consensus,  ///< yes only if all members said yes
};

/// The clock that moments of timed actions are read on.
enum class ActionClock : std::uint8_t {
    realtime,   ///< CLOCK_REALTIME: kept by NTP or PTP; a leap second may bend it
    tai,        ///< CLOCK_TAI: without leap seconds, where a service tells the kernel the offset
    monotonic,  ///< CLOCK_MONOTONIC: only if all members share a host
    group,      ///< the group's own clock, which starts at its founding: needs no time service
};

/// A group's timing. Must be ordered heartbeat < election_min < election_max < peer_timeout.
/// Group::retime() changes it.
struct Timing {
    Duration heartbeat = std::chrono::milliseconds(50);      ///< between the leader's signs of life
    Duration election_min = std::chrono::milliseconds(150);  ///< shortest silence before an election
    Duration election_max = std::chrono::milliseconds(300);  ///< longest silence before an election
    Duration peer_timeout = std::chrono::milliseconds(1000); ///< silence before a member is evicted
    bool operator==(const Timing&) const = default;

    // Profiles, as --profile of `quorate member` and `quorate bench` names them.
    static Timing rt();     ///< 5, 15 to 30, 100 ms: threads with real-time priority (real_time.h), one switch
    static Timing lan();    ///< the defaults: 50, 150 to 300, 1000 ms
    static Timing wan();    ///< 250, 1000 to 2000, 5000 ms: round trips of up to some 200 ms
    /// 1000, 1500 to 2000, 3000 ms: the defaults of RIAPS's groups (riaps-pycom,
    /// src/riaps/consts/defs.py: groupHeartbeat, groupElectionMin, groupElectionMax, groupPeerTimeout).
    static Timing riaps();
};
/// The profile of that name (`rt`, `lan`, `wan`, `riaps`); nothing if there is none.
std::optional<Timing> find_timing(std::string_view profile);

/// What a group has agreed to be. All its members must have the same spec.
struct GroupSpec {
    /// The number of members that the group is deployed with, excluding observers: 1 to 1000. Foundings, elections,
    /// commits and leases need a majority of them. So the group has one leader, provided that no more members run.
    ///
    /// 0 means "not stated". A pair then has 2. An observer adopts its group's size. Otherwise the environment variable
    /// QUORATE_DEFAULT_SIZE applies, or the size in the data directory. Without those, a leaderless group and a member
    /// on the loopback have 3, and the join of any other member fails. Group::spec() returns the size in use.
    ///
    /// Group::resize() changes it. Write the new size into every component's configuration first: a
    /// member that starts again with another size than the group's is refused.
    std::uint32_t size = 0;
    static constexpr std::uint32_t max_size = 1000;
    /// By default, every member but an observer votes. An odd number from 1 to 15 limits the voters (seats). If `size`
    /// exceeds that limit, a minority of the members can keep a leader, and a partition can produce two leaders.
    /// Members with the default and with 7 accept each other, and the leader's value applies.
    std::uint32_t max_voters = max_size;
    Kind kind = Kind::coordinated;
    Timing timing = {};
    /// How long the survivors of a volatile group wait for silent voters before they may found a new incarnation with
    /// restarted members; at least election_max. Time alone never resets a group. With nullopt, the survivors wait
    /// until the restarted members are a majority by themselves. For as long after its founding, a group without any
    /// write resets in order to adopt a late survivor's state.
    std::optional<Duration> refound_after = std::chrono::seconds(10);
    /// Members keep what the group has agreed on in their data directories (MemberOptions::data_dir;
    /// observers need none), so all of them may end and start again. Such a group gives its incarnation
    /// up only if nobody has said anything in it yet.
    bool durable = false;
    /// Lets one of two members continue without the other: after the other has stopped cleanly, or after
    /// Group::continue_alone(). Requires size 2, and excludes witnesses and tie-breakers. A founding needs both members.
    /// A volatile pair keeps its state whatever MemberOptions::keep_state_on_reset is. A pair cannot be resized.
    bool pair = false;
    bool operator==(const GroupSpec&) const = default;

    // These three require a stated `size`, as in Group::spec().
    std::uint32_t seats() const { return size < max_voters ? size : max_voters; }  ///< how many may be voters
    /// The fewest voters that may elect or commit, whatever the configuration (rule 1).
    std::uint32_t seat_floor() const { return seats() / 2 + 1; }
    /// The fewest members that may found an incarnation.
    std::uint32_t founders() const { return size / 2 + 1; }
};

/// What is wrong with a spec, as one sentence naming the option; nothing if it is usable.
std::optional<Error> find_problem(const GroupSpec& spec);
/// How two specs differ, as one sentence naming the first difference; nothing if they agree.
std::optional<std::string> find_difference(const GroupSpec& theirs, const GroupSpec& ours);
/// What is wrong with a group's type or instance name (1 to 64 of letters, digits, `_`, `-`).
std::optional<Error> find_problem_in_name(const std::string& part);

/// How this member reaches the others, and bounds on what it keeps.
struct MemberOptions {
    Role role = Role::member;
    /// Where to accept peers; port 0 picks one. An address beyond the loopback requires keys or Security::trust_network.
    std::string listen = "tcp://127.0.0.1:0";
    std::string advertise = {};                        ///< what the others connect to; empty: what was bound
    std::vector<std::string> seeds = {};               ///< members to ask first; need not be up yet
    std::string beacon = "127.255.255.255:17670"; ///< UDP broadcast or multicast address; empty: off
    /// The name of the network interface for the beacon (`eth0`). Empty: the one that has the
    /// address of `listen`; if none has it, the system chooses.
    std::string beacon_interface = {};
    /// How many networks a multicast beacon may reach, 1 to 255. 1: only its own; each router on the way counts
    /// one more.
    std::uint32_t beacon_hops = 1;
    /// Whether a refused connection proves that a process is dead. Turn it off where others than
    /// the member's own machine can refuse connections (rule 7).
    bool trust_refusals = true;
    /// A leader transfers leadership to a member of greater priority that keeps up with the log.
    std::uint8_t priority = 0;
    ActionClock clock = ActionClock::realtime;  ///< of timed actions; the same at all members
    /// The bound on that clock's error, in place of the kernel's (adjtimex(2)); at most 1 h. For
    /// clocks whose error the kernel doesn't know; not for the group's own. A clock that provably differs from the
    /// majority's by more than an action's tolerance does not act, whatever this bound is.
    std::optional<Duration> clock_error = {};
    /// Whether messages have times: sent_ns in those that this member sends, received_ns in those
    /// that it gets. Off: both are 0, and no clock is read for them.
    bool timed_messages = true;
    double clock_drift = 0.01;            ///< bound on how much two members' clocks differ in rate, 0 to 0.2
    std::size_t mailbox_commands = 4096;  ///< requests on their way to the group, 1 to 1,000,000
    std::size_t mailbox_events = 65536;   ///< events waiting for dispatch(), 16 to 10,000,000
    std::size_t message_bytes = 1 << 20;  ///< the largest message, in bytes, 1 to 32 MiB
    std::size_t link_messages = 16384;    ///< frames waiting for one peer's link, 16 to 1,000,000
    std::size_t link_bytes = 256 << 20;   ///< their bytes, 64 KiB to 64 GiB; one frame may always wait
    /// While this member leads: how many bytes of the log may wait for a quorum. Beyond that,
    /// proposals fail with would_block. 64 KiB to 1 GiB.
    std::size_t uncommitted_bytes = 64 << 20;
    /// How much of the log stays in memory, for members that are behind: applied entries, 100 to
    /// 100,000,000, and their bytes, 64 KiB to 64 GiB. A member that is further behind gets the state
    /// instead. A compaction leaves a fiftieth of the entries (a sixteenth of the bytes), and more while a
    /// responsive member needs more. A complete volatile group drops at once what every member holds.
    std::size_t kept_entries = 1'000'000;
    std::size_t kept_bytes = 256 << 20;
    std::size_t open_polls = 1024;        ///< votes and actions open at once while this member leads, 1 to 1024
    std::size_t peers = 4096;             ///< how many members and strangers are remembered, 16 to 65,536
    Security security = {};               ///< keys and token; without a secret key nothing is encrypted
    LogOptions log = {};                  ///< by default, warnings and errors go to standard error
    RealTime real_time = {};              ///< how the group's threads are scheduled
    /// Answers each question of another member at once, with an empty answer: the component gets the
    /// question, but need not answer.
    bool autoreply = false;
    /// In a durable group: the directory where this member keeps its identity, its vote, the log and the
    /// state. It is made if it is missing, and belongs to one member of one group. Started again with the
    /// same directory, the member is the same one.
    std::string data_dir = {};
    /// Durable members: delivers the ordered messages in the log from this index on again, before new
    /// ones. The event Replay comes first, and says where they begin. Nothing: no replay.
    std::optional<std::uint64_t> replay_from = {};
    /// While this member leads: how long a container stays in the registry after the last of its children has gone.
    /// At most 24 h.
    Duration container_grace = {};
    /// How long the component may be silent before it counts as hung.
    /// - Not stated: the component keeps its locks, and a lease that Group::am_leader(), Group::fencing_token() or a
    ///   LeaseChanged event has reported to it. After 10 s without a call, its member logs a warning and sets
    ///   GroupStatus::silent_holder. A lease that it has not seen then moves to a member whose component is running.
    /// - Up to 24 h: the component must call Coordinator::dispatch() that often, or wait inside it. Otherwise its member
    ///   gives up the lease and its registry locks, and takes neither until the next call.
    /// - 0: the component never counts as hung, and its silence is not reported.
    std::optional<Duration> component_timeout = {};
    /// For a component that needs time to stop acting. No other member gets the lease before the last
    /// GroupStatus::lease_until, unless this component resigns, leaves or reports that it is not ready. So LeaseChanged
    /// warns of a hand-over, and Group::resign() lets it go on.
    bool keeps_lease = false;
    /// For a durable group whose size changes while members are started. A member that finds the group full waits
    /// for a place, and is not refused. It takes the group's size and timing; its own apply only if it founds the group.
    bool waits_for_place = false;
    /// Lets the component choose the time of a transfer to a member of higher priority. A lease that this member
    /// already holds is renewed until the component calls Group::resign(), and GroupStatus::successor names the
    /// waiting member. No new lease begins while there is a successor. Requires keeps_lease.
    bool waits_for_resign = false;
    /// Drops a former leader's message that arrives after this member knows of another leader in a later term, or that
    /// would be dispatched after a message of that successor. It covers send(), send_to_member(), publish() and ask(),
    /// but neither answers nor ordered messages. MessagesLost reports the dropped messages. It acts on the receiver.
    bool drop_stale_leader_messages = true;
    /// Carries the registry and the state machines of a volatile group into its next incarnation even if a majority of
    /// the voters has crashed. Recent writes may be missing, which GroupReset::carries_state and a warning report.
    /// An observer offers its copy too. If false, this member neither fetches an observer's copy nor, as the leader,
    /// adopts a late survivor's. It has no effect in a durable group.
    bool keep_state_on_reset = true;
    /// This member's endpoints on up to three further networks. Peers use all networks at once, so the failure of one
    /// interrupts nothing. `advertise` remains the member's identity. Requires a wildcard address in `listen`.
    std::vector<std::string> also_advertise = {};
    /// The differentiated services code point (0 to 63) of the TCP segments and datagrams that this member sends to peers.
    std::uint8_t dscp = 0;
    /// This member joins an existing group, but never takes part in founding one. Set it on spares and replacements.
    /// It has no effect in a leaderless group.
    bool join_only = false;
    /// If the data directory is damaged, outdated or cloned, this member waits until the others have a leader that
    /// holds all acknowledged writes. It then sets the files aside, and rejoins under a new id. Has no effect without
    /// `data_dir`, or on a voter in a group of one or two.
    bool auto_repair = false;
    /// Bounds the data and topics of the events that wait for dispatch(), up to 64 GiB. Unreplicated messages may take
    /// three quarters of it. One such message and one other event always fit. 0: only mailbox_events applies.
    std::size_t mailbox_bytes = 256 << 20;
    /// Without keys, this member refuses an Inspector's reads and changes of the registry. With keys, this has no effect.
    /// While Coordinator::serve_registry() admits clients without a login or a certificate, the member's own host is exempt.
    bool registry_needs_key = false;
    /// For the third machine beside two controllers. This member has a seat and the data, but never holds the lease,
    /// and takes no part in polls and timed actions. Requires Role::member, and takes one of its 16 properties.
    bool tie_breaker = false;
    /// Keeps apart applications that use the same group name on one network: members with two different nonempty
    /// values ignore each other. A member without a value joins the first application that it meets, and then ignores
    /// the others. Up to 64 printable characters.
    std::string application = {};
    /// Bounds leave_group(), stop_group() and the Coordinator's destructor. They take longer than about 2 s only while the
    /// quorum needs this member, and a successor is making progress. Duration::max() sets no limit.
    Duration leave_timeout = std::chrono::seconds(5);
};
std::optional<Error> find_problem(const MemberOptions& options);

}  // namespace quorate
