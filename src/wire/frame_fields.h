// Describes the bodies of frames, as consensus/fields.h explains. Only decoding uses `limits`.
#pragma once

#include <wire.capnp.h>

#include <string_view>

#include "base/endpoint.h"
#include "base/text.h"
#include "consensus/shared_fields.h"
#include "wire/codec.h"

namespace quorate::wire {

namespace capn = schema::wire;

using consensus::Fields;
using consensus::max_epoch;
using consensus::Mode;
using consensus::require;
using consensus::required;
using consensus::valid_time;

/// Counts MemberOptions::advertise and MemberOptions::also_advertise.
inline constexpr std::size_t max_endpoints_per_member = 4;

inline bool is_endpoint_or_empty(std::string_view text) {
    return text.empty() || base::is_dialable(text);
}

/// Returns whether `text` is a message that is safe to print on a terminal.
inline bool is_sentence(std::string_view text) {
    constexpr std::size_t max_bytes = 2000;
    return text.size() <= max_bytes && base::count_printable(text);
}

/// Covers all bodies except RaftFrame, Proposals and AppMessages.
template <Mode mode>
void describe(Fields<capn::Frame::Body, mode> fields, Body& body, const DecodeLimits& limits);

// discovery_fields.cpp
void describe(Fields<capn::LogEnd> fields, LogEnd& end);
void describe(Fields<capn::Introduction> fields, Introduction& self,
              std::uint64_t* keys_digest = nullptr);
void describe(Fields<capn::Contact> fields, Contact& contact);
void describe(Fields<capn::Hello> fields, Hello& hello, const DecodeLimits& limits);
void describe(Fields<capn::Hello> fields, HelloReply& reply, const DecodeLimits& limits);
void describe(Fields<capn::Beacon> fields, Beacon& beacon);

// inspect_fields.cpp
void describe(Fields<capn::Inspect> fields, Inspect& request);
void describe(Fields<capn::RegistryPage> fields, RegistryPage& page);
void describe(Fields<capn::ChangeDone> fields, RequestDone& done);

// inspection_fields.cpp
void describe(Fields<capn::Inspection> fields, Inspection& inspection, const DecodeLimits& limits);

}  // namespace quorate::wire
