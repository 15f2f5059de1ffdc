// The target ensemble of a copy. This class discovers what its servers accept and which identities
// the copier has there, and issues each kind of write.
//
//   Target target(sides, options);
//   target.probe_capabilities();
//   target.make("/web", data, list, [](Code code) { … });
//   sides.await();
//
// The write functions that take a callback queue their requests, and the callbacks run during
// Sides::await(). In a dry run, nothing is written and each callback immediately receives Code::ok.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>

#include "zookeeper/copying/request_limit.h"
#include "zookeeper/copying/sides.h"

namespace quorate::copying {

class Target {
public:
    using Callback = std::function<void(Code)>;
    using Data = std::optional<std::string>;

    /// The child that raise_next_number() creates and removes.
    static constexpr const char* scratch_child = "/.quorate-copy";

    Target(Sides& sides, const CopyOptions& options)
        : sides_(sides), options_(options), limit_(sides) {}

    /// Queries the copier's identities and whether the servers support set_stat. Blocks until they
    /// respond.
    void probe_capabilities();
    /// Creates the missing ancestors of the copied subtree, and waits for the responses.
    void make_parents();

    /// Returns true if the target runs Quorate, whose set_stat extension can set a znode's
    /// versions, times and sequence counter.
    bool supports_set_stat() const { return supports_set_stat_; }
    /// Returns a source ACL with its identities mapped according to CopyOptions::identities.
    Acl translated(const Acl& list) const;

    // find_objection(), fits_create(), fits_set() and denies() may wait for the servers. They
    // modify nothing, so dry runs use them too.
    /// Returns the reason why the target cannot store a znode with this path and ACL, or nullopt if
    /// it can. Does not check the request limit; fits_create() does.
    std::optional<std::string> find_objection(std::string_view path, const Acl& list);
    /// Returns true if a create request with this much data is within the target's request limit.
    bool fits_create(std::string_view path, std::size_t data_bytes, const Acl& list);
    /// Returns true if a setData request with this much data is within the target's request limit.
    bool fits_set(std::string_view path, std::size_t data_bytes);
    /// Returns true if the servers deny the copier an operation on `path`. `right` selects the
    /// operation by its permission: CREATE, DELETE, WRITE or ADMIN. `node` is the znode's state on
    /// the target. The test is a request that is built to fail.
    bool denies(std::uint8_t right, std::string_view path, const ZnodeState& node);
    /// Forgets the rejected sizes and identities, because the servers may have been reconfigured.
    void forget_rejections();

    /// Returns true if the ACL `list` is known to grant the copier all permissions in `rights`.
    bool may(std::uint8_t rights, const Acl& list) const;
    /// Returns the temporary ACL for a znode whose real ACL would lock the copier out. It grants
    /// all permissions to the copier's first identity, and is empty if the copier has no identity.
    Acl working_list();

    void make(std::string_view path, const Data& data, const Acl& list, Callback callback);
    void remove(std::string_view path, std::uint32_t version, Callback callback);
    /// Writes the znode repeatedly so that its version rises from `version` by `steps` (at least 1)
    /// and it ends up holding `data`. Calls `callback` once per request. May wait for responses.
    void set_data(std::string_view path, const Data& data, std::uint32_t version,
                  std::uint32_t steps, const Callback& callback);
    void set_list(std::string_view path, const Acl& list, std::uint32_t access_version,
                  Callback callback);
    /// Sets the znode's versions, times and sequence counter. Requires supports_set_stat().
    void set_numbers(std::string_view path, const ZnodeState& numbers, Callback callback);
    /// Advances the znode's sequence counter by repeatedly creating and deleting a child. It does
    /// so `steps` times, or fewer if that many do not fit into one multi. May wait for responses.
    void raise_next_number(std::string_view path, std::uint32_t steps, Callback callback);

private:
    bool accepts_identity(const std::string& identity);
    std::size_t transaction_bytes();
    /// Sends a request, even in a dry run, and waits for its outcome.
    Code call(Operation operation, std::string_view body);
    void change(Operation operation, std::string_view body, Callback callback,
                Link::Repeat repeat = Link::Repeat::after_a_break);

    Sides& sides_;
    const CopyOptions& options_;
    RequestLimit limit_;
    std::map<std::string, bool> accepted_identities_;
    bool supports_set_stat_ = false;
    bool is_super_user_ = false;
    /// The copier's identities on the target, digest logins first.
    std::vector<std::string> identities_;
    bool has_warned_of_address_ = false;
};

}  // namespace quorate::copying
