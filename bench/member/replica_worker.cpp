#include "bench/member/replica_worker.h"

#include <cstdio>

#include "bench/bench.h"
#include "bench/stopwatch.h"
#include "bench/worker_lines.h"

namespace quorate::bench {

ReplicaWorker::ReplicaWorker(Group& group) : group_(group), replica_(group, "bench", *this) {
    // Reserve the maximum state size, or reallocations would be measured as the library's memory
    // use. Reserved pages are not resident until they are written.
    state_.reserve(256 << 20);
    replica_.on_error([](const Error& error) { throw Failed(error.message); });
    replica_.on_current([this](bool current) {
        if (!current) return;
        WorkerLines::say("current " + std::to_string(state_.size()) + ' ' +
                         std::to_string(monotonic_ns()));
    });
}

std::string ReplicaWorker::apply(std::string_view command, const CommandInfo& /*info*/) {
    state_.replace(command.starts_with('+') ? state_.size() : 0, command.size(), command);
    return {};
}

void ReplicaWorker::grow(std::uint64_t bytes) {
    while (state_.size() < bytes) {
        const auto done = group_.await(replica_.submit(std::string(64 << 10, '+')));
        if (!done) count_failure(done.error());
    }
    WorkerLines::say("grown " + std::to_string(state_.size()));
}

void ReplicaWorker::turn() {
    for (; outstanding_ < load_; ++outstanding_) {
        const Request request = submit(std::string(256, '.'), [this](const RequestDone& done) {
            --outstanding_;
            if (done.error) return count_failure(*done.error);
            ++completed_;
        });
        if (!request) return count_failure(request.error());
    }
}

void ReplicaWorker::count_failure(const Error& error) {
    if (failed_++ > 0) return;
    std::fprintf(stderr, "quorate bench: submit() failed (further failures are only counted): %s\n",
                 error.message.c_str());
}

void ReplicaWorker::print_counts() const {
    WorkerLines::say("counts " + std::to_string(completed_) + ' ' + std::to_string(failed_) + ' ' +
                     std::to_string(group_.status().term) + ' ' + std::to_string(monotonic_ns()));
}

}  // namespace quorate::bench
