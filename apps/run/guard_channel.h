// The protocol between the two processes of `quorate run` (docs/decisions/leases.md). The *member*
// takes part in the group (run_session.h). Its *guard* is the parent of the user's program, and
// stops the program in time even if the member fails (guard.h). An *activation* is one period in
// which the program may act under the member's lease.
//
// The processes communicate over a socket pair. The member sends a ProgramPlan and then
// GuardOrders; the guard sends GuardReports. Invariant: the messages `ready`, `begin` and
// `released` repeat in this order. The monitor process (monitor.h) uses the same kind of channel.
#pragma once

#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstdint>
#include <ctime>
#include <optional>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

#include "apps/common/descriptor.h"
#include "apps/run/inheritance.h"
#include "quorate/id.h"
#include "quorate/spec.h"

namespace quorate::apps {

/// Returns CLOCK_BOOTTIME, which keeps running during system suspend. The member and the guard
/// express their deadlines in this clock.
inline Duration boot_time() {
    timespec time{};
    clock_gettime(CLOCK_BOOTTIME, &time);
    return std::chrono::seconds(time.tv_sec) + Duration(time.tv_nsec);
}
inline timespec to_timespec(Duration time) {
    return {static_cast<time_t>(time.count() / 1'000'000'000),
            static_cast<long>(time.count() % 1'000'000'000)};
}

/// The program and hooks that the guard runs, and their time limits.
struct ProgramPlan {
    std::vector<std::string> command;
    bool warm = false;
    std::string on_active;
    std::string on_standby;
    Duration alive_within{};  ///< the watchdog timeout; 0 disables the watchdog
    Duration start_within{};  ///< the timeout for the program's first keep-alive
    Duration stop_within{};   ///< the time from SIGTERM to the lease's expiry
    Duration kill_within{};   ///< the time from SIGKILL to the lease's expiry
    /// The time from SIGTERM to SIGKILL in a planned stop. The program can extend it, and an
    /// expiring lease cuts it short.
    Duration shutdown_within{};
    Duration hook_timeout{};
    bool terminates_group = true;  ///< if false, SIGTERM goes only to the program's main process
    std::string health_check;
    Duration health_interval{};
    std::string on_redundancy_lost;
    std::string on_redundancy_restored;
    std::string fence;
    Duration fence_delay{};
    Duration fence_timeout = Duration::max();  ///< --hook-timeout, if the user has stated it
    Inheritance inheritance;
    // The member process fills in the following fields before it starts a guard:
    std::string group;
    std::string member;
    std::string endpoint;
    std::string silent_peer;    ///< set only for a monitor that must run `fence` (fence.h)
    Duration fence_deadline{};  ///< the boot_time() at which that monitor kills the command
    /// True if the previous guard died during an activation or the --on-standby command after it,
    /// so this guard must first run --on-standby.
    bool owes_standby = false;
    /// If true, the guard first runs --on-standby, because an earlier `quorate run` may have died
    /// while active. The command's exit status is ignored unless `owes_standby` is also true.
    bool cleans_up = true;
};

/// The minimum interval between two starts of a failing program or guard on one member.
inline constexpr Duration between_starts = std::chrono::milliseconds(250);

/// How long to wait for killed processes to exit. Giving up after that is safe, because a process
/// that is stuck in the kernel no longer runs its own code.
inline constexpr Duration kill_timeout = std::chrono::seconds(1);

struct GuardOrder {
    enum class Kind : std::uint8_t {
        begin,      ///< start an activation: the program may act
        renew,      ///< extend the activation to the new `until`
        revoke,     ///< end the activation: the lease is no longer renewed
        hand_over,  ///< like `revoke`, but planned: this member still leads a quorum
        stop,       ///< end the activation as planned; renewals continue until `released`
        start,      ///< start a --warm program that is not running
        signal,     ///< send `signal` to the program's main process
        exit,       ///< like `stop`, and then stop the program and exit
    } kind = Kind::exit;
    Duration until{};  ///< a boot_time() before which no other member can hold the lease
    std::uint64_t epoch = 0;
    std::uint64_t term = 0;
    MemberId member = {};
    /// The current values of ProgramPlan::stop_within and ProgramPlan::kill_within. They are sent
    /// with each `begin` and `renew` order, because the group's timing can change.
    Duration stop_within = {};
    Duration kill_within = {};
    /// The member's current endpoint, sent with `begin` because the host's address can change.
    /// Empty if it does not fit (a long host name); the guard then keeps the previous endpoint.
    std::array<char, 64> endpoint = {};
    int signal = 0;
    bool discards_data = false;  ///< for `stop`: discard the program's unacknowledged TCP data
};

/// Whether a running program can act.
enum class Readiness : std::uint8_t {
    loading,
    /// A --warm program has not read its first line for a long time, and may never read it.
    assumed,
    /// The program has sent its first keep-alive (with --alive-within) and has read its first line
    /// (with --warm), or it has sent READY=1.
    confirmed,
};

enum class ProgramEnd : std::uint8_t {
    requested,  ///< the guard stopped the program
    unrequested,
    hung,        ///< the watchdog killed the program
    daemonized,  ///< the program exited with status 0, and left processes running
    guard_died,
};

struct GuardReport {
    enum class Kind : std::uint8_t {
        started,    ///< the program was started; `number` is its process id
        readiness,  ///< `number` is the program's new Readiness
        active,
        standby,
        ended,     ///< the program exited; `number` is its waitpid(2) status, or SIGKILL if unknown
        stopped,   ///< the program has stopped acting in this activation
        released,  ///< the activation is over; `number` is 1 if it failed
        ready,     ///< the guard can begin an activation; any --on-standby command has finished
        trouble,   ///< `message` holds text for the member to print
        health,    ///< `message` holds the health check's problem, or is empty if it passes
        status,    ///< `message` holds the program's latest STATUS= text
        fenced,    ///< the --fence command has succeeded
    } kind = Kind::trouble;
    int number = 0;
    ProgramEnd end = ProgramEnd::requested;  ///< for `ended`
    std::array<char, 384> message = {};
};

/// Returns a report with `message`, which is truncated if it does not fit.
inline GuardReport report_with(GuardReport::Kind kind, std::string_view message) {
    GuardReport report{kind};
    message.copy(report.message.data(), report.message.size() - 1);
    return report;
}

/// One end of the socket pair between the member and the guard. Both run the same executable, so
/// orders and reports are sent as raw structs.
class GuardChannel {
public:
    explicit GuardChannel(Descriptor socket = Descriptor()) : socket_(std::move(socket)) {}

    /// Returns the descriptor to poll, or -1 once the peer has closed the socket and all of its
    /// messages have been read.
    int descriptor() const { return socket_.get(); }
    bool is_open() const { return socket_.get() >= 0; }

    /// Sends the plan. Returns false if that fails, for example because the plan is too large.
    bool send_plan(const ProgramPlan& plan);
    /// Receives the plan. Returns std::nullopt if no member has sent a plan on this socket.
    std::optional<ProgramPlan> receive_plan();

    /// Sends an order or a report without blocking. If the socket is full (hundreds of unread
    /// messages), shuts the connection down, so that no message is lost silently.
    template <class Message>
    void send_message(const Message& message) {
        static_assert(std::is_trivially_copyable_v<Message>);
        if (send(socket_.get(), &message, sizeof message, MSG_DONTWAIT | MSG_NOSIGNAL) < 0) {
            shutdown(socket_.get(), SHUT_RDWR);
        }
    }
    /// Returns the next message without blocking, or std::nullopt if there is none. Closes this end
    /// if the peer has closed the connection.
    template <class Message>
    std::optional<Message> receive() {
        Message message;
        ssize_t size = 0;
        // If the peer exits without reading all of its messages, recv() here first fails with
        // ECONNRESET. Retry, because the messages that the peer sent can still be read after that.
        do {
            size = recv(socket_.get(), &message, sizeof message, MSG_DONTWAIT);
        } while (size < 0 && errno == ECONNRESET);
        if (size == sizeof message) return message;
        if (size >= 0 || errno != EAGAIN) socket_ = Descriptor();
        return std::nullopt;
    }

private:
    Descriptor socket_;
};

}  // namespace quorate::apps
