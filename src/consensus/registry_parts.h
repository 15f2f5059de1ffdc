// Describes the operations of a registry transaction, for log entries and for Inspect requests.
#pragma once

#include <vector>

#include "consensus/fields.h"
#include "registry/changes.h"
#include "registry/limits.h"
#include "registry/path.h"

namespace quorate::consensus {

template <Mode mode>
void describe(Fields<schema_log::Access, mode> fields, registry::Access& access) {
    FIELD(Who, access.identity, registry::max_identity_bytes);
    FIELD(Rights, access.rights);
}

template <Mode mode>
void describe(Fields<schema_log::CreateNode, mode> fields, registry::Create& create) {
    FIELD(Data, create.data);
    FIELD(Lifetime, create.lifetime, registry::Lifetime::expiring);
    FIELD(Numbered, create.numbered);
    FIELD(MakeParents, create.make_parents);
    FIELD(ExpiresAfterMs, create.expires_after_ms);
    if (fields.carries(create.access)) LIST(Access, create.access, registry::max_access_entries);
}

template <Mode mode>
void describe(Fields<schema_log::SetStat, mode> fields, registry::SetStat& stat) {
    FIELD(ChildrenEver, stat.children_ever);
    FIELD(Version, stat.data_version);
    FIELD(AccessVersion, stat.access_version);
    FIELD(CreatedMs, stat.created_ms);
    FIELD(ChangedMs, stat.changed_ms);
}

template <Mode mode>
void describe(Fields<schema_log::RegistryPart, mode> fields, registry::Part& part) {
    const auto target = [&](std::string& path, std::int64_t* version = nullptr) {
        FIELD(Path, path, registry::max_path_bytes);
        if (version != nullptr) FIELD(Version, *version);
    };
    if (auto* set = CASE(Set, registry::Set, part)) {
        target(set->path, &set->version);
        FIELD(Set, set->data);
        FIELD(LacksData, set->lacks_data);
    } else if (auto* create = CASE(Create, registry::Create, part)) {
        target(create->path);
        RECORD(Create, *create);
        FIELD(LacksData, create->lacks_data);
    } else if (auto* remove = CASE(Remove, registry::Remove, part)) {
        target(remove->path, &remove->version);
        if (fields.writes()) fields.builder.setRemove();
    } else if (auto* check = CASE(Check, registry::Check, part)) {
        target(check->path, &check->version);
        if (fields.writes()) fields.builder.setCheck();
    } else if (auto* change = CASE(SetAccess, registry::SetAccess, part)) {
        target(change->path, &change->version);
        LIST(SetAccess, change->access, registry::max_access_entries);
    } else if (auto* stat = CASE(SetStat, registry::SetStat, part)) {
        target(stat->path);
        RECORD(SetStat, *stat);
    } else {
        reject("unknown registry operation");
    }
}

template <class Schema, Mode mode>
void describe_parts(Fields<Schema, mode>& fields, std::vector<registry::Part>& parts) {
    LIST(Parts, parts, registry::max_parts);
    fields.require(!parts.empty(), "a transaction has no operations");
}

}  // namespace quorate::consensus
