// Stored samples of each protocol level, one per line in hexadecimal. Every later version must
// decode them to the same values. README.md in this folder explains how to create a sample file.
#pragma once

#include <gtest/gtest.h>

#include <cstdlib>
#include <fstream>
#include <string>
#include <string_view>
#include <vector>

namespace quorate {

inline std::string to_hex(std::string_view bytes) {
    constexpr std::string_view digits = "0123456789abcdef";
    std::string text;
    for (const char each : bytes) {
        text += digits[static_cast<unsigned char>(each) >> 4];
        text += digits[static_cast<unsigned char>(each) & 15];
    }
    return text;
}

inline std::string from_hex(std::string_view text) {
    std::string bytes;
    for (std::size_t i = 0; i + 1 < text.size(); i += 2) {
        bytes += static_cast<char>(std::stoi(std::string(text.substr(i, 2)), nullptr, 16));
    }
    return bytes;
}

/// Returns the samples stored in `file`. `written` holds this version's encodings of the same
/// values, followed by any new samples. It replaces the file if QUORATE_WRITE_PROTOCOL is set.
inline std::vector<std::string> kept_bytes(const std::string& file,
                                           const std::vector<std::string>& written) {
    const std::string path = std::string(QUORATE_PROTOCOL) + '/' + file;
    if (std::getenv("QUORATE_WRITE_PROTOCOL") != nullptr) {
        std::ofstream anew(path);
        for (const std::string& each : written) anew << to_hex(each) << '\n';
    }
    std::vector<std::string> kept;
    std::ifstream lines(path);
    for (std::string line; std::getline(lines, line);) kept.push_back(from_hex(line));
    EXPECT_FALSE(kept.empty()) << path;
    EXPECT_LE(kept.size(), written.size()) << "a sample of a former version is missing";
    return kept;
}

}  // namespace quorate
