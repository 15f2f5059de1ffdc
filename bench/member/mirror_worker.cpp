#include "bench/member/mirror_worker.h"

#include <unistd.h>

#include <algorithm>
#include <cstring>
#include <span>
#include <string>
#include <utility>

#include "bench/stopwatch.h"
#include "bench/worker_lines.h"

namespace quorate::bench {

MirrorWorker::MirrorWorker(Group& group, int record, bool ordered)
    : group_(group), record_(record) {
    if (!ordered) {
        mirror_.emplace(group, "bench", sizeof block_);
        return;
    }
    group.on_message([this](const Message& message) {
        if (message.data.size() != sizeof delivered_) return;
        std::memcpy(delivered_.data(), message.data.view().data(), sizeof delivered_);
    });
}

Duration MirrorWorker::turn() {
    if (const std::int64_t now = monotonic_ns(); now >= next_ns_) {
        // Missed cycles are skipped.
        next_ns_ = now - now % mirror_cycle.count() + mirror_cycle.count();
        cycle();
    }
    return Duration(std::max<std::int64_t>(next_ns_ - monotonic_ns(), 0));
}

void MirrorWorker::cycle() {
    const bool has_lease = group_.fencing_token().has_value();
    const bool takes_over = !std::exchange(had_lease_, has_lease) && has_lease;
    std::int64_t begin = monotonic_ns();
    if (mirror_) {
        mirror_->read(std::as_writable_bytes(std::span(block_)));
    } else if (delivered_[0] >= block_[0]) {  // The leader's last block may not be committed yet.
        block_ = delivered_;
    }
    if (!has_lease) return add_sample(monotonic_ns() - begin);

    std::uint64_t& sequence = block_[0];
    if (takes_over) {
        std::uint64_t last = 0;  // The file is empty until the first block is published.
        if (pread(record_, &last, sizeof last, 0) < 0) throw Failed("cannot read the shared file");
        WorkerLines::say("behind " + std::to_string(last - std::min(last, sequence)));
    }
    ++sequence;
    if (pwrite(record_, &sequence, sizeof sequence, 0) < 0) {
        throw Failed("cannot write the shared file");
    }
    const std::span<const std::byte> bytes = std::as_bytes(std::span(block_));
    begin = monotonic_ns();
    const bool sent =
        mirror_ ? mirror_->publish(bytes) : static_cast<bool>(group_.send_ordered(bytes));
    if (sent) add_sample(monotonic_ns() - begin);
}

void MirrorWorker::add_sample(std::int64_t nanoseconds) {
    if (untimed_ == 0) return;
    samples_.add(nanoseconds);
    if (--untimed_ == 0) WorkerLines::say("samples " + std::exchange(samples_, {}).text());
}

}  // namespace quorate::bench
