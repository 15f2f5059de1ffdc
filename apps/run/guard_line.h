// The folder `run` has `quorate run`, which is two processes (docs/decisions/013). The *member*
// takes part in the group (run_session.h). Its *guard* is the parent of the program, and ends it in
// time whatever becomes of the member (guard.h).
//
// This is what the two say to each other, over a socket pair: first the plan, then orders one way
// and reports the other. Invariant: `ready`, `begin` and `released` take turns, in this order.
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

/// The clock of all deadlines here: it goes on while the machine is suspended.
inline Duration boot_time() {
    timespec time{};
    clock_gettime(CLOCK_BOOTTIME, &time);
    return std::chrono::seconds(time.tv_sec) + Duration(time.tv_nsec);
}
inline timespec to_timespec(Duration time) {
    return {static_cast<time_t>(time.count() / 1'000'000'000),
            static_cast<long>(time.count() % 1'000'000'000)};
}

/// What is run, and how.
struct ProgramPlan {
    std::vector<std::string> command;
    bool warm = false;
    std::string on_active;
    std::string on_standby;
    Duration alive_within{};  ///< 0: it needn't show life
    Duration start_within{};  ///< until its first sign of life
    Duration stop_within{};   ///< SIGTERM, before the lease's end
    Duration kill_within{};   ///< SIGKILL, likewise
    Duration exit_within{};   ///< from SIGTERM to SIGKILL when `quorate run` is told to end
    Inheritance inheritance;
    // The member fills these in for each guard:
    std::string group;
    std::string member;
    std::string endpoint;
    bool owes_standby = false;  ///< the guard before it died before --on-standby was done
    /// Run --on-standby first and ignore its exit status: an earlier process may have died active.
    bool cleans_up = true;
};

/// A program that keeps ending is started no more often at one member.
inline constexpr Duration between_starts = std::chrono::milliseconds(250);

/// How long killed processes are waited for. One that hangs in the kernel runs no code of its own.
inline constexpr Duration longest_death = std::chrono::seconds(1);

struct GuardOrder {
    enum class Kind : std::uint8_t {
        begin,      ///< a turn: the program may act
        renew,      ///< … for longer
        revoke,     ///< the lease is renewed no more
        hand_over,  ///< the same, but planned: this member still leads a quorum
        exit,       ///< stop the program, and end
    } kind = Kind::exit;
    Duration until{};  ///< boot_time(): nobody else has the lease before
    std::uint64_t epoch = 0;
    std::uint64_t term = 0;
    MemberId member = {};
    /// With `until`; they replace those of the plan, as the group may change its timing.
    Duration stop_within = {};
    Duration kill_within = {};
    /// With `begin`: the host may have another address by now. Empty: a long name, which stays.
    std::array<char, 64> endpoint = {};
};

struct GuardReport {
    enum class Kind : std::uint8_t {
        started,  ///< `number`: its process id
        active,
        standby,
        ended,     ///< `number`: as waitpid(2) tells it
        stopped,   ///< the program acts no more in this turn
        released,  ///< the turn is over; `number`: 1 if the program has failed
        ready,     ///< for a turn: --on-standby is done
        trouble,   ///< see `sentence`
    } kind = Kind::trouble;
    int number = 0;
    std::array<char, 384> sentence = {};
};

/// One end. Both processes are the same executable, so values go as they are in memory.
class GuardLine {
public:
    explicit GuardLine(Descriptor socket = Descriptor()) : socket_(std::move(socket)) {}

    /// To poll; -1: the other side has gone, and all that it said was heard.
    int descriptor() const { return socket_.get(); }
    bool is_open() const { return socket_.get() >= 0; }

    /// False: it is too long.
    bool say_plan(const ProgramPlan& plan);
    /// Nothing: no member is at the other end.
    std::optional<ProgramPlan> hear_plan();

    /// Never waits. A side that has left hundreds of words unread is hung up on: none gets lost
    /// unnoticed.
    template <class Word>
    void say(const Word& word) {
        static_assert(std::is_trivially_copyable_v<Word>);
        if (send(socket_.get(), &word, sizeof word, MSG_DONTWAIT | MSG_NOSIGNAL) < 0) {
            shutdown(socket_.get(), SHUT_RDWR);
        }
    }
    /// Never waits.
    template <class Word>
    std::optional<Word> hear() {
        Word word;
        ssize_t size = 0;
        do {  // a side that ends with words unread resets the line, ahead of what it has said
            size = recv(socket_.get(), &word, sizeof word, MSG_DONTWAIT);
        } while (size < 0 && errno == ECONNRESET);
        if (size == sizeof word) return word;
        if (size >= 0 || errno != EAGAIN) socket_ = Descriptor();
        return std::nullopt;
    }

private:
    Descriptor socket_;
};

}  // namespace quorate::apps
