// The mailbox between a component and its group's worker: an inproc socket for what the component
// asks for and for what it is told, and on either side one descriptor to sleep on.
//
// Requests go down as they are made; events come up in one batch per iteration of the worker's
// loop. In both directions one message announces a run: it points to the first item, and further
// items join the run until the receiver has taken them all. The socket thus holds only a few
// messages, and libzmq neither allocates nor frees for them.
//
// The component's side bounds the requests, which it counts until their outcome is dispatched, so
// an outcome is never dropped. Other events (see io::must_arrive) are bounded here, exactly: those
// that were posted and not yet taken.
//
// Both sides count what is on its way. So a socket is read only where something waits, and neither
// side wakes one that is awake.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <limits>
#include <memory>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "base/recycling.h"
#include "group/thread/event_queue.h"
#include "group/thread/inproc_socket.h"
#include "group/thread/published.h"
#include "group/thread/system_clock.h"
#include "group/thread/wake_up.h"
#include "io/due_actions.h"
#include "io/event_budget.h"
#include "io/inputs.h"
#include "io/mailbox.h"
#include "io/mutex.h"

namespace quorate::group {

class InprocMailbox : public io::Mailbox {
public:
    /// `published`, `events_wait` and `clock` must outlive the mailbox. `events_wait`: raised when
    /// events come; the component's side polls it, and may raise it itself.
    InprocMailbox(InprocEnds ends, std::size_t max_requests, const io::EventLimits& event_limits,
                  Published& published, WakeFlag& events_wait, io::Clock& clock = machine_clock(),
                  Descriptors descriptors = Descriptors::real);
    /// When both sides have ended: what nobody took is freed.
    ~InprocMailbox() override;
    /// False: the machine had no descriptor to give, and nothing else may be called.
    bool ready() const { return wake_.ready(); }

    // ---- the component's side ----
    /// Any thread that holds the lock that collect() is given. Wakes the worker if it sleeps for
    /// this. A `topic` that is not empty becomes the command's topic on the worker's thread. It,
    /// and a short payload without an owner, must stay valid until the request's outcome is posted.
    void push(io::Command&& command, std::string_view topic = {});
    void push(io::SendOrdered&& message, std::string_view topic = {});
    /// Whoever serves clients: what they ask for. As push().
    void push(std::unique_ptr<io::ClientRequests> requests);
    /// Makes the worker run an iteration without a request. As push().
    void wake_worker() { wake_for(0, true); }
    /// The component's thread: lowers the flag, and appends the batches that arrived to `into`,
    /// until it has `enough` events. News for clients goes to Published::clients(). Holds
    /// `senders_lock` while it reads the socket.
    void collect(EventQueue& into, io::Mutex& senders_lock, std::size_t enough = all_events);
    static constexpr std::size_t all_events = std::numeric_limits<std::size_t>::max();
    /// An event that was collected has been handled: its place is free again.
    void taken(const Event& event);
    void taken_from_run(const Message& message) { budget_.remove_ordered(message); }

    io::DueActions* due_actions() override { return &due_actions_; }

    // ---- the worker's side: one thread ----
    bool accept(Event& event) override;
    bool accept_run(io::MessageRun& run) override;
    bool has_room_for(const Event& event) const override { return budget_.has_room_for(event); }
    std::vector<std::string> spare_names() override {
        return published_.returned_batches().take_names();
    }
    base::Nanos component_silent_since() const override { return published_.silent_since(); }
    bool take_sign_of_life() override {
        const std::uint32_t calls = published_.calls();
        return std::exchange(calls_seen_, calls) != calls;
    }
    std::optional<bool> ignores_votes() const override { return published_.ignores_votes(); }
    void wake_component() override { wakes_component_ = true; }
    io::LeaseSignals& lease_signals() override { return published_.replication().lease_signals(); }
    void publish(const GroupStatus& status) override;
    void publish_lease(base::Nanos lease_until) override { published_.set_lease(lease_until); }
    void publish_commit(std::uint64_t commit_index) override {
        published_.set_commit(commit_index);
    }
    void publish_majority_time(const base::MajorityTime& time) override {
        published_.group_time().majority_time.store(time);
    }
    void publish_group_time(const base::GroupTime& time) override {
        published_.group_time().set(time);
    }
    void publish_registry(const registry::Tree& tree) override;
    void publish_registry_state(io::RegistryState state) override;
    void publish_session(std::uint64_t session, base::Nanos until, base::Nanos last_until) override;
    void publish_revoked_locks(std::uint64_t up_to) override;
    void tell_clients(io::ClientNews news, const registry::Tree& tree) override;
    void publish_machines(const io::MachineView& view) override {
        wakes_component_ |= published_.replication().publish_view(view);
    }
    std::span<const io::LocalReplica> replicas() override {
        return published_.replication().replicas();
    }
    std::span<const std::shared_ptr<io::MirrorChannel>> mirrors() override {
        return published_.replication().mirrors();
    }
    void publish_metrics(const GroupMetrics& metrics) override;
    std::vector<io::ComponentLogLine> take_log_lines() override {
        return published_.take_log_lines();
    }
    void publish_elections(const std::deque<ElectionRecord>& elections) override {
        published_.set_elections(elections);
    }
    void publish_lateness(const Lateness& lateness) override { published_.set_lateness(lateness); }
    /// Sends what was posted since the last flush as one batch, and frees the batches that the
    /// component has returned. Returns how many outcomes of log entries the batch has.
    std::size_t flush();
    /// What the worker sleeps on; others may wake it too.
    WakeFlag& wake() { return wake_; }
    /// To be called before it sleeps until `enough` requests wait, or a pressing one; false if they
    /// do.
    bool may_sleep(std::size_t enough = 1);
    /// It sleeps no more: nobody needs to wake it. Before it looks for anything.
    void woke_up();
    /// Moves up to `limit` requests to the end of `into`, fewer where they are long, without
    /// waiting for any. Consecutive ordered messages become runs.
    void take(io::Inputs& into, std::size_t limit);
    /// Whether one that waits is not for the log, and so gains nothing from waiting for others. One
    /// that comes in the moment of a take may not be told of here.
    bool presses() const { return presses_.load(std::memory_order_relaxed); }
    /// How many requests wait.
    std::size_t waiting() const { return asked_.load(std::memory_order_acquire) % one_sleeper; }
    /// The last thing the worker does: queries tell of nobody any more, and Left, which accept()
    /// held back until now, is sent; before it the count of events that were lost and not told of.
    void finish(std::uint64_t lost);

private:
    /// A short ordered message, which needs no io::Command, or else the place of one in
    /// `commands_`. A busy group cycles through all places, so they must be small enough to stay in
    /// the cache.
    struct QueuedRequest {
        RequestId message = 0;   ///< 0 for a command
        std::string_view bytes;  ///< the message's data, or the command's topic
        bool as_leader = false;
        bool for_machine = false;
    };
    /// What goes down: from this place of `requests_` on there are some. `asked_` says how many, as
    /// more may come behind them until the worker has taken the last. Or what clients ask for,
    /// which goes with the message.
    using Asked = std::variant<QueuedRequest*, io::ClientRequests*>;
    /// A message to the component: the first batch of a run, or news for clients.
    using Told = std::variant<EventBatch*, io::ClientNews*>;

    void enqueue(const QueuedRequest& request, bool presses);
    void send_down(const Asked& asked);
    /// `asked`: as asked_ is now.
    void wake_for(std::uint64_t asked, bool presses);
    void send_up(const Told& told);
    void post_batch(EventBatch* batch);
    void receive(EventQueue& into, io::Mutex& senders_lock, std::size_t enough);
    void tell_of_news();

    /// What both sides write stands apart: each write takes its surroundings from the other side.
    static constexpr std::size_t apart = 64;
    static constexpr std::uint64_t one_sleeper = std::uint64_t{1} << 32;

    InprocEnds ends_;
    WakeFlag wake_;
    WakeFlag& events_wait_;
    Published& published_;
    io::Clock& clock_;
    io::DueActions due_actions_;

    // The component's:
    std::vector<QueuedRequest> requests_;  ///< in turn: each has a place until the worker takes it
    std::vector<io::Command> commands_;    ///< by the position in `requests_`
    std::size_t next_place_ = 0;
    EventBatch* next_batch_ = nullptr;  ///< valid while batches_ is not 0

    /// How many requests wait to be taken; and, times one_sleeper, for how many the worker
    /// sleeps, or is about to (0: it is awake). In one number, so that either the request is seen
    /// before the sleep, or the sleep by who pushed.
    alignas(apart) std::atomic<std::uint64_t> asked_{0};
    std::atomic<bool> presses_{false};
    std::atomic<std::size_t> asked_messages_{0};       ///< on their way down
    alignas(apart) std::atomic<std::size_t> told_{0};  ///< messages on their way up
    std::atomic<std::size_t> batches_{0};              ///< the length of the current run
    io::EventBudget budget_;

    // The worker's:
    alignas(apart) QueuedRequest* next_request_ = nullptr;
    EventBatch* last_batch_ = nullptr;        ///< valid while batches_ is not 0
    std::vector<EventBatch*> ended_batches_;  ///< each ends with a run, and waits for flush()
    base::RecyclingVector<Event> batch_;
    std::uint32_t calls_seen_ = 0;
    bool wakes_component_ = false;  ///< true if the next flush() must wake it even without events
    std::size_t decided_ = 0;       ///< outcomes in it of what went through the log
    std::size_t former_batch_ = 0;  ///< how many it had: the next one may have as many
};

}  // namespace quorate::group
