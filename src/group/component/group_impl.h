// The room `component` has what runs on the component's thread, or on any that calls. Nothing here
// knows the protocol.
//
// What is behind a Group handle. The handle outlives its workers: a group that was left and joined
// again has a new GroupThread, and keeps its handlers and its numbering of requests.
//
// Two kinds of state: what any thread may use, guarded by mutex_ (or atomic, in published_); and
// what belongs to the component's thread: pending events, handlers, descriptors.
#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <variant>
#include <vector>

#include "base/hidden.h"
#include "group/component/lease_event_filter.h"
#include "group/component/outstanding_requests.h"
#include "group/component/recent_boottime.h"
#include "group/component/registry_impl.h"
#include "group/component/server_interface.h"
#include "group/core/options.h"
#include "group/lock_free/multi_reader_value.h"
#include "group/machines/replicas.h"
#include "group/thread/action_time.h"
#include "group/thread/background_thread.h"
#include "group/thread/event_queue.h"
#include "group/thread/platform.h"
#include "group/thread/published.h"
#include "group/thread/wake_up.h"
#include "io/fork_watch.h"
#include "io/mutex.h"
#include "quorate/events.h"
#include "quorate/group.h"

namespace quorate {

class RosterIndex;

namespace group {

/// A component's handlers, one for each kind of event. Component's thread.
class EventHandlers {
public:
    template <class E>
    void set(std::function<void(const E&)> handler) {
        slot<E>() = std::make_shared<const std::function<void(const E&)>>(std::move(handler));
    }

    template <class E>
    bool has() const {
        const Slot<E>& handler = std::get<Slot<E>>(slots_);
        return handler && *handler;
    }

    /// Runs the handler of this kind of event, if there is one.
    template <class E>
    void run(const E& event) const {
        // A copy of the pointer: the handler may replace itself while it runs.
        const auto handler = std::get<Slot<E>>(slots_);
        if (handler && *handler) (*handler)(event);
    }
    void run(const Event& event) const {
        std::visit([this](const auto& each) { run(each); }, event);
    }

private:
    template <class E>
    using Slot = std::shared_ptr<const std::function<void(const E&)>>;

public:
    /// Runs handlers like run(). For the events of runs, it keeps the copy of the pointer until the
    /// handler is replaced, because each copy costs two atomic operations.
    class Runner {
    public:
        explicit Runner(const EventHandlers& handlers) : handlers_(handlers) {}
        void run(const Event& event) { handlers_.run(event); }
        template <class E>
        void run(const E& event) {
            auto& handler = std::get<Slot<E>>(copies_);
            const auto& current = std::get<Slot<E>>(handlers_.slots_);
            if (handler != current) handler = current;
            if (handler && *handler) (*handler)(event);
        }

    private:
        const EventHandlers& handlers_;
        std::tuple<Slot<Message>, Slot<RequestDone>> copies_;
    };

private:
    template <class Variant>
    struct SlotsOf;
    template <class... E>
    struct SlotsOf<std::variant<E...>> {
        using type = std::tuple<Slot<E>...>;
    };
    template <class E>
    Slot<E>& slot() {
        return std::get<Slot<E>>(slots_);
    }

    SlotsOf<Event>::type slots_;
};

}  // namespace group

class QUORATE_HIDDEN Group::Impl {
public:
    /// `outside`: what requests are told while the group is not joined.
    /// `platform` must outlive the group.
    Impl(std::string name, group::Platform& platform, Error outside = has_left())
        : name_(std::move(name)),
          platform_(platform),
          outside_(std::make_shared<const Error>(std::move(outside))) {
        published_.set_registry_state(io::RegistryState::withheld);
    }
    /// Waits for the worker, which must have been told to leave.
    ~Impl();

    /// Whether this process was forked from the one whose group it is: then nothing below may be
    /// called.
    bool in_child() const { return fork_.in_child(); }
    /// Returns whether the group's worker is out of reach for good: in a forked child, or after
    /// crash(). No handler may run then.
    bool is_defunct() const { return crashed_ || in_child(); }
    /// Returns the error for calls on a defunct group.
    Error defunct_error() const { return in_child() ? forked() : *outside_; }
    static Error has_left();
    static Error forked();

    /// Simulates the end of the process: the group loses its lease and its session, delivers no
    /// more events, and refuses requests with `error`. A handler may call it.
    void crash(std::shared_ptr<const Error> error);
    /// Frees the worker, the outstanding requests and the replicated data after crash().
    void free_state();
    /// Returns whether await() or next_event() is on the stack. They run the component's callbacks.
    bool is_in_call() const { return calls_ > 0; }

    /// Starts a worker. Any thread may call it while stage() is `outside`, but only one at a time.
    Result<> join(group::LoopOptions options);

    // ---- for the Coordinator; component's thread ----
    enum class Stage { outside, inside, leaving };
    Stage stage() const;
    /// `stays_member`: as stop_group() has it.
    Request leave(bool stays_member);
    /// Runs the handlers of at most `budget` events that wait now, and subtracts them from it.
    /// Returns how many events and registry callbacks were handled.
    std::size_t dispatch(std::size_t& budget);
    /// The component lives now; `waits`: and until the next call, as it waits for events.
    void show_life(bool waits);
    /// Records a sign of life that does not satisfy a stated component_timeout. Any thread.
    void count_call() const { published_.count_call(); }
    group::ServingBackend serving_backend();
    /// Returns an error if this member's role or kind of group rules out `what`, such as a
    /// registry.
    std::optional<Error> find_why_never(const std::string& what = "registry") const;
    /// Whether next_event() has something for a component that pulls.
    bool pulled_events_wait();
    /// Returns whether dispatch() may run a callback, or change what Registry::find() returns.
    bool needs_dispatch() {
        return !pulled_ && (events_wait_.is_raised() || published_.registry().has_newer());
    }

    // ---- requests; any thread ----
    /// Returns an error if the group is not joined, too many requests are outstanding, or the
    /// message is too long. A `topic` that is not empty is copied to the command.
    template <class Command>
    Request issue(Command command, Completion done, std::string_view topic = {},
                  VoteCallback on_result = {});
    Request retry(RequestId request, Completion done);
    Request change_registry(std::vector<registry::Part> parts, std::vector<std::string> identities,
                            Completion done);
    MemberId last_direct_from() const;
    Result<RequestDone> await(const Request& request, Duration timeout);

    // ---- for Replicated and Mirror ----
    /// A reference to the group that may outlive it.
    class Link {
    public:
        explicit Link(Impl* group) : group_(group) {}
        /// Returns null if the group is destroyed or defunct. Counts as a call of the component.
        Impl* get() const {
            if (group_ == nullptr || group_->is_defunct()) return nullptr;
            group_->count_call();
            return group_;
        }
        void count_call() const { (void)get(); }
        /// Returns the reason why get() returns null.
        Error error() const;

    private:
        friend class Impl;
        Impl* group_;
    };
    std::shared_ptr<const Link> link() const { return link_; }
    Request set_ready(bool ready, std::string reason, Completion done);
    // Any thread may call these four. `command.data` is a consensus::AddressedCommand.
    Request submit(io::SendOrdered&& command, Completion&& done);
    Request start_poll(std::string machine, std::string_view topic, VoteOptions options,
                       Completion done, VoteCallback on_result = {});
    Request sync_replica(std::shared_ptr<const group::MachineReplica> replica, Completion done);
    void wake_worker();
    // These three belong to the component's thread.
    group::Replicas& replicas() { return replicas_; }
    /// Returns null if a mirror with that name is open.
    std::shared_ptr<io::MirrorChannel> open_mirror(const std::string& name, std::size_t capacity,
                                                   bool required_for_lease);
    void close_mirror(const std::shared_ptr<io::MirrorChannel>& channel);

    // ---- queries; any thread ----
    /// These three are lock-free. A forked child may call them, and finds no membership.
    group::StatusSummary summary() const;
    std::optional<FencingToken> fencing_token() const;
    group::ActionTime action_clock() const;
    std::shared_ptr<const GroupStatus> published() const { return published_.status(); }
    GroupStatus status() const;
    std::optional<std::chrono::steady_clock::time_point> lease_until() const;
    std::shared_ptr<const RosterIndex> roster_index() const;
    GroupMetrics metrics() const { return published_.metrics(); }
    std::vector<ElectionRecord> elections() const { return *published_.elections(); }
    GroupSpec spec() const;
    group::RegistryBackend::MemberFacts member_facts() const;
    MemberOptions options() const;  ///< of the latest join
    /// From the spec that it was joined with; size and timing may also be those agreed on since.
    std::optional<std::string> find_difference_in(GroupSpec spec) const;
    const std::string& name() const { return name_; }
    HostClock host_clock() const { return platform_.host_clock(); }

    // ---- events; component's thread ----
    group::EventHandlers& handlers() { return handlers_; }
    group::Actuator& actuator() { return actuator_; }
    Registry& registry() { return registry_.handle(); }
    void pull_events() {
        pulled_ = true;
        take_votes();
    }
    /// Stops an observer from abstaining, until its next dispatch() without a vote handler.
    void take_votes() { published_.set_ignores_votes(false); }
    std::optional<Event> next_event();
    /// -1: the machine had none to give; then it can't be joined.
    int descriptor() const {
        platform_.check_descriptor();
        return events_wait_.get();
    }
    int duplicate_descriptor() const {
        platform_.check_descriptor();
        return events_wait_.duplicate();
    }
    group::WakeFlag& events_wait() { return events_wait_; }

private:
    /// Like fencing_token(), but the lease does not count as seen (io::LeaseOffer).
    std::optional<FencingToken> peek_lease() const;
    /// Returns the end of the lease on steady_clock, given the published status and its lease.
    std::optional<std::chrono::steady_clock::time_point> lease_until(const GroupStatus& status,
                                                                     base::Nanos until) const;

    // group_requests.cpp, with mutex_ held
    /// Numbers a request, and copies `topic` and `data` into its entry.
    group::OutstandingRequests::Entry& accept(Completion&& done, std::string_view topic = {},
                                              std::string_view data = {});
    template <class Command>
    Request send_to_worker(Command&& command, const group::OutstandingRequests::Entry& entry);
    /// Returns null if a request can be accepted.
    std::shared_ptr<const Error> find_refusal(bool has_result_callback = false) const;

    // group_events.cpp
    Result<> start_worker(group::LoopOptions options);
    struct Taken {
        group::HeldEvent posted;
        Completion completion;               ///< of a RequestDone, if the request came with one
        VoteCallback on_result;              ///< of a VoteResult, likewise
        std::optional<Event> replaced = {};  ///< if set, it replaces `posted`
        const Event& event() const { return replaced ? *replaced : *posted; }
        void run_callback() const;
    };
    void collect(std::size_t enough = group::InprocMailbox::all_events);
    /// Takes up to `most` events, and calls `deliver(event, run_callback)` for each. Returns their
    /// number. `is_pulled` is true if the caller returns the event to the component.
    template <class Deliver>
    std::size_t deliver_events(std::size_t most, bool is_pulled, const Deliver& deliver);
    /// The same for the events of the run at the front.
    template <class Deliver>
    std::size_t deliver_run(std::size_t most, const Deliver& deliver);
    bool holds_back_front() const;
    /// Returns nothing if the component must not see the event that it has removed.
    std::optional<Taken> take_event(bool is_pulled);
    bool admits(const LeaseChanged& event, bool is_pulled);
    bool fail_outstanding();
    struct Answered {
        Completion completion;
        std::shared_ptr<const group::MachineReplica> synced;
    };
    std::optional<Answered> take_completion(RequestId request, PollId poll);
    VoteCallback take_vote_callback(RequestId request);
    void close();
    void mark_outside();
    void show_pending();
    /// Returns whether dispatch() or next_event() has something to do for the component.
    bool has_work();
    struct CountedCall {
        explicit CountedCall(Impl& impl) : calls(++impl.calls_) {}
        ~CountedCall() { --calls; }
        int& calls;
    };
    struct ShowAtEnd {  ///< also when a handler throws
        Impl& impl;
        ~ShowAtEnd() { impl.show_pending(); }
    };

    // group_steps.cpp
    struct Steps {
        RequestId request = 0;  ///< the id that the component knows
        group::Sequel sequel;
    };
    Request change_in_steps(std::vector<registry::Part> parts, group::Sequel sequel,
                            Completion done);
    /// Returns the id under which the worker will report the next outcome of `request`.
    RequestId current_step(RequestId request) const;
    /// Returns true if `done` has started a further step. Otherwise makes it its request's outcome.
    bool take_step(RequestDone& done);

    // group_await.cpp
    static Error left_before_done();
    std::string explain_self_wait(RequestId request, const RequestDone* failure);

    // group_replication.cpp
    group::ReplicaBackend replica_backend();
    /// Triggers a dispatch, unless the member has left. Any thread may call it.
    void wake_component();
    /// Runs the replicas on at most `share` of `budget`, and subtracts what they used.
    std::size_t run_replicas(std::size_t& budget, std::size_t share);
    /// Runs the replicas until they have nothing left to do.
    void run_replicas();
    /// Returns the outcome to deliver in place of `done`, or nullopt to deliver `done` itself.
    /// `synced` is the replica whose sync() made the request, or null.
    std::optional<RequestDone> replica_outcome(const RequestDone& done,
                                               const group::MachineReplica* synced);

    const io::ForkWatch fork_;
    const std::string name_;
    group::Platform& platform_;
    io::Clock& clock_ = platform_.clock();
    /// Only crash() changes these two, and a simulated host has only one thread.
    std::shared_ptr<const Error> outside_;
    bool crashed_ = false;
    group::Published published_{&platform_.calls()};
    struct ClockOptions {
        ActionClock clock = ActionClock::realtime;
        std::optional<Duration> error;
    };
    group::MultiReaderValue<ClockOptions> clock_options_;  ///< of options_; written by join()
    group::Actuator actuator_;
    group::WakeFlag events_wait_{platform_.descriptors()};  ///< in the mailbox, or pending

    const std::shared_ptr<group::RetainedSettings> retained_ =
        std::make_shared<group::RetainedSettings>();
    /// True from the end of join() until close(). The component's thread may then read options_,
    /// outstanding_ and thread_ without the lock.
    std::atomic<bool> running_{false};
    /// True if collect() may have discarded a wake-up from a worker that join() was starting.
    std::atomic<bool> missed_wake_up_{false};
    /// A copy of options_.mailbox_commands, which the replicas may read during join().
    std::atomic<std::size_t> max_outstanding_{MemberOptions{}.mailbox_commands};

    mutable io::Mutex mutex_;
    // guarded by mutex_:
    Stage stage_ = Stage::outside;
    GroupSpec spec_;
    MemberOptions options_;
    RequestId last_request_ = 0;
    RequestId leave_request_ = 0;
    /// The arguments of the last set_ready(), even if it was refused. The next join starts with
    /// them.
    std::optional<group::RetainedSettings::Readiness> readiness_;
    std::shared_ptr<const Error> queue_full_;  ///< built in advance: a refusal must not allocate
    std::unique_ptr<group::OutstandingRequests> outstanding_;  ///< null unless there is a thread_
    /// Set by join(), and reset by close(). It ends before what was sent, which it reads.
    std::unique_ptr<group::GroupRunner> thread_;
    MemberId last_direct_from_;
    mutable std::shared_ptr<const RosterIndex> roster_index_;  ///< the last one that was needed
    bool serves_clients_ = false;  ///< true if the worker must report to a ZooKeeper server

    // the component's thread's own:
    group::EventHandlers handlers_;
    group::RecentBoottime boottime_{clock_};
    group::EventQueue pending_{published_.returned_batches()};
    std::map<RequestId, Steps> steps_;  ///< by the id of the transaction in flight
    bool not_told_ = false;             ///< some came since the registry was followed
    base::Nanos told_at_ = base::long_ago;
    bool pulled_ = false;
    bool has_pulled_ = false;  ///< true after next_event(), even without pull_events()
    group::LeaseEventFilter lease_events_;
    int calls_ = 0;  ///< the number of CountedCalls
    const std::shared_ptr<Link> link_ = std::make_shared<Link>(this);
    group::BackgroundThread snapshot_thread_{[this] { wake_component(); }};
    group::Replicas replicas_{replica_backend()};
    bool favours_replicas_ = false;  ///< alternates, to share an odd dispatch budget
    std::vector<std::shared_ptr<io::MirrorChannel>> mirrors_;
    std::uint64_t mirrors_opened_ = 0;
    std::map<std::string, std::uint64_t> closed_mirror_sequences_;  ///< by name
    Registry::Impl registry_{
        {.published = published_,
         .ask =
             [this](std::vector<registry::Part> parts, Completion done) {
                 return change_registry(std::move(parts), registry_.identities(), std::move(done));
             },
         .retry = [this](RequestId of, Completion done) { return retry(of, std::move(done)); },
         .wake =
             [this] {
                 if (in_child()) return;  // it shares the descriptor with its parent
                 published_.set_news();
                 events_wait_.raise();
             },
         .never = [this] { return find_why_never(); },
         .is_defunct = [this] { return is_defunct(); },
         .complete_address =
             [this](const std::string& part) { return platform_.complete_address(part); },
         .process_id = [this] { return platform_.process_id(); },
         .clock = host_clock(),
         .wake_worker = [this] { wake_worker(); },
         .member = [this] { return member_facts(); },
         .ask_in_steps =
             [this](std::vector<registry::Part> parts, group::Sequel sequel, Completion done) {
                 return change_in_steps(std::move(parts), std::move(sequel), std::move(done));
             }}};
};

}  // namespace quorate
