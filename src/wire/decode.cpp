// Bytes to frames. Everything is checked here, once: what leaves this room is whole and within
// limits.
#include "base/text.h"
#include "consensus/flat_message.h"
#include "wire/codec.h"
#include "wire/frame_reader.h"
#include "wire/prefix.h"

namespace quorate::wire {

namespace {

DecodeError garbage(std::string detail) {
    return {Drop::garbage, std::move(detail)};
}

/// Returns an error unless the caller accepts the frames of the group `named`.
std::optional<DecodeError> check_group(std::string_view named, std::string_view group) {
    if (!group.empty() && named == group) return std::nullopt;
    if (!base::is_group_name(named)) return garbage("invalid group name");
    if (!group.empty()) return DecodeError{Drop::other_group, std::string(named)};
    return std::nullopt;
}

void read_header(capn::Frame::Reader root, std::string_view group, Header& header) {
    header.group = group;
    header.incarnation = consensus::read_id<IncarnationId>(root.getIncarnation());
    header.sender = consensus::read_id<MemberId>(root.getSender());
    header.receiver = consensus::read_id<MemberId>(root.getReceiver());
    header.run = root.getRun();
    header.token = root.getToken();
    header.receiver_run = root.getReceiverRun();
    header.reads_packed = root.getReadsPacked();
    require(static_cast<bool>(header.sender), "missing sender id");
}

/// May throw. `bytes` is aligned.
std::optional<DecodeError> read_frame(const Payload& bytes, std::string_view group,
                                      const DecodeLimits& limits, Frame& frame) {
    const FrameReader reader(bytes.owner(), limits);
    if (!bytes.view().starts_with(prefix)) {
        const FlatParts parts(bytes.view());
        if (auto error = check_group(parts.group, group)) return error;
        read_header(parts.root, parts.group, frame.header);
        reader.read_flat_body(parts, frame.body);
        return std::nullopt;
    }
    consensus::FlatReader message(bytes.view().substr(prefix_bytes));
    const auto root = message.root<capn::Frame>();
    const std::string_view named = consensus::view(root.getGroup());
    // Who asks from outside need not know the name: one member listens at one endpoint.
    const bool unnamed = named.empty() && root.getBody().isInspect();
    if (auto error = unnamed ? std::nullopt : check_group(named, group)) return error;
    read_header(root, named, frame.header);
    reader.read_body(root.getBody(), frame.body);
    return std::nullopt;
}

/// Returns the reason for rejecting `bytes`, if its size or its prefix is one.
std::optional<DecodeError> check_prefix(std::string_view bytes, const DecodeLimits& limits) {
    if (bytes.size() > limits.frame_bytes)
        return DecodeError{Drop::too_large, std::to_string(bytes.size()) + " bytes"};
    const auto version = version_of(bytes);
    if (!version) return garbage("not a Quorate frame");
    if (*version != protocol_version)
        return DecodeError{Drop::other_version, "version " + std::to_string(*version)};
    return std::nullopt;
}

}  // namespace

std::variant<Frame, DecodeError> decode(const Payload& bytes, std::string_view group,
                                        const DecodeLimits& limits) {
    std::variant<Frame, DecodeError> decoded;
    try {
        std::optional<DecodeError> error = check_prefix(bytes.view(), limits);
        if (!error)
            error = read_frame(consensus::align(bytes), group, limits, std::get<Frame>(decoded));
        if (error) decoded = std::move(*error);
    } catch (const consensus::Invalid& invalid) {
        decoded = garbage(invalid.what);
    } catch (const kj::Exception& exception) {
        decoded = garbage(exception.getDescription().cStr());
    }
    return decoded;
}

}  // namespace quorate::wire
