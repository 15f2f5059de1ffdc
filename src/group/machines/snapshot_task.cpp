#include "group/machines/snapshot_task.h"

#include <memory>
#include <mutex>
#include <utility>

#include "group/machines/reply_digests.h"

namespace quorate::group {

void SnapshotTask::cancel() {
    if (fork_.in_child()) return;
    const std::lock_guard lock(mutex_);
    input_ = {};
    is_done_ = true;
}

void SnapshotTask::run() {
    const std::lock_guard lock(mutex_);
    if (is_done_) return;
    auto bytes = std::make_unique<std::string>();
    output_.exception = exception_of([&] { *bytes = input_.serialize(); });
    const std::string_view view = *bytes;
    output_.is_initial = input_.initial_state && view == input_.initial_state->view();
    if (input_.needs_checksum) output_.checksum = keyed_checksum(view);
    const auto free = [background = input_.background](const std::string* owned) {
        background ? background([owned] { delete owned; }) : delete owned;
    };
    output_.bytes = Payload(view, std::shared_ptr<const std::string>(bytes.release(), free));
    input_ = {};
    is_done_ = true;
}

}  // namespace quorate::group
