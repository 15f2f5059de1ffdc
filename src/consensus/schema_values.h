// Converts ids, enumerations and bytes to and from Cap'n Proto, for fields.h and for the codecs
// that are written by hand. Only code that encodes or decodes should include it.
#pragma once

#include <capnp/blob.h>

#include <span>
#include <string>
#include <string_view>

#include "base/time.h"
#include "log.capnp.h"
#include "quorate/id.h"

namespace quorate::consensus {

namespace schema_log = ::quorate::schema::log;

// ---- ids: every group `id { high, low }` in the schemas has a type of its own ----
template <class SomeId, class Reader>
SomeId read_id(const Reader& reader) {
    return SomeId{reader.getHigh(), reader.getLow()};
}
template <class Builder, class SomeId>
void write_id(Builder builder, const SomeId& id) {
    builder.setHigh(id.high);
    builder.setLow(id.low);
}

inline void write_ids(capnp::List<schema_log::Id>::Builder builder, std::span<const MemberId> ids) {
    for (unsigned i = 0; i < ids.size(); ++i) write_id(builder[i], ids[i]);
}

/// Returns false if the list has more than `max_count` ids.
template <class Ids>
bool read_ids(capnp::List<schema_log::Id>::Reader reader, std::size_t max_count, Ids& ids) {
    if (reader.size() > max_count) return false;
    ids.reserve(reader.size());
    for (const auto id : reader) ids.push_back(read_id<MemberId>(id));
    return true;
}

// ---- enumerations: same order in the schema and in the headers ----
template <class To, class From>
To to_schema(From value) {
    return static_cast<To>(value);
}
/// False for a number that the enumeration doesn't know; `last` is the greatest that it does.
template <class To, class From>
bool read_enum(From raw, To last, To& value) {
    value = static_cast<To>(raw);
    return static_cast<std::uint64_t>(raw) <= static_cast<std::uint64_t>(last);
}

/// A list's length, as Cap'n Proto takes it.
constexpr unsigned count_of(std::size_t size) {
    return static_cast<unsigned>(size);
}

// ---- bytes ----
inline std::string_view view(capnp::Data::Reader data) {
    return {reinterpret_cast<const char*>(data.begin()), data.size()};
}
inline std::string_view view(capnp::Text::Reader text) {
    return {text.begin(), text.size()};
}
inline capnp::Data::Reader as_data(std::string_view bytes) {
    return {reinterpret_cast<const kj::byte*>(bytes.data()), bytes.size()};
}
template <class Allocator>
capnp::Text::Reader as_text(
    const std::basic_string<char, std::char_traits<char>, Allocator>& text) {
    return {text.c_str(), text.size()};
}

}  // namespace quorate::consensus
