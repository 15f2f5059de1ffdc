#include "zookeeper/ensemble/access_list.h"

#include "zookeeper/ensemble/random_id.h"
#include "zookeeper/server/digest.h"

namespace quorate::ensemble {

namespace {

constexpr std::string_view digest_scheme = "digest:";

}  // namespace

bool is_identity(std::string_view identity) {
    if (!identity.starts_with(digest_scheme)) return false;
    identity.remove_prefix(digest_scheme.size());
    const std::size_t colon = identity.find(':');
    return colon != 0 && colon != identity.npos;
}

OwnUser::OwnUser()
    : credentials_("quorate-" + random_id().hex() + ":" + random_id().hex()),
      listed_(std::string(digest_scheme) + zookeeper::user_digest(credentials_)) {}

AccessVector::AccessVector(const std::vector<registry::Access>& list, const OwnUser& own)
    : list_(list) {
    if (list_.empty()) list_.push_back({std::string(registry::anyone), registry::may_do_all});
    for (registry::Access& each : list_) {
        if (each.identity == registry::own_session) each.identity = own.listed();
        // Split SCHEME:ID in place into two C strings.
        const std::size_t colon = each.identity.find(':');
        each.identity[colon] = '\0';
        entries_.push_back({each.rights, {each.identity.data(), each.identity.data() + colon + 1}});
    }
    vector_ = {static_cast<std::int32_t>(entries_.size()), entries_.data()};
}

std::vector<registry::Access> read_access(const ACL_vector& vector, const OwnUser& own) {
    std::vector<registry::Access> list;
    for (std::int32_t i = 0; i < vector.count; ++i) {
        const ACL& entry = vector.data[i];
        std::string identity = std::string(entry.id.scheme) + ":" + entry.id.id;
        if (identity == own.listed()) identity = registry::own_session;
        list.push_back({std::move(identity), static_cast<std::uint8_t>(entry.perms)});
    }
    const bool is_open = list.size() == 1 && list[0].identity == registry::anyone &&
                         list[0].rights == registry::may_do_all;
    return is_open ? std::vector<registry::Access>() : list;
}

}  // namespace quorate::ensemble
