// The part of state-transfer that measures how long checkpoints of 100 MB occupy dispatch().
#include <ctime>
#include <memory>

#include "bench/measurements.h"
#include "bench/samples.h"
#include "bench/stopwatch.h"
#include "quorate/quorate.h"

namespace quorate::bench {

namespace {

using namespace std::chrono_literals;

/// A state of immutable pages. Each command replaces the first page.
class PagedMachine final : public StateMachine {
public:
    explicit PagedMachine(bool in_background) : in_background_(in_background) {}

    std::string apply(std::string_view /*command*/, const CommandInfo& info) override {
        pages_.front() = std::make_shared<std::string>(page_bytes, static_cast<char>(info.index));
        return {};
    }
    std::string snapshot() const override {
        ++snapshots;
        return join(pages_);
    }
    std::function<std::string()> snapshot_in_background() const override {
        if (!in_background_) return {};
        ++snapshots;
        return [pages = pages_] { return join(pages); };
    }
    void restore(std::string_view bytes) override {
        for (std::size_t i = 0; i < pages_.size(); ++i)
            pages_[i] = std::make_shared<std::string>(bytes.substr(i * page_bytes, page_bytes));
    }

    mutable int snapshots = 0;

private:
    using Pages = std::vector<std::shared_ptr<const std::string>>;
    static constexpr std::size_t page_bytes = 100'000;

    static std::string join(const Pages& pages) {
        std::string bytes;
        bytes.reserve(pages.size() * page_bytes);
        for (const auto& page : pages) bytes += *page;
        return bytes;
    }

    const bool in_background_;
    Pages pages_{1000, std::make_shared<std::string>(page_bytes, '.')};
};

std::int64_t thread_cpu_ns() {
    timespec time{};
    clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time);
    return std::int64_t{time.tv_sec} * 1'000'000'000 + time.tv_nsec;
}

/// Returns the CPU time of each dispatch() during the first upload and five more checkpoints.
Samples dispatch_times(const Timing& timing, bool in_background) {
    Coordinator coordinator{{.component = "checkpoints", .beacon = ""}};
    auto group = coordinator.join_group("bench", "checkpoint", {.size = 1, .timing = timing},
                                        {.listen = "tcp://127.0.0.1:0", .beacon = ""});
    if (!group) throw Failed(group.error().message);
    PagedMachine machine(in_background);
    Replicated replica(*group, "paged", machine, {.snapshot_interval = 5ms});
    const std::int64_t deadline = monotonic_ns() + Duration(60s).count();
    Samples times;
    // The library reads the initial state with snapshot(), before the replica is current.
    while (machine.snapshots < 8) {
        if (monotonic_ns() > deadline) throw Failed("timed out waiting for the checkpoints");
        const bool is_started = replica.is_current();
        if (is_started && times.size() % 20 == 0) replica.submit("page");
        const std::int64_t begin = thread_cpu_ns();
        coordinator.dispatch(1ms);
        if (is_started) times.add(thread_cpu_ns() - begin);
    }
    return times;
}

}  // namespace

void measure_checkpoints(const Profile& profile, const Report& report) {
    const Samples ours = dispatch_times(profile.timing, true);
    const Samples theirs = dispatch_times(profile.timing, false);
    Figure figure{.name = "state-transfer/checkpoint",
                  .baseline = "the same machine without snapshot_in_background()",
                  .quantities = {{"dispatch_cpu_max_ms", ours.quantile_us(1) / 1000,
                                  theirs.quantile_us(1) / 1000}}};
    ours.describe(figure);
    report(figure);
}

}  // namespace quorate::bench
