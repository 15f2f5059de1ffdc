// A frame that is to be sent. Plain values.
#pragma once

#include <array>
#include <string>
#include <string_view>
#include <utility>

#include "quorate/events.h"

namespace quorate::base {

/// Frames that several receivers get differ at the beginning alone: the rest is held once for all
/// of them. The rest may also be the long payload that ends a frame, which is then not copied.
struct OutgoingFrame {
    Payload beginning;
    Payload rest = {};
    std::size_t padding = 0;  ///< zero bytes after `rest`, up to the next word: at most 7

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
