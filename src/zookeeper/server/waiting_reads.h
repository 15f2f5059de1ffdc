// What a client has asked to read behind changes that are not known yet: changes that it asked for
// later must not be seen by these reads, nor missed by the watches that they set.
//
// Where a later change has nothing to do with any of them, it need not wait.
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
    /// `body`: of the request.
    void add(Operation operation, std::string_view body) { count(operation, body, 1); }
    void remove(Operation operation, std::string_view body) { count(operation, body, -1); }

    bool empty() const { return of_all_ == 0 && by_path_.empty(); }
    bool would_notice(const registry::Part& part) const;

private:
    void count(Operation operation, std::string_view body, int by);
    /// Nothing: of several nodes, or of more than one and its children.
    static bool is_of_one(Operation operation);

    std::map<std::string, int, std::less<>> by_path_;
    int of_all_ = 0;
};

}  // namespace quorate::zookeeper
