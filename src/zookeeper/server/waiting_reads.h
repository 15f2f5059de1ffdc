// Tracks a client's reads that are queued behind its unfinished writes. If the client then sends a
// write that affects a queued read, that write must wait. Otherwise the read could observe the
// later write, or the watch that the read sets could miss it. Other writes need not wait.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <string>
#include <string_view>

#include "registry/changes.h"
#include "zookeeper/server/protocol.h"

namespace quorate::zookeeper {

class WaitingReads {
public:
    /// Registers a queued read. `body` holds the request's encoded arguments.
    void add(Operation operation, std::string_view body) { count(operation, body, 1); }
    void remove(Operation operation, std::string_view body) { count(operation, body, -1); }

    bool empty() const { return of_all_ == 0 && by_path_.empty(); }
    bool would_notice(const registry::Part& part) const;

private:
    void count(Operation operation, std::string_view body, int by);
    /// Returns true if `operation` reads only a single znode or the list of its children.
    static bool is_of_one(Operation operation);

    std::map<std::string, int, std::less<>> by_path_;
    int of_all_ = 0;
};

}  // namespace quorate::zookeeper
