// Access lists and identities as ZooKeeper has them.
//
// It knows users by their passwords, and has nothing like session:own, the component whose node it
// is. So each component is a user of its own beside all others, whose password nobody else has.
#pragma once

#include <zookeeper/zookeeper.h>

#include <string>
#include <string_view>
#include <vector>

#include "registry/access.h"

namespace quorate::ensemble {

/// Whether an ensemble lets somebody be that: "digest:USER:PASSWORD".
bool is_identity(std::string_view identity);

/// The component as a user that nobody else is.
class OwnUser {
public:
    OwnUser();
    /// "USER:PASSWORD"
    const std::string& credentials() const { return credentials_; }
    /// As it stands in access lists.
    const std::string& listed() const { return listed_; }

private:
    std::string credentials_;
    std::string listed_;
};

/// Valid as long as it lives.
class AccessVector {
public:
    /// An empty list lets anyone do anything.
    AccessVector(const std::vector<registry::Access>& list, const OwnUser& own);
    AccessVector(const AccessVector&) = delete;
    AccessVector& operator=(const AccessVector&) = delete;
    const ACL_vector* get() const { return &vector_; }

private:
    std::vector<registry::Access> list_;
    std::vector<ACL> entries_;
    ACL_vector vector_{};
};

std::vector<registry::Access> read_access(const ACL_vector& vector, const OwnUser& own);

}  // namespace quorate::ensemble
