// Converts ACLs and identities between the registry's form and ZooKeeper's.
//
// ZooKeeper identifies users by password and has no equivalent of session:own, the identity of the
// component that owns a znode. To emulate it, each component also authenticates as a digest user of
// its own, with a random name and password.
#pragma once

#include <zookeeper/zookeeper.h>

#include <string>
#include <string_view>
#include <vector>

#include "registry/access.h"

namespace quorate::ensemble {

/// Returns true if `identity` has the form "digest:USER:PASSWORD", the only form with which this
/// client can authenticate to an ensemble.
bool is_identity(std::string_view identity);

/// The randomly generated digest user that represents this component.
class OwnUser {
public:
    OwnUser();
    /// Returns the credentials in the form "USER:PASSWORD".
    const std::string& credentials() const { return credentials_; }
    /// Returns the identity as it appears in ACLs: "digest:USER:DIGEST".
    const std::string& listed() const { return listed_; }

private:
    std::string credentials_;
    std::string listed_;
};

/// An ACL in the format of the ZooKeeper C library. The pointer from get() is valid for the
/// lifetime of this object.
class AccessVector {
public:
    /// An empty `list` becomes the open ACL, which grants all permissions to everyone.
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
