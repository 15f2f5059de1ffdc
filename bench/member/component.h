// The component in a member worker: its group, its handlers, and one function a measurement.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>

#include "bench/member/control_loop.h"
#include "bench/member/mirror_worker.h"
#include "bench/member/replica_worker.h"
#include "bench/samples.h"
#include "bench/worker_lines.h"
#include "quorate/quorate.h"

namespace quorate::bench {

/// First byte of a message: what it is for.
enum class Mark : char { echo = 'E', data = 'D', progress = 'P', first = 'F' };

/// Receivers of a broadcast tell its sender how far they are each time they got this many more.
constexpr std::uint64_t progress_every = 256;
/// … and a sender is never further ahead of the last of them than this.
constexpr std::uint64_t broadcast_window = 2048;

class Component {
public:
    Component(Coordinator& coordinator, Group& group);
    /// Runs handlers, waiting for up to 10 ms. False: there was nothing to do.
    bool turn();

    // ---- commands: see member_worker.h ----
    void tell_status() const;
    void echo(std::uint64_t count, std::size_t bytes);
    void events(std::uint64_t count, std::size_t bytes);
    void broadcast(std::uint64_t count, std::size_t bytes);
    void ordered(std::uint64_t outstanding, Duration duration, std::size_t bytes);
    void stream(std::uint64_t outstanding, std::size_t bytes, Duration between,
                const std::function<bool()>& ended);
    void set(std::uint64_t outstanding, Duration duration, std::size_t bytes, std::size_t parts);
    void read(std::uint64_t thousands);
    void watch(std::uint64_t views, std::uint64_t changes);
    /// `a_second`: so many nodes at most; 0: as fast as it goes.
    void fill(std::uint64_t count, std::size_t bytes, std::uint64_t a_second);
    void tell_nodes() const;
    void tell_lateness() const;
    void contend(bool passes_on);
    void let_go() { lock_.reset(); }
    void be_present();
    void polls(std::uint64_t count);
    void tell_results();
    void cycles(std::uint64_t count) { run_control_loop(coordinator_, group_, count); }
    void actions(std::uint64_t count, std::int64_t first_ns, std::int64_t between_ns);
    void tell_acts(std::uint64_t count);
    /// The first so long from now, by the clock that actions are timed by.
    void meet(std::uint64_t count, Duration in, Duration between);
    void tell_meetings(std::uint64_t count);
    void start_replica() { replica_.emplace(group_); }
    ReplicaWorker& replica() { return replica_.value(); }
    void submit(std::uint64_t outstanding, Duration duration, std::size_t bytes);
    void start_mirror(int record, bool ordered) { mirror_.emplace(group_, record, ordered); }
    MirrorWorker& mirror() { return mirror_.value(); }

private:
    void keep_asking(std::uint64_t outstanding, Duration duration,
                     const std::function<Request(Completion)>& ask);
    void listen_to_messages();
    void listen_to_votes();
    void listen_to_actions();
    void listen_to_leaders();
    void begin_term(const LeaderElected& elected);
    void watch_lease();
    void take_direct(const MessageToMember& message);
    /// Dispatches until `done()`; throws Failed after 10 s.
    template <class Condition>
    void dispatch_until(Condition done);

    Coordinator& coordinator_;
    Group& group_;
    std::uint64_t echoes_ = 0;
    std::map<MemberId, std::uint64_t> progress_;  ///< of our broadcast, at each receiver
    Samples results_;  ///< when polls ended here, in their order, since last told
    Samples acts_;     ///< how late each action was
    /// When each was done, by CLOCK_REALTIME, which all processes of this machine share. The action
    /// thread's; read once its actions have been told of.
    Samples meetings_;
    Samples shown_;  ///< … and when its clock showed the moment
    std::optional<Lock> lock_;
    Presence present_;
    View present_view_;
    std::optional<ReplicaWorker> replica_;
    std::optional<MirrorWorker> mirror_;
    std::uint64_t missed_ = 0;
    std::optional<std::uint64_t> unleased_term_;  ///< a term of ours, before its first lease
};

}  // namespace quorate::bench
