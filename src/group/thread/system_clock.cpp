#include "group/thread/system_clock.h"

#include <sys/prctl.h>
#include <sys/time.h>

#include <algorithm>
#include <atomic>
#include <ctime>

#include "base/check.h"
#include "io/monotonic_clock.h"

namespace quorate::group {

namespace {

using base::Nanos;

/// The kernel adds this to the bound every second, for what the clock may drift.
constexpr long grown_a_second_us = 500;
constexpr Nanos::rep time_by_growth = 1'000'000 / grown_a_second_us;
/// It grows in steps, so the moment at which it was 0 is known to a second, and some more where
/// the kernel was idle.
constexpr Nanos unsure = std::chrono::seconds(3);

Nanos still_to_slew(const KernelClock& reading) {
    const bool in_nanoseconds = (reading.told.status & STA_NANO) != 0;
    const Nanos offset(in_nanoseconds ? reading.told.offset : reading.told.offset * 1000);
    return std::chrono::abs(offset) + std::chrono::abs(reading.slewing);
}

base::Nanos read(clockid_t clock) {
    timespec time{};
    QUORATE_CHECK(clock_gettime(clock, &time) == 0,
                  "clock_gettime() must succeed for a standard Linux clock");
    return std::chrono::seconds(time.tv_sec) + base::Nanos(time.tv_nsec);
}

/// Returns the offset of CLOCK_BOOTTIME from CLOCK_MONOTONIC: the time spent suspended. The clocks
/// cannot be read atomically, so the result is an upper bound that changes only after a suspension.
/// Sets `monotonic` to its last reading of CLOCK_MONOTONIC.
base::Nanos read_slept(base::Nanos& monotonic) {
    // In a time namespace CLOCK_BOOTTIME may even be behind.
    static std::atomic<base::Nanos::rep> known{base::long_ago.count()};
    static_assert(decltype(known)::is_always_lock_free);
    const base::Nanos boottime = read(CLOCK_BOOTTIME);
    monotonic = read(CLOCK_MONOTONIC);
    base::Nanos::rep slept = known.load();
    if ((boottime - monotonic).count() <= slept) return base::Nanos(slept);
    const base::Nanos::rep at_most = (read(CLOCK_BOOTTIME) - monotonic).count();
    while (slept < at_most && !known.compare_exchange_weak(slept, at_most)) {
    }
    return base::Nanos(std::max(slept, at_most));
}

}  // namespace

std::optional<Nanos> KeptBound::of(const KernelClock& reading) {
    if (!reading.is_synchronised()) {
        proven_ = base::never;
        return std::nullopt;
    }
    const Nanos told = std::chrono::microseconds(reading.told.maxerror);
    const Nanos was_0_at = reading.read_at - told * time_by_growth;
    if (reading.told.maxerror % grown_a_second_us != 0) {
        proven_ = was_0_at;
        doubted_ = base::never;
        return told + still_to_slew(reading);
    }
    const Nanos proven = proven_;
    if (proven == base::never) return std::nullopt;
    const Nanos doubted = doubted_;
    if (doubted == base::never) {
        doubted_ = was_0_at;
    } else if (was_0_at - doubted > unsure) {
        proven_ = base::never;
        return std::nullopt;
    }
    const Nanos grown = (reading.read_at - proven) / time_by_growth;
    return std::max(told, grown) + still_to_slew(reading);
}

KernelClock ask_kernel() {
    KernelClock clock;
    clock.read_at = io::read_monotonic();
    clock.state = adjtimex(&clock.told);
    timeval left{};
    if (adjtime(nullptr, &left) == 0) {
        clock.slewing = std::chrono::seconds(left.tv_sec) + std::chrono::microseconds(left.tv_usec);
    }
    return clock;
}

base::Nanos read_raw() {
    return read(CLOCK_MONOTONIC_RAW);
}

base::Nanos read_thread_cpu_time() {
    return read(CLOCK_THREAD_CPUTIME_ID);
}

base::Nanos read_elapsed() {
    // Should the machine sleep between the two, its sleep counts.
    const base::Nanos raw = read_raw();
    base::Nanos monotonic{};
    return raw + read_slept(monotonic);
}

base::Nanos read_action_clock(ActionClock clock) {
    switch (clock) {
        case ActionClock::realtime:
            return read(CLOCK_REALTIME);
        case ActionClock::tai:
            return read(CLOCK_TAI);
        case ActionClock::monotonic:
        case ActionClock::group:
            break;
    }
    return read(CLOCK_MONOTONIC);
}

std::optional<base::Nanos> SystemClock::error_bound(ActionClock clock) {
    if (clock == ActionClock::group) return std::nullopt;        // the group's to say: ActionTime
    if (clock == ActionClock::monotonic) return base::Nanos(0);  // one host's is one clock
    static KeptBound kept;
    const KernelClock kernel = ask_kernel();
    const std::optional<base::Nanos> bound = kept.of(kernel);
    if (clock == ActionClock::tai && kernel.told.tai == 0) return std::nullopt;
    return bound;
}

base::Moment SystemClock::now() {
    // One reading for both, so that what they differ by changes only when the machine has slept.
    // CLOCK_MONOTONIC last: when the thread is held up in between, timeouts come due earlier.
    const base::Nanos raw = read_raw();
    base::Nanos monotonic{};
    const base::Nanos elapsed = raw + read_slept(monotonic);
    return {.monotonic = monotonic, .elapsed = elapsed, .raw = raw};
}

bool SystemClock::is_filtered() {
    return prctl(PR_GET_SECCOMP) > 0;
}

bool SystemClock::is_synchronised(ActionClock clock) {
    const KernelClock kernel = ask_kernel();
    return kernel.is_synchronised() && (clock != ActionClock::tai || kernel.told.tai != 0);
}

io::Clock& machine_clock() {
    static auto* const clock = new SystemClock;
    return *clock;
}

base::Nanos SystemClock::boottime() {
    return read(CLOCK_BOOTTIME);
}

base::Nanos SystemClock::realtime() {
    return read(CLOCK_REALTIME);
}

}  // namespace quorate::group
