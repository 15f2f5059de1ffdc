// Who a client has shown to be, and what it may do with a node.
//
//   ClientRights rights("10.0.0.7");
//   rights.authenticate("digest", "ann:secret", {});
//   if (!rights.may(registry::may_read, node.access)) …
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "registry/access.h"
#include "zookeeper/server/records.h"

namespace quorate::zookeeper {

class ClientRights {
public:
    /// By which a client can show who it is.
    static constexpr std::array<std::string_view, 3> schemes = {"digest", "x509", "ip"};

    /// Of the client, in digits.
    explicit ClientRights(std::string_view address) : identities_{"ip:" + std::string(address)} {}

    /// `super_digest`: whose user may do all; empty: nobody. False: this doesn't show who it is.
    bool authenticate(std::string_view scheme, std::string_view credentials,
                      std::string_view super_digest);

    /// The client has shown a certificate that is `subject`'s.
    void show_certificate(std::string_view subject);

    /// No access list holds for it, whoever it is.
    void allow_all() { may_do_all_ = true; }

    /// Whether it has an identity of that scheme.
    bool has(std::string_view scheme) const;
    bool may(std::uint8_t rights, const registry::Shared<registry::AccessList>& list) const;
    bool may(std::uint8_t rights, const std::vector<registry::Access>& list) const;

    /// SCHEME:ID each.
    const std::vector<std::string>& identities() const { return identities_; }
    /// With them, and those of a list that mean this client's address among others.
    void add_networks(const registry::Shared<registry::AccessList>& list,
                      std::vector<std::string>& identities) const;

    /// An access list as a client writes it; "auth" in it stands for who it has shown to be.
    /// Nothing: it is unusable. Anyone may do anything: it is empty.
    std::optional<std::vector<registry::Access>> read_list(RecordReader& reader) const;

private:
    bool add(std::string identity);
    bool is_in(std::string_view who) const;
    bool matches(std::string_view who) const;

    std::vector<std::string> identities_;  ///< the address first
    bool may_do_all_ = false;
};

}  // namespace quorate::zookeeper
