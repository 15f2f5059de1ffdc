#include "group/thread/group_thread.h"

#include <sys/prctl.h>
#include <sys/random.h>
#include <unistd.h>

#include <algorithm>
#include <exception>
#include <future>
#include <system_error>

#include "base/block_owner.h"
#include "base/check.h"
#include "base/escaping_sink.h"
#include "base/large_blocks.h"
#include "base/recycling.h"
#include "group/lease/stored_epoch.h"
#include "group/loop/group_loop.h"
#include "group/memory/memory_limits.h"
#include "group/thread/real_time_throttle.h"
#include "group/thread/scheduling.h"
#include "group/thread/stderr_log.h"
#include "group/thread/system_clock.h"
#include "group/thread/write_delay.h"
#include "io/descriptor.h"
#include "io/machine_refusals.h"
#include "io/real_time_policy.h"
#include "net/addresses/interfaces.h"
#include "net/addresses/listening.h"
#include "net/transport/tcp_transport.h"
#include "quorate/address.h"
#include "standby/control.h"
#include "storage/open_directory.h"
#include "support/threaded_file.h"

namespace quorate::group {

namespace {

/// Unmapping this much takes about half a millisecond without huge pages.
constexpr std::size_t released_a_turn = 4 << 20;

/// What the worker can't find out on its own thread.
Result<> check_real_time(const RealTime& wanted) {
    if (auto tried = try_scheduling(wanted.action, "action"); !tried) return tried;
    return wanted.lock_memory ? lock_memory() : Result<>(Done{});
}

/// An answer that takes longer than election_min counts for nothing (rule 1).
base::Nanos redial_after_by(const Timing& timing) {
    return std::clamp<base::Nanos>(timing.election_min, std::chrono::milliseconds(50),
                                   std::chrono::seconds(1));
}

net::TcpOptions network_options(const LoopOptions& loop, Shared& shared) {
    const MemberOptions& member = loop.member;
    net::TcpOptions options;
    options.ports = &shared.ports;
    options.addresses = &shared.addresses;
    options.keys = &shared.keys;
    options.group = loop.group;
    options.security = member.security;
    options.security.trust_network = loop.trusts_network;
    options.accounts = loop.trusts_network    ? net::Accounts::all
                       : loop.trusts_services ? net::Accounts::services
                                              : net::Accounts::own;
    options.listen = member.listen;
    options.advertise = member.advertise;
    options.channels = true;
    options.also_advertise = member.also_advertise;
    options.beacon_port = base::parse_host_port(member.beacon).value_or(base::HostPort{}).port;
    options.dscp = member.dscp;
    options.surroundings = net::surroundings_of(member);
    options.link_messages = member.link_messages;
    options.link_bytes = member.link_bytes;
    options.redial_after = redial_after_by(loop.spec.timing);
    return options;
}

bool asks_to_leave(const std::vector<io::Command>& commands) {
    return std::any_of(commands.begin(), commands.end(), [](const io::Command& command) {
        return std::holds_alternative<io::LeaveGroup>(command);
    });
}

}  // namespace

class GroupThread::Worker {
public:
    Worker(InprocMailbox& mailbox, const MemberOptions& member, const Published& published,
           const Actuator& actuator)
        : mailbox_(mailbox),
          actions_({member.clock_error, published.group_time()}, member.real_time.action, actuator,
                   mailbox.wake()) {}

    Result<> open(LoopOptions options, Shared& shared) {
        name_ = options.group;
        scheduling_ = options.member.real_time.group;
        leave_timeout_ = std::min(options.member.leave_timeout, base::never / 4);
        if (auto checked = check_real_time(options.member.real_time); !checked) return checked;
        auto opened = net::TcpTransport::open(network_options(options, shared),
                                              shared.beacons.connect(options));
        if (!opened) return opened.error();
        transport_ = std::move(*opened);
        transport_->wake_on(mailbox_.wake().get());
        if (transport_->wake_once_per_write()) mailbox_.wake().stop_draining();
        // A smaller group has no quorum without this member, so an error serves the operator better
        // than an endless wait.
        options.member.auto_repair &=
            options.spec.size > 2 || options.member.role == Role::observer;
        storage::DataDirectory data;
        if (!options.member.data_dir.empty()) {
            base::Random random(options.seed + 1);
            auto found = storage::open_data_directory(options.group, options.member, random,
                                                      [this] { mailbox_.wake().raise(); });
            if (!found) return found.error();
            data = std::move(*found);
        }
        disk_ = std::move(data.disk);
        const auto load = [&](const std::string& name) {
            return support::ThreadedFile<io::Thread, io::Descriptor>::load(
                options.member.data_dir, name, [](std::function<void()> body) {
                    return io::Thread(io::Stack::small, std::move(body));
                });
        };
        if (options.member.role == Role::member)  // no other role can have a program
            options.orders_file = load(standby::orders_file_name(options.group));
        if (options.member.role != Role::observer && options.spec.kind == Kind::coordinated)
            options.epoch_file = load(epoch_file_name(options.group));
        loop_ = std::make_unique<GroupLoop>(std::move(options), clock_, *transport_, mailbox_,
                                            actions_, disk_.get(), std::move(data.stored));
        // So that queries answer from the start.
        mailbox_.publish(loop_->status());
        return Done{};
    }

    /// Defers the line to run(), so that the log sink is called on the worker's thread.
    void log_at_start(const LoopOptions& options, const std::string& text) {
        LogLine line{LogModule::group, LogLevel::info, options.group, options.name, {}, text};
        if (!options.member.log.wants(line.module, line.level)) return;
        log_first_line_ = [this, line, sink = options.member.log.sink]() mutable {
            line.member = loop_->status().id.hex().substr(0, 8);
            sink(line);
        };
    }

    /// On the worker's own thread, before run().
    Result<> prepare_thread() {
        name_this_thread("q:" + name_);
        if (auto has_heap = check_worker_heap(name_); !has_heap) return has_heap;
        base::keep_many_blocks();
        // Timers as exact as they get: by default the kernel rounds sleeps up by 50 us.
        prctl(PR_SET_TIMERSLACK, 1UL, 0, 0, 0);
        auto scheduled = schedule_this_thread(scheduling_, "group");
        if (io::is_real_time()) throttle_.emplace(read_monotonic());
        return scheduled;
    }

    /// Until the member is gone. Events that were lost, and that the component was not told of.
    std::uint64_t run() {
        try {
            if (log_first_line_) log_first_line_();
            const base::BlockOwner owner;
            base::GradualRelease freed;
            while (!loop_->finished() &&
                   (leave_by_ == base::never || read_monotonic() < leave_by_)) {
                turn(base::reclaim_returned_blocks() || freed.pending_bytes() > 0);
                freed.release_some(released_a_turn);
            }
            tell_last_action();
        } catch (const std::bad_alloc&) {
            // In the middle of a turn nothing else would be sound.
            base::out_of_memory(
                "the group's worker ran out of memory: raise RLIMIT_AS (ulimit -v), RLIMIT_MEMLOCK "
                "(ulimit -l) if memory is locked, or the cgroup's memory.max");
        } catch (const std::exception& exception) {
            base::check_failed(__FILE__, __LINE__, "uncaught exception in the group's worker",
                               exception.what());
        }
        // Before anybody can see that this member is gone.
        mailbox_.publish_lease(base::long_ago);
        const std::uint64_t untold = loop_->untold_losses();
        loop_.reset();
        transport_->close_all(flush_bound);
        disk_.reset();  // once all is there
        return untold;
    }

private:
    /// `busy`: the worker has other work left, and must not sleep.
    void turn(bool busy) {
        const bool actions = actions_.used();
        const base::Nanos deadline =
            std::min({loop_->next_deadline(), leave_by_, write_delay_.until()});
        const bool idle = !busy && mailbox_.may_sleep(write_delay_.enough()) &&
                          (!actions || actions_.may_sleep()) && !(disk_ && disk_->has_news());
        wait(idle ? deadline : base::long_ago);
        mailbox_.woke_up();
        inputs_.clear();
        // Reading a whole burst saves iterations and replies. But a loop with work left over must
        // not read much faster than it applies, or the unapplied entries would fill its memory.
        const bool keeps_up = loop_->next_deadline() > transport_->woke_at();
        transport_->collect(inputs_.arrived, io::max_inputs_per_turn,
                            (keeps_up ? 4 : 1) * net::stream_bytes_per_turn);
        if (actions) actions_.take(inputs_.commands);
        if (disk_) {
            if (auto written = disk_->take()) inputs_.written.push_back(std::move(*written));
            if (const std::uint64_t ticket = disk_->take_ticket()) loop_->sync_for_backup(ticket);
        }
        if (mailbox_.presses()) write_delay_.end();
        if (!write_delay_.goes_on(mailbox_.waiting(), transport_->woke_at())) {
            // Behind a backlog, requests stay in the mailbox: leave_by_ counts from when one is
            // taken.
            mailbox_.take(inputs_, loop_->has_backlog() ? 0 : io::max_inputs_per_turn);
        }
        if (leave_by_ == base::never && asks_to_leave(inputs_.commands)) {
            // Later than the loop's own bound, which is the one that should take effect.
            leave_by_ = read_monotonic() + leave_timeout_ + flush_bound;
        }
        loop_->turn(inputs_);
        if (const std::uint64_t ticket = loop_->take_synced_ticket()) disk_->confirm(ticket);
        transport_->set_redial_after(redial_after_by(loop_->timing()));
        transport_->set_heartbeat(
            std::max(loop_->timing().heartbeat, loop_->timing().election_min / 3));
        const std::size_t decided = mailbox_.flush();
        if (disk_) write_delay_.record_outcomes(decided, read_monotonic(), disk_->sync_took());
        if (idle) base::let_go_of_idle_blocks(transport_->woke_at());
    }

    /// For something to do, until `deadline` at most; and for others, where they would get nothing.
    void wait(base::Nanos deadline) {
        const base::Nanos before = transport_->slept();
        transport_->wait_until(deadline);
        if (!throttle_) return;
        const base::Nanos now = read_monotonic();
        const auto end = throttle_->end(now, transport_->slept() - before);
        throttle_->calibrate(now, read_thread_cpu_time);
        if (end) wait_until({}, *end);
    }

    /// One that was being done when the member left has been done, and its component is told so.
    void tell_last_action() {
        actions_.stop();
        if (!actions_.used()) return;
        inputs_.clear();
        actions_.take(inputs_.commands);
        loop_->turn(inputs_);
        mailbox_.flush();
    }

    InprocMailbox& mailbox_;
    std::string name_;
    std::function<void()> log_first_line_;
    ThreadOptions scheduling_;
    SystemClock clock_;
    ActionThread actions_;
    std::unique_ptr<net::TcpTransport> transport_;
    std::unique_ptr<storage::Disk> disk_;  ///< a durable member's
    std::unique_ptr<GroupLoop> loop_;
    io::Inputs inputs_;
    WriteDelay write_delay_;
    std::optional<RealTimeThrottle> throttle_;  ///< of one with priority over every ordinary thread
    base::Nanos leave_timeout_{};
    base::Nanos leave_by_ = base::never;
};

GroupThread::GroupThread(InprocEnds ends, const LoopOptions& options,
                         const ComponentSide& component)
    : mailbox_(std::move(ends), options.member.mailbox_commands,
               {options.member.mailbox_events, options.member.mailbox_bytes}, component.published,
               component.events_wait),
      worker_(std::make_unique<Worker>(mailbox_, options.member, component.published,
                                       component.actuator)) {}

Result<std::unique_ptr<GroupRunner>> GroupThread::start(LoopOptions options, Shared& shared,
                                                        const ComponentSide& component) {
    const std::string name = options.group;
    if (!options.member.log.sink) {
        if (!shared.default_log) shared.default_log = default_log_sink();
        options.member.log.sink = shared.default_log;
    }
    options.member.log.sink = base::escaping_sink(std::move(options.member.log.sink));
    limit_malloc_arenas(options.member);
    if (!shared.inproc) {
        const SmallDefaultStack for_libzmq(options.member);
        auto opened = InprocContext::open(name);
        if (!opened) return opened.error();
        shared.inproc = std::move(*opened);
    }
    auto ends = shared.inproc->connect(name);
    if (!ends) return ends.error();
    std::unique_ptr<GroupThread> started(new GroupThread(std::move(*ends), options, component));
    if (!component.events_wait.ready() || !started->mailbox_.ready()) {
        return io::no_descriptors(name);
    }
    try {
        if (auto runs = started->run(std::move(options), shared); !runs) return runs.error();
        return std::unique_ptr<GroupRunner>(std::move(started));
    } catch (const std::system_error& error) {
        // By io::Thread: the worker's own, the beacon's, or that of a disk.
        return io::no_threads(name, error.code().message());
    }
}

Result<> GroupThread::run(LoopOptions options, Shared& shared) {
    if (!shared.lowered_bounds.empty()) worker_->log_at_start(options, shared.lowered_bounds);
    if (auto opened = worker_->open(std::move(options), shared); !opened) return opened;
    std::promise<Result<>> prepared;
    std::future<Result<>> permitted = prepared.get_future();
    thread_ = io::Thread(io::Stack::full, [this, told = std::move(prepared)]() mutable {
        const Result<> outcome = worker_->prepare_thread();
        told.set_value(outcome);
        if (!outcome) return;
        const std::uint64_t untold = worker_->run();
        worker_.reset();
        mailbox_.finish(untold);
    });
    return permitted.get();
}

GroupThread::~GroupThread() {
    thread_.join();
}

Result<std::string> SystemPlatform::complete_address(const std::string& part) {
    return address(part);
}

std::int64_t SystemPlatform::process_id() const {
    return getpid();
}

Result<std::uint64_t> SystemPlatform::random_seed() {
    std::uint64_t seed = 0;
    if (getrandom(&seed, sizeof seed, 0) == sizeof seed) return seed;
    return Error{ErrorCode::not_permitted,
                 "cannot generate unique ids because getrandom(2) failed: allow that system call"};
}

Result<bool> SystemPlatform::listens_on_network(const MemberOptions& member) const {
    const auto address = net::find_own_address(
        base::parse_endpoint(member.listen).value_or(base::HostPort{}), {member.listen});
    if (!address) return address.error();
    return !net::is_loopback(address->host());
}

Result<> SystemPlatform::fit_memory(LoopOptions& options, std::size_t bytes_per_request) {
    const bool is_first = !shared_.inproc;
    const MemoryDemand demand{.bytes_per_request = bytes_per_request, .starts_libzmq = is_first};
    const MemberOptions requested = options.member;
    shared_.lowered_bounds = fit_default_bounds(options.member, demand);
    options.compaction = compaction_for(options.member);
    // The first join demands enough for a busy group. A later one needs only its lowered bounds,
    // because the heap that malloc has kept by then counts as used, but is available to it.
    return check_memory_limits(is_first ? requested : options.member, demand, options.group);
}

net::BeaconLine SharedBeacons::connect(const LoopOptions& options) {
    if (options.member.beacon.empty()) return {};
    std::erase_if(stations_, [](const auto& entry) { return entry.second.expired(); });
    const net::BeaconPlace place = net::beacon_place(options.member);
    std::shared_ptr<net::BeaconStation> station = stations_[place].lock();
    if (!station) stations_[place] = station = net::BeaconStation::open(place);
    return net::BeaconStation::connect(station, options.group);
}

}  // namespace quorate::group
