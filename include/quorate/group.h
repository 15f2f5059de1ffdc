// Group: a component's handle on one group. Made by Coordinator::join_group().
//
//   feeder.on_vote_request([&](const quorate::VoteRequest& request) {
//       feeder.send_vote(request.poll, safe_to(request.topic));
//   });
//   feeder.request_vote("open breaker 7", {.timeout = 500ms}, {}, [&](const quorate::VoteResult& result) {
//       if (result.yes()) open_breaker();
//   });
//   if (const auto token = feeder.fencing_token()) set_reference(*token);
//
// Threads, for everything below: requests and queries may be called from any thread; handlers,
// pulling and await() belong to the component's thread, the one that calls dispatch(). Everything
// may be called from handlers. Only await() waits for the group. docs/concepts/real_time.md lists which
// functions take a lock or allocate.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "quorate/bytes.h"
#include "quorate/elections.h"
#include "quorate/events.h"
#include "quorate/id.h"
#include "quorate/metrics.h"
#include "quorate/result.h"
#include "quorate/spec.h"

namespace [[gnu::visibility("default")]] quorate {

/// A request on its way, or why it was not taken. You may ignore it, for example for one reading of
/// many. Check it where the request must not be lost.
///
///   quorate::Request asked = feeder.send_ordered("set point 0.8");
///   if (!asked) log(asked.error().message);
///   else waiting_for = *asked;
class Request {
public:
    Request(RequestId id) : id_(id) {}
    Request(Error error) : error_(std::make_shared<const Error>(std::move(error))) {}
    /// Shares an existing error, so that a refusal allocates nothing.
    explicit Request(std::shared_ptr<const Error> error) : error_(std::move(error)) {}
    // A move copies, so that a moved-from refusal does not read as accepted.
    Request(const Request&) = default;
    Request& operator=(const Request&) = default;

    bool ok() const { return !error_; }
    explicit operator bool() const { return ok(); }
    /// The number that comes back in RequestDone.
    RequestId operator*() const {
        if (error_) detail::bad_result_access(error_.get());
        return id_;
    }
    const Error& error() const {
        if (!error_) detail::bad_result_access(nullptr);
        return *error_;
    }
    operator Result<RequestId>() const { return error_ ? Result<RequestId>(*error_) : id_; }

private:
    RequestId id_ = 0;
    std::shared_ptr<const Error> error_;
};

/// Called once with the outcome of a request, in dispatch() or next_event().
using Completion = std::function<void(const RequestDone&)>;
/// Called once with the result of the vote that a request asked for, in dispatch() or next_event().
using VoteCallback = std::function<void(const VoteResult&)>;

struct VoteOptions {
    Voting kind = Voting::majority;
    Duration timeout = std::chrono::seconds(1);  ///< 1 ms to 24 h; a vote that is still open then has failed, also across restarts
    /// With 0, the whole group counts: each planned member that is absent counts as a voter that does not say yes
    /// (VoteResult::absent). From 1, only the members that are present when the poll opens count, and the poll also
    /// needs at least this many yes votes. That suits a fleet whose members come and go.
    std::uint32_t min_yes = 0;
    /// If not empty, the names of the only members that vote: at most 2,048, each once. A name that no present member
    /// has, or that two share, is absent and counts as not yes, even with `min_yes`. The other members are not asked,
    /// but get the result and arm an agreed action. The request fails with `refused` while a member of 0.5.0 is
    /// present, and afterwards the group cannot return to that release.
    std::vector<std::string> voters = {};
};

struct ActionOptions {
    Voting kind = Voting::majority;
    Duration timeout = std::chrono::seconds(1);  ///< of the vote; ends before the moment
    /// How far from the agreed moment a member may act. A member whose clock error may exceed this votes no.
    /// A member that wakes up or dispatches too late to stay within it gets ActionMissed. Above 0, up to 1 h.
    Duration tolerance = std::chrono::milliseconds(100);
    /// The action must be decided this long before the moment, and can be called off until then. 0:
    /// a heartbeat.
    Duration margin{};
    std::uint32_t min_yes = 0;  ///< as in VoteOptions
    std::vector<std::string> voters = {};  ///< as in VoteOptions
};

class Registry;

class Group {
public:
    Group(const Group&) = delete;
    Group& operator=(const Group&) = delete;
    ~Group();

    // ---- the leader and the members: queries that read what the worker published last ----

    /// Whether this member leads, and no other member can believe that it leads itself. Checks a
    /// lease against the clock at each call. Lock-free. A new leader commits at once, but gets the
    /// lease only when the former leader's must have ended: at most election_min later. True holds
    /// for this moment, not for the next: where a late act does harm, pass fencing_token() along.
    /// The lease comes with the data: the result is false until dispatch() has brought the component's replicas and
    /// mirrors, and the registry if the component has read it, up to all that former leaders wrote.
    /// After a true result, silence alone does not cost the lease, unless MemberOptions::component_timeout is stated.
    bool am_leader() const;
    /// The leader that this member knows; none if it knows none. Only am_leader() permits this member to act.
    MemberId leader() const;
    /// The agreed roster, this member included once it is in; in the order of their joining.
    std::vector<MemberInfo> members() const;
    /// Returns the token of this member's lease while am_leader() is true, and nothing otherwise.
    /// Lock-free. Send it with each command, so that the receiver can reject a former leader.
    std::optional<FencingToken> fencing_token() const;

    // ---- requests ----
    // Each returns at once. An accepted request is answered exactly once, within 5 s (ask(): within its
    // own timeout), by a RequestDone event. Its completion, if it has one, runs just before the event's
    // handler. A request is outstanding until its outcome was dispatched. At most
    // MemberOptions::mailbox_commands may be outstanding.
    //
    // Errors at once: would_block (that many are outstanding: dispatch, then try again), too_large,
    // bad_argument, left. Errors by RequestDone: no_leader, no_quorum, unknown_outcome, lost, left,
    // and those named at each request. Each receiver gets a member's messages of one kind (to the
    // group, ordered, direct) in the order in which they were sent. A receiver drops a former leader's
    // late messages (MemberOptions::drop_stale_leader_messages).
    //
    // A ByteArgument (bytes.h) is text, a range of bytes or a Payload. A control loop passes a view or
    // reuses a Payload, because building a std::string allocates.

    /// To every member, this one included. Done: handed to the link of every other member in the
    /// roster.
    Request send(ByteArgument data, Completion done = {});

    /// To every member through the log, in one order for all. Done: committed, at
    /// RequestDone::index.
    Request send_ordered(ByteArgument data, Completion done = {});

    /// As send_ordered(), for messages that only a leader may send. A member that doesn't lead is
    /// refused, where send_ordered() would forward the message to the leader. Done: committed, in
    /// the term in which this member led.
    /// Further error: not_leader.
    Request send_ordered_as_leader(ByteArgument data, Completion done = {});

    /// Repeats a send_ordered() that ended as unknown_outcome. The message is applied once, whether
    /// or not the first attempt succeeded. Done: committed, at RequestDone::index, which may be that
    /// of the first attempt. The last 1,024 such requests are kept, up to 16 MiB together, for 30 s
    /// and as long as their incarnation lasts. A send_ordered_as_leader() is repeated only in its own term.
    /// Further errors: too_late (the request is no longer kept), not_leader (its term has ended, and it was not applied).
    ///
    ///   if (done.error && done.error->code == ErrorCode::unknown_outcome) feeder.retry(done.request);
    Request retry(RequestId request, Completion done = {});

    /// To the leader, which may be this member. Done: handed to its link.
    Request send_to_leader(ByteArgument data, Completion done = {});

    /// To one member. Done: handed to its link. Further error: unknown_member, also for a null id.
    Request send_to_member(MemberId to, ByteArgument data, Completion done = {});

    /// Like send_to_member(), to the sender of the MessageToLeader or MessageToMember that was dispatched last.
    /// Further error: unknown_member, if there was none or its sender has left.
    Request reply(ByteArgument data, Completion done = {});

    /// Asks one member. Done: its answer is in RequestDone::data. Further errors: timeout (no answer
    /// in time), unknown_member (also if it leaves meanwhile).
    ///
    ///   if (auto answer = plant.await(plant.ask(relay, "voltage?"))) show(answer->data.view());
    Request ask(MemberId member, ByteArgument question, Duration timeout = std::chrono::seconds(1),
                Completion done = {});

    /// Answers a Question, once. The last 1,024 questions can be answered. Done: handed to the
    /// asker's link. Further error: too_late (nobody waits for the answer).
    ///
    ///   plant.on_question([&](const quorate::Question& asked) {
    ///       plant.answer(asked.question, std::to_string(meter.voltage()));
    ///   });
    Request answer(QuestionId question, ByteArgument data, Completion done = {});

    /// To every member that has subscribed to the beginning of `topic` (up to 1 KiB, without zero bytes). Done: as send().
    Request publish(std::string_view topic, ByteArgument data, Completion done = {});
    /// Subscribes to the News whose topic begins with `topic`; an empty one matches all. Completes once the publishers
    /// have confirmed, or after about 2 s if one is unreachable, and needs no quorum. What is published after that is
    /// sent to this member.
    /// The subscription also applies after this Group is left and joined again.
    Request subscribe(std::string_view topic, Completion done = {});
    Request unsubscribe(std::string_view topic, Completion done = {});  ///< takes a subscribe() back

    /// Shows a small value beside this member's name, as long as it is a member (in every incarnation). An empty value
    /// removes it. At most 16, names up to 64 bytes, values up to 1 KiB. All members, this one included, get MemberChanged
    /// when they know the new value. In a coordinated group it is agreed on.
    /// The property is set again when this Group is left and joined again.
    Request set_property(std::string name, std::string value, Completion done = {});

    /// Asks all members that have a vote, this one included, about `topic` (up to 64 KiB). Done:
    /// the poll is open, and its id in RequestDone::poll. The outcome comes as VoteResult.
    ///
    /// If the request is accepted, `on_result` is called exactly once, after `done` and just before
    /// the handler of the same VoteResult. That event is never dropped. If the request fails or this
    /// member leaves first, the outcome is `lost` and VoteResult::error has the reason. Further error at
    /// once: would_block, if outstanding requests and waiting callbacks total MemberOptions::mailbox_commands.
    Request request_vote(ByteArgument topic, VoteOptions options = {}, Completion done = {},
                         VoteCallback on_result = {});

    /// This member's vote. Done: counted, or on its way. Voting the same again changes nothing. You
    /// may vote before this member knows the poll: the vote then waits for the poll, up to
    /// election_max, and always less than 5 s.
    /// Further errors: already_voted, unknown_poll, too_late, clock_unsynchronised (an action: the
    /// library has voted no).
    Request send_vote(PollId poll, bool yes, Completion done = {});

    /// Asks all members that have a vote whether to act together at the moment `at` (rule 9). Done:
    /// the poll is open, and its id in RequestDone::poll. The outcome comes as VoteResult. It is yes
    /// if the members voted yes, and the log held that decision at least `margin` before the moment.
    /// Then every member that was present gets ActionDue at the moment, or ActionMissed if it can't
    /// act in time. A member that was absent during the vote gets ActionMissed when it joins.
    ///
    ///   feeder.request_action("close breaker 7", feeder.action_time() + 500ms,
    ///                         {.timeout = 300ms, .tolerance = 2ms});
    ///
    /// It is not all or nothing: a member that is cut off after the decision can't be told that the
    /// action was called off, and can't tell the others that it did not act. Errors at once:
    /// bad_argument (also if the vote's timeout would end at `at` or later); by RequestDone:
    /// clock_unsynchronised (this member's own clock, or the group clock has jumped since the last call
    /// of action_time()), too_late, would_block.
    ///
    /// `on_result` receives the result of the action's vote, as in request_vote(). The action may
    /// still take place after the errors unknown_outcome and left.
    Request request_action(ByteArgument topic, Duration at, ActionOptions options = {},
                           Completion done = {}, VoteCallback on_result = {});

    /// Requests an action that is due `delay` after this call, and is otherwise like request_action().
    /// `delay` must exceed the vote's timeout. VoteRequest::at has the scheduled time.
    /// It needs no time service: if the wall clocks are unfit, the action runs on the group clock, and its
    /// events show times on the requester's clock.
    ///
    ///   feeder.request_action_in("close breaker 7", 500ms, {.timeout = 300ms});
    Request request_action_in(ByteArgument topic, Duration delay, ActionOptions options = {},
                              Completion done = {}, VoteCallback on_result = {});

    /// Calls an action off, through the log. Any member may do so, until the action's margin before
    /// its moment. Done: it is off. Members that had it armed get ActionCancelled; if the vote was
    /// still open, it ends with the result no. Further errors: unknown_poll, too_late.
    Request cancel_action(PollId poll, Completion done = {});

    /// Sets the function that acts at the moment itself. The group's action thread calls it; that
    /// thread sleeps until shortly before the moment, and spins for the rest. The event ActionDue
    /// follows in dispatch(). This is the only function of the component that runs on another
    /// thread. It should act and return. It must not block, and may call nothing of this group but
    /// send_…() and queries. It must not throw: nothing catches the exception, and it ends the
    /// process. Set it before the action is agreed on.
    ///
    ///   feeder.set_actuator([&](const quorate::ActionDue&) { breaker.open(); });
    void set_actuator(std::function<void(const ActionDue&)> actuator);

    /// Leader only: hands leadership on to that voter. Done: it leads. Further errors: not_leader,
    /// unknown_member (also if that member could not hold the lease).
    Request transfer_leadership(MemberId to, Completion done = {});

    /// The component has stopped acting, and another one should go on. This member gives its lease up,
    /// hands leadership on to the best voter, and takes no lease for `pause` (0 to 24 h). It may be called
    /// at any member; a later call replaces the pause. Done: the lease is given up. Don't act in between.
    ///
    ///   if (!output.works()) plant.resign(10s);
    Request resign(Duration pause, Completion done = {});

    /// Changes MemberOptions::priority, until this member leaves.
    Request set_priority(std::uint8_t priority, Completion done = {});

    /// Reports whether the component can drive its output, and if not, why (the first 150 bytes of `reason` are kept).
    /// While it is not ready, this member holds no lease, and another one takes over. Done: the readiness is in effect.
    /// Call it right after join_group(), and whenever the readiness changes. Outside a group it fails with `left`, but
    /// the next join starts with that readiness. Like resign(), it ends a lease that MemberOptions::keeps_lease keeps.
    /// From the first call on, the component is a program for `quorate status`, `switchover`, `maintenance`, the page and
    /// the metrics, and its priority counts as one higher. In a new volatile group, its first lease waits up to 2 s plus
    /// election_max for the operator's orders. It takes one of the member's 16 properties. The member stores its
    /// maintenance order in its data directory or $STATE_DIRECTORY.
    /// Further errors: bad_argument on an observer, a witness or a tie-breaker; too_large if no property is free.
    ///
    ///   if (device.is_connected() != was_connected) plant.set_ready(device.is_connected(), "no device");
    Request set_ready(bool ready, std::string reason = {}, Completion done = {});

    /// In a pair (GroupSpec::pair): states that the other member's machine is off, as a key switch or a fence device
    /// ensures. This member waits until the other's lease has ended, and then continues alone with every acknowledged
    /// write, under a higher epoch. Done: it is the only voter, and leads. The other member rejoins by itself.
    ///
    /// If the statement is false, both members can hold a lease. One of them then stops when they meet.
    /// Further errors: bad_argument (the group is no pair, or this member is an observer); refused, if the other member
    /// is still heard, or if this member may lack acknowledged writes. The latter holds from its start until it has
    /// been a voter together with the other, and again once it has begun to give up its vote.
    Request continue_alone(Completion done = {});

    /// Changes how many members the group is deployed with (GroupSpec::size), through the log.
    /// Done: the group has that size, status().size shows it, and members with the new size may
    /// join.
    ///
    /// To grow a group: write the new size into every component's configuration, call resize(), then
    /// start the new members. If they are half of the new size or more, start them with
    /// MemberOptions::join_only, so that they cannot found a group of their own. The new size takes effect
    /// once every member in the roster has acknowledged it. Shortly before, commits begin to need a quorum
    /// of the new size, so fewer members may fail until the new ones have joined. With the default
    /// max_voters, one step can therefore go from 2 to 3, from 3 to at most 5, or from 4 or more to any size.
    /// Growing waits until enough voters are alive. After unknown_outcome (5 s) it may still be pending:
    /// call resize() again to keep waiting. A group of one grows only if it is durable, and only to 2. It
    /// waits for its second member, so start that member without awaiting the outcome.
    ///
    /// To shrink it: let the surplus members leave, and stop them; call resize(); then change the
    /// configurations. The members that stay must still be able to decide by the old size, so a
    /// group shrinks to a majority at a time (7 to 4, 5 to 3, 3 to 2). If the group is lost in the
    /// middle, a member may be left with the old size. It is then refused with a sentence, and
    /// comes back when it is started again.
    ///
    /// To call off a growth that still waits, ask for the present size.
    /// Further errors: bad_argument if more members than that are in, or the group can't grow that
    /// far at once; would_block while it grows to another size; too_late if it was called off.
    ///
    ///   if (auto done = feeder.await(feeder.resize(5)); !done) log(done.error().message);
    Request resize(std::uint32_t size, Completion done = {});

    /// Changes the group's timing while it lives. Each member goes by it from when it applies the
    /// entry; status() and spec() show it. Done: it is agreed on, and no lease of the former timing
    /// runs any more. So a shorter election_min is answered after the former one has passed;
    /// unknown_outcome after 5 s may mean that it still waits: ask again to go on waiting.
    ///
    /// A member that starts with another timing takes that of a group that was retimed. But one that
    /// meets nobody who knows it goes by its own. So keep the longer election_min in the
    /// configurations: write a slower timing there first, and call retime() at once; write a faster one
    /// there when retime() is done. A timing too fast for network or disks leaves nobody to take it back.
    ///
    /// Further errors: bad_argument if the times are not in their order, election_min is below 10 ms, or
    /// election_max above GroupSpec::refound_after; refused if election_min falls below the leader's round
    /// trip to a quorum; too_late if another timing was requested meanwhile.
    ///
    ///   if (auto done = feeder.await(feeder.retime(Timing::wan())); !done) log(done.error().message);
    Request retime(const Timing& timing, Completion done = {});

    /// Brings this member up to date. Done: it has applied all that the group had decided when this was
    /// called, up to RequestDone::index. Later queries (members(), status()) show at least that, and
    /// so does the state of each Replicated that is current.
    /// Nothing is written to the log: a quorum confirms who leads, once for all requests that wait.
    /// Errors: no_quorum, no_leader.
    ///
    ///   if (feeder.await(feeder.sync())) show(feeder.members());
    Request sync(Completion done = {});

    /// Waits for a request's outcome and takes it out of the queue: neither its completion nor a
    /// handler is called. Other events, including the result of a vote, wait for the next dispatch().
    /// Replicated state machines do apply their commands meanwhile, and their handlers may run.
    /// This member neither votes nor answers meanwhile, so do not wait for a Replicated::propose() or an ask() to itself.
    /// Use it at start-up and in tools; a control loop should use handlers. If the request was not
    /// taken, returns its error, so that you can pass a request directly:
    ///
    ///   auto done = feeder.await(feeder.send_ordered("set point 0.8"));
    ///
    /// Errors: the request's own; unknown_outcome when `timeout` has passed (the outcome comes
    /// later, as an event); bad_argument when the outcome was dispatched already.
    Result<RequestDone> await(const Request& request, Duration timeout = std::chrono::seconds(6));

    /// The named data that the group agrees on (registry.h). Constant.
    Registry& registry();

    // ---- further queries ----

    /// How many members the roster holds. (How many the group is deployed with: spec().size.)
    std::size_t size() const;
    /// Whether this member hears a majority, and is not cut off from its leader.
    bool has_quorum() const;
    /// This member's id. A new one after GroupReset, or when joined again after leaving.
    MemberId id() const;
    /// TYPE.INSTANCE. Constant.
    const std::string& name() const;
    /// The spec that this member came with, but with the size and the timing that are agreed on now.
    GroupSpec spec() const;
    /// The present time on the clock that MemberOptions::clock selects, since that clock's epoch. The group's own clock is
    /// 0 until a leader is heard, and does not go back while a running member knows it
    /// (docs/concepts/real_time.md).
    Duration action_time() const;
    /// Returns the bound on that clock's error, or nullopt if it is unknown. If the time service reports no bound, this
    /// is the measured distance from the majority's clocks.
    std::optional<Duration> action_time_error() const;
    /// All of the above at one moment, and more.
    GroupStatus status() const;

    /// The worker's counters and measurements, at most a heartbeat (or 100 ms) old. Copies a few
    /// kilobytes.
    GroupMetrics metrics() const;
    /// The last elections that this member saw, oldest first; at most kept_elections. They stay when
    /// the incarnation is given up.
    std::vector<ElectionRecord> elections() const;

    // ---- events, by handlers: run in Coordinator::dispatch() ----
    // Setting a handler replaces the one before; an empty one removes it. Events without a handler
    // are dropped in dispatch().
    template <class E>
    using Handler = std::function<void(const E&)>;

    void on_started(Handler<Started> handler);
    void on_joined(Handler<Joined> handler);
    void on_member_joined(Handler<MemberJoined> handler);
    void on_member_left(Handler<MemberLeft> handler);
    void on_leader_elected(Handler<LeaderElected> handler);
    void on_leader_lost(Handler<LeaderLost> handler);
    void on_lease(Handler<LeaseChanged> handler);
    void on_quorum_lost(Handler<QuorumLost> handler);
    void on_quorum_regained(Handler<QuorumRegained> handler);
    void on_evicted(Handler<Evicted> handler);
    void on_group_reset(Handler<GroupReset> handler);
    void on_state_restored(Handler<StateRestored> handler);
    void on_split(Handler<Split> handler);
    void on_events_lost(Handler<EventsLost> handler);
    void on_seats(Handler<Seats> handler);
    void on_messages_lost(Handler<MessagesLost> handler);
    void on_message(Handler<Message> handler);
    void on_message_to_leader(Handler<MessageToLeader> handler);
    void on_message_to_member(Handler<MessageToMember> handler);
    void on_question(Handler<Question> handler);
    void on_news(Handler<News> handler);
    void on_replay(Handler<Replay> handler);
    void on_member_changed(Handler<MemberChanged> handler);
    /// An observer that dispatches without this handler abstains, unless VoteOptions::voters names it. It is then no
    /// part of the electorate, but gets the result and arms an agreed action.
    void on_vote_request(Handler<VoteRequest> handler);
    void on_vote_result(Handler<VoteResult> handler);
    void on_action_due(Handler<ActionDue> handler);
    void on_action_missed(Handler<ActionMissed> handler);
    void on_action_cancelled(Handler<ActionCancelled> handler);
    void on_request_done(Handler<RequestDone> handler);
    void on_refused(Handler<Refused> handler);
    void on_security_notice(Handler<SecurityNotice> handler);
    void on_disk_changed(Handler<DiskChanged> handler);
    /// The last event. Requests that were still outstanding have been told `left` before it.
    void on_left(Handler<Left> handler);

    // ---- events, by pulling ----

    /// From now on this group's events wait for next_event(), and dispatch() leaves them alone.
    /// Call it right after join_group(), before the first dispatch().
    void pull_events();
    /// The next event that waits, or nothing. It first runs the completion of a RequestDone, or the
    /// result callback of a VoteResult.
    std::optional<Event> next_event();

    /// Like Coordinator::descriptor(), for this group only. Constant, so it stays open after Left.
    int descriptor() const;

private:
    friend class Coordinator;
    friend class Mirror;
    friend class Replicated;
    friend struct GroupLookups;
    friend struct PythonGroup;
    class Impl;
    explicit Group(std::unique_ptr<Impl> impl);
    Impl& impl() const;
    int duplicate_descriptor() const;
    std::unique_ptr<Impl> impl_;
};

}  // namespace quorate
