// The machine's clocks, and what the kernel says of its wall clock: whether that is a bound on its
// error. Any thread; never blocks.
//
//   static KeptBound kept;                     // sees all readings, one after the other
//   if (const auto bound = kept.of(ask_kernel())) …
#pragma once

#include <sys/timex.h>

#include <atomic>
#include <optional>

#include "base/time.h"
#include "io/clock.h"
#include "io/monotonic_clock.h"

namespace quorate::group {

struct KernelClock {
    int state = TIME_ERROR;  ///< as adjtimex(2) returns it
    timex told{};
    base::Nanos slewing{};  ///< what adjtime(3) has still to make up for
    base::Nanos read_at{};  ///< CLOCK_MONOTONIC

    bool is_synchronised() const {
        return state >= 0 && state != TIME_ERROR && (told.status & STA_UNSYNC) == 0;
    }
};

/// Any thread; never blocks.
KernelClock ask_kernel();

/// The kernel's bound, as long as somebody keeps one.
///
/// systemd-timesyncd and phc2sys set it to 0 at every update, only so that the kernel goes on
/// calling the clock synchronised. It grows by 500 us a second, so what is read of theirs is always
/// a whole multiple of that. Who works a bound out sets any number, and one that is no multiple
/// proves it. One in 500 of them is a multiple by chance: then the last proof stands, with what the
/// clock may have drifted since. It stands until another multiple is set, which is no chance any
/// more: another time service has taken over.
///
/// Any thread; never blocks.
class KeptBound {
public:
    /// Nothing where the clock is not synchronised, or there is no proof.
    std::optional<base::Nanos> of(const KernelClock& reading);

private:
    /// A setting of the bound is known by the moment at which it was 0, or would have been; never:
    /// there is none.
    std::atomic<base::Nanos> proven_{base::never};
    std::atomic<base::Nanos> doubted_{base::never};  ///< the first multiple since
};

/// Moment::elapsed alone, for am_leader(): CLOCK_MONOTONIC_RAW, which no time service slews, plus
/// what the machine has slept. So a suspended machine wakes without a lease (rule 5).
base::Nanos read_elapsed();
/// Moment::raw alone.
base::Nanos read_raw();
/// Returns the calling thread's processor time. Makes a system call.
base::Nanos read_thread_cpu_time();
/// CLOCK_MONOTONIC alone.
using io::read_monotonic;

/// What moments of actions are read on; the group's own clock: ActionTime.
base::Nanos read_action_clock(ActionClock clock);

class SystemClock final : public io::Clock {
public:
    base::Moment now() override;
    base::Nanos monotonic() override { return read_monotonic(); }
    base::Nanos elapsed() override { return read_elapsed(); }
    base::Nanos boottime() override;
#ifdef __x86_64__
    std::uint64_t cycles() override {
        return __builtin_ia32_rdtsc();
    }
#endif
    base::Nanos raw() override {
        return read_raw();
    }
    base::Nanos realtime() override;
    base::Nanos action_time(ActionClock clock) override {
        return read_action_clock(clock);
    }
    /// The kernel's word on it (KeptBound); nothing where that is no bound, or where nobody has
    /// told the kernel how far TAI is from UTC.
    std::optional<base::Nanos> error_bound(ActionClock clock) override;
    bool is_synchronised(ActionClock clock) override;
    bool is_filtered() override;
};

/// Returns the machine's clocks. They are never destroyed, so threads may read them during exit.
io::Clock& machine_clock();

}  // namespace quorate::group
