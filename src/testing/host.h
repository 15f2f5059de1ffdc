// A simulated host, and the process that runs on it. A Process is the Platform of one Coordinator.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <typeinfo>
#include <vector>

#include "group/component/coordinator_impl.h"
#include "group/thread/platform.h"
#include "testing/sim/cut_folder.h"
#include "testing/sim/sim_clock.h"
#include "testing/virtual_time.h"

namespace quorate::kit {

using base::Nanos;

class Process;
class Simulation;
class Worker;

/// The part of a host that survives a restart.
struct Host {
    struct Directory {
        std::string group;
        MemberId owner;
        sim::CutFolder folder;
    };

    sim::Node node = 0;
    CoordinatorOptions options;
    std::function<void(Coordinator&)> program;
    std::unique_ptr<sim::SimClock> clock;
    std::unique_ptr<ComponentClock> component_clock;  ///< `clock`, with checks for misuse
    std::map<std::string, Directory> directories;     ///< by MemberOptions::data_dir
    Process* process = nullptr;                       ///< the latest one, which may have ended
    std::uint32_t ports_chosen = 0;                   ///< by Process::complete_address()

    const std::string& name() const { return options.component; }
    std::string ip_address() const;
};

class Process final : public group::Platform {
public:
    Process(Simulation& simulation, Host& host, std::int64_t id);
    /// The process must have ended.
    ~Process() override;

    Simulation& simulation() const { return simulation_; }
    Host& host() const { return host_; }
    Coordinator& coordinator() const { return *coordinator_; }
    /// Returns the workers of the groups that this process is in.
    const std::vector<Worker*>& workers() const { return workers_; }
    Worker* worker_of(const std::string& group) const;
    void remove(const Worker& worker) { std::erase(workers_, &worker); }

    // ---- the component's thread ----
    /// Calls `code` as the component's thread, which is then busy until the call returns.
    void run_as_component(const std::function<void()>& code);
    /// Runs the handlers of pending events, and the tasks that are due, if the thread is free.
    void serve();
    void add_task(Nanos period, std::function<void()> task);
    void set_dispatcher(std::function<void()> dispatch) { dispatcher_ = std::move(dispatch); }
    void sleep(Nanos time);
    void keep(std::shared_ptr<void> component, const std::type_info& type);
    void find_kept(const std::type_info& type, std::vector<void*>& found) const;
    /// Returns whether a call into the component's code or its Coordinator is on the stack.
    bool is_busy() const { return depth_ > 0 || internals().is_in_call(); }
    /// Calls `action` now if the process is not busy or has ended, and otherwise as soon as it is
    /// no longer busy.
    void when_idle(std::function<void()> action);
    /// Calls `action` in a later step, once the process has ended.
    void when_ended(std::function<void()> action);
    /// Makes the next serve() call Simulation::on_commit.
    void report_commit() { has_new_commit_ = true; }
    /// Implements io::Mailbox::component_silent_since().
    Nanos silent_since() const;
    /// Returns a number that changes whenever the busy component has called the library. The calls
    /// that a test makes while the component sleeps or hangs do not count.
    std::uint64_t signs_while_busy() const { return signs_while_busy_; }

    // ---- faults ----
    bool has_ended() const { return ended_ != nullptr; }
    bool is_paused() const { return paused_; }
    bool is_hung() const { return hung_since_ != base::never; }
    /// Returns whether the process has ended, or is paused, hung, lagging or shutting down.
    bool has_fault() const { return !may_run_component() || lag_ > Nanos(0) || is_stopping_; }
    /// These four take effect when_idle(), so a process is never suspended inside a call.
    void pause();
    void hang();
    /// Until resume(), hangs the component for `time` after each serve(), as other work would.
    void lag(Nanos time);
    void resume();
    /// Destroys the components, asks all groups to stop, and runs no more component code. serve()
    /// ends the process when its groups have stopped.
    void begin_shutdown();
    /// Ends the process. `how`, such as "crashed", goes into the error message for later calls.
    /// With `silently`, its peers get no notification.
    void end(const std::string& how, bool silently);
    /// Destroys the components and workers of an ended process. Returns false, and does nothing, if
    /// they are still in use further up the stack.
    bool release();
    /// Keeps release() from freeing an actuator while it runs.
    int running_actuators = 0;

    // ---- group::Platform ----
    io::Clock& clock() const override { return *host_.component_clock; }
    HostClock host_clock() const override { return host_.component_clock->handle(); }
    Result<std::string> complete_address(const std::string& part) override;
    std::int64_t process_id() const override { return id_; }
    Result<std::uint64_t> random_seed() override;
    Result<std::unique_ptr<group::GroupRunner>> start(
        group::LoopOptions options, const group::ComponentSide& component) override;
    group::Woken wait(group::WakeFlag& flag, Nanos deadline) override;
    group::Woken wait(group::WakeSet& flags, Nanos deadline) override;
    group::Descriptors descriptors() const override { return group::Descriptors::none; }
    std::shared_ptr<const Error> check_request() override;
    void check_dispatch() override;
    void check_descriptor() override;

private:
    struct Task {
        Nanos period{};
        Nanos next{};  ///< on the host's monotonic clock
        std::function<void()> run;
        bool due = false;
    };
    struct Kept {
        std::shared_ptr<void> component;
        const std::type_info* type = nullptr;
    };

    CoordinatorInternals::Impl& internals() const {
        return CoordinatorInternals::of(*coordinator_);
    }
    bool may_run_component() const { return !has_ended() && !paused_ && !is_hung(); }
    void check_not_suspended();
    void schedule(std::size_t task);
    void run_deferred();
    void run_component();
    void begin_hang();
    void end_hang();
    void destroy_components();
    group::Woken block(const std::function<bool()>& is_ready, Nanos deadline);

    Simulation& simulation_;
    Host& host_;
    const std::int64_t id_;
    std::shared_ptr<const Error> ended_;  ///< the error for all calls; null while the process lives
    bool releasing_ = false;              ///< true while the destructors of an ended process run
    bool paused_ = false;
    Nanos hung_since_ = base::never;
    Nanos lag_{};         ///< the argument of lag(), or 0 if the process is not lagging
    Nanos lags_until_{};  ///< when a lagging component runs next, in the cluster's time
    bool is_stopping_ = false;
    bool has_new_commit_ = false;
    int depth_ = 0;  ///< the number of nested run_as_component() calls
    /// When the component's thread last left dispatch(), if it is busy and not waiting there.
    Nanos busy_since_ = base::never;
    std::uint64_t signs_while_busy_ = 0;
    std::uint32_t calls_after_block_ = 0;  ///< calls() when block() last returned
    std::vector<Worker*> workers_;
    std::function<void()> dispatcher_ = [this] { coordinator_->dispatch(); };
    std::deque<Task> tasks_;
    std::vector<Kept> kept_;
    std::vector<std::function<void()>> deferred_;  ///< by when_idle()
    std::vector<std::function<void()>> at_end_;    ///< by when_ended()
    std::unique_ptr<Coordinator> coordinator_;
};

}  // namespace quorate::kit
