// The room `thread` has what a loop runs on: the worker, its way to the component, and the
// machine's clocks. No rule of the protocol is here.
//
// GroupThread: the worker behind a group. Owns the sockets, the clock and the loop, and drives one
// with the others; knows no rule of the protocol.
//
//   auto started = GroupThread::start(options, shared, {published, actuator, events_wait});
//   (*started)->mailbox().push(command);
//
// start() binds on the caller's thread, so that an address that can't be had is known at once; from
// then on sockets and loop belong to the worker. It ends by itself after a LeaveGroup command or a
// refusal: within leave_timeout, and with Left as its last event, when its address is free again.
// What it said last is on its way then.
#pragma once

#include <functional>
#include <map>
#include <memory>

#include "group/core/options.h"
#include "group/thread/action_thread.h"
#include "group/thread/inproc_mailbox.h"
#include "group/thread/inproc_socket.h"
#include "group/thread/platform.h"
#include "group/thread/published.h"
#include "io/thread.h"
#include "net/addresses/refresher.h"
#include "net/beacon/beacon_station.h"
#include "net/transport/shared_port.h"
#include "quorate/result.h"
#include "quorate/security.h"

namespace quorate::group {

/// The beacons of one coordinator's groups: those that meet at one place share one.
/// One thread, the component's. A station lasts as long as a group has a line to it.
class SharedBeacons {
public:
    /// Off where the options say so.
    net::BeaconLine connect(const LoopOptions& options);

private:
    std::map<net::BeaconPlace, std::weak_ptr<net::BeaconStation>> stations_;
};

/// The resources that one coordinator's groups share. Only one join uses them at a time.
struct Shared {
    std::unique_ptr<InprocContext> inproc = {};  ///< from the first group on
    net::Refresher keys{net::Refresher::Subject::keys};
    SharedBeacons beacons;
    net::SharedPorts ports;
    net::Refresher addresses{net::Refresher::Subject::addresses};
    std::string lowered_bounds = {};  ///< from fit_memory(), for the next worker to log
    LogSink default_log = {};         ///< from the first group without a sink on
};

class GroupThread final : public GroupRunner {
public:
    /// Blocks for milliseconds at most; but where `listen` names a host, until the system has
    /// looked that up, which may take seconds (digits and interfaces never), and where memory is to
    /// be locked, until it is there. Errors: bad_argument, cannot_bind, not_permitted (also: no
    /// thread or no descriptors left).
    static Result<std::unique_ptr<GroupRunner>> start(LoopOptions options, Shared& shared,
                                                      const ComponentSide& component);
    /// Waits for the worker to end: ask it to leave first.
    ~GroupThread() override;
    GroupThread(const GroupThread&) = delete;
    GroupThread& operator=(const GroupThread&) = delete;

    InprocMailbox& mailbox() override { return mailbox_; }

    /// How long frames that wait for a link may hold up the end.
    static constexpr std::chrono::milliseconds flush_bound{200};

private:
    class Worker;
    Result<> run(LoopOptions options, Shared& shared);
    GroupThread(InprocEnds ends, const LoopOptions& options, const ComponentSide& component);

    InprocMailbox mailbox_;
    std::unique_ptr<Worker> worker_;
    io::Thread thread_;
};

/// The real machine: each group runs on a GroupThread.
class SystemPlatform final : public Platform {
public:
    io::Clock& clock() const override { return machine_clock(); }
    HostClock host_clock() const override { return {}; }
    Result<std::string> complete_address(const std::string& part) override;
    std::int64_t process_id() const override;
    Result<std::uint64_t> random_seed() override;
    Result<bool> listens_on_network(const MemberOptions& member) const override;
    Result<> fit_memory(LoopOptions& options, std::size_t bytes_per_request) override;
    Result<std::unique_ptr<GroupRunner>> start(LoopOptions options,
                                               const ComponentSide& component) override {
        return GroupThread::start(std::move(options), shared_, component);
    }
    Woken wait(WakeFlag& flag, base::Nanos deadline) override { return flag.wait(deadline); }
    Woken wait(WakeSet& flags, base::Nanos deadline) override { return flags.wait(deadline); }

private:
    Shared shared_;
};

}  // namespace quorate::group
