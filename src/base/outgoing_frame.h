// Defines OutgoingFrame, a value type that holds the bytes of a frame to send.
#pragma once

#include <array>
#include <string>
#include <string_view>
#include <utility>

#include "quorate/events.h"

namespace quorate::base {

/// A frame whose bytes are `beginning`, then `rest`, then the padding. The split avoids copies:
/// frames for several receivers can share the same `rest`, or `rest` can refer to a large payload
/// at the end of the frame.
struct OutgoingFrame {
    Payload beginning;
    Payload rest = {};
    std::size_t padding = 0;  ///< zero bytes after `rest`, to a word boundary (0 to 7)

    OutgoingFrame(Payload whole) : beginning(std::move(whole)) {}
    OutgoingFrame(Payload own, Payload shared, std::size_t zeros = 0)
        : beginning(std::move(own)), rest(std::move(shared)), padding(zeros) {}
    std::size_t size() const { return beginning.size() + rest.size() + padding; }
    /// Returns the frame's bytes in order. Any part may be empty.
    std::array<std::string_view, 3> parts() const {
        return {beginning.view(), rest.view(), std::string_view("\0\0\0\0\0\0\0", padding)};
    }
    Payload whole() const {
        if (rest.size() == 0) return beginning;
        std::string bytes;
        bytes.reserve(size());
        for (const std::string_view part : parts()) bytes += part;
        return Payload(std::move(bytes));
    }
};

}  // namespace quorate::base
