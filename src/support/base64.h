// Base64 with padding (RFC 4648, section 4). Users of this header link libsodium.
#pragma once

#include <sodium.h>

#include <algorithm>
#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

namespace quorate::support {

inline std::string to_base64(std::string_view bytes) {
    constexpr int variant = sodium_base64_VARIANT_ORIGINAL;
    std::string text(sodium_base64_encoded_len(bytes.size(), variant), '\0');
    sodium_bin2base64(text.data(), text.size(),
                      reinterpret_cast<const unsigned char*>(bytes.data()), bytes.size(), variant);
    text.pop_back();  // the terminating zero
    return text;
}

/// Returns the decoded bytes, or nullopt if `text` is not in the canonical form that to_base64()
/// produces.
inline std::optional<std::string> from_base64(std::string_view text) {
    // libsodium 1.0.18 mistakes bytes above 127 for digits.
    if (std::ranges::any_of(text, [](unsigned char c) { return c > 127; })) return std::nullopt;
    std::string bytes(text.size() / 4 * 3, '\0');
    std::size_t size = 0;
    if (sodium_base642bin(reinterpret_cast<unsigned char*>(bytes.data()), bytes.size(), text.data(),
                          text.size(), nullptr, &size, nullptr,
                          sodium_base64_VARIANT_ORIGINAL) != 0) {
        return std::nullopt;
    }
    bytes.resize(size);
    return bytes;
}

}  // namespace quorate::support
