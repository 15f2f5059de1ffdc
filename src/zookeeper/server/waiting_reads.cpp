#include "zookeeper/server/waiting_reads.h"

#include "registry/path.h"
#include "zookeeper/server/changes.h"
#include "zookeeper/server/records.h"

namespace quorate::zookeeper {

bool WaitingReads::is_of_one(Operation operation) {
    switch (operation) {
        case Operation::exists:
        case Operation::get_data:
        case Operation::get_access:
        case Operation::get_children:
        case Operation::get_children_and_stat:
            return true;
        default:
            return false;
    }
}

void WaitingReads::count(Operation operation, std::string_view body, int by) {
    if (!is_of_one(operation)) {
        of_all_ += by;
        return;
    }
    const std::string_view path = RecordReader(body).buffer();
    const auto found = by_path_.find(path);
    if (found == by_path_.end()) {
        by_path_.emplace(path, by);
    } else if ((found->second += by) == 0) {
        by_path_.erase(found);
    }
}

bool WaitingReads::would_notice(const registry::Part& part) const {
    if (empty()) return false;
    const std::string_view path = path_of(part);
    return of_all_ > 0 || by_path_.contains(path) ||
           (path.starts_with('/') && by_path_.contains(registry::parent_of(path)));
}

}  // namespace quorate::zookeeper
