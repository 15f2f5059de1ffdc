// Filters incoming frames. A frame must belong to this group, and any receiver that it names must
// be this member. Raft messages, proposals and other frames that are specific to an incarnation
// must come from the incarnation that this member is in or is joining. Dropped frames are counted
// by cause, except those that this member sent itself.
//
//   if (const auto frame = gate.read(bytes); frame && gate.lets_in(frame->header, frame->body)) …
#pragma once

#include <optional>

#include "group/core/services.h"
#include "group/membership/access.h"
#include "group/membership/joining.h"

namespace quorate::group {

class FrameGate : Services {
public:
    FrameGate(const Services& services, const Joining& joining, Access& access)
        : Services(services), joining_(joining), access_(access) {}

    /// Decodes `bytes`. Returns nullopt if the frame is malformed, too large, or belongs to another
    /// group or protocol version.
    std::optional<wire::Frame> read(const Payload& bytes);
    /// Returns whether the frame's sender, receiver and incarnation are acceptable.
    bool lets_in(const wire::Header& header, const wire::Body& body);

private:
    const Joining& joining_;
    Access& access_;
};

}  // namespace quorate::group
