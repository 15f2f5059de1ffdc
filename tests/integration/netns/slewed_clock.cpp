// An LD_PRELOAD library that simulates clock slewing, because network namespaces share one kernel
// clock. CLOCK_MONOTONIC and CLOCK_BOOTTIME run at the rate SLEW_RATE, starting at the time
// SLEW_FROM (in seconds).
#include <dlfcn.h>
#include <sys/timerfd.h>

#include <cstdint>
#include <cstdlib>
#include <ctime>

namespace {

constexpr std::int64_t second = 1'000'000'000;

double number(const char* variable) {
    const char* text = std::getenv(variable);
    return text != nullptr ? std::atof(text) : 1;
}

/// Returns the clock rate. Children of `quorate run` use the true time, because the test compares
/// their timestamps across hosts.
double rate() {
    static const double rate = std::getenv("QUORATE_GROUP") != nullptr ? 1 : number("SLEW_RATE");
    return rate;
}

timespec scaled(timespec time, double by) {
    static const auto from = static_cast<std::int64_t>(number("SLEW_FROM"));
    const std::int64_t since = (time.tv_sec - from) * second + time.tv_nsec;
    const std::int64_t then =
        from * second + static_cast<std::int64_t>(static_cast<double>(since) * by);
    return {then / second, then % second};
}

itimerspec for_the_kernel(itimerspec setting, int flags) {
    if ((flags & TIMER_ABSTIME) != 0) setting.it_value = scaled(setting.it_value, 1 / rate());
    return setting;
}

template <class Function>
Function* original(Function* /*replaced*/, const char* name) {
    return reinterpret_cast<Function*>(dlsym(RTLD_NEXT, name));
}

}  // namespace

extern "C" {

int clock_gettime(clockid_t clock, timespec* time) noexcept {
    static auto* const next = original(clock_gettime, "clock_gettime");
    const int result = next(clock, time);
    if (clock == CLOCK_MONOTONIC || clock == CLOCK_BOOTTIME) *time = scaled(*time, rate());
    return result;
}

int timer_settime(timer_t timer, int flags, const itimerspec* setting, itimerspec* old) noexcept {
    static auto* const next = original(timer_settime, "timer_settime");
    const itimerspec real = for_the_kernel(*setting, flags);
    return next(timer, flags, &real, old);
}

int timerfd_settime(int timer, int flags, const itimerspec* setting, itimerspec* old) noexcept {
    static auto* const next = original(timerfd_settime, "timerfd_settime");
    const itimerspec real = for_the_kernel(*setting, flags);
    return next(timer, flags, &real, old);
}
}
