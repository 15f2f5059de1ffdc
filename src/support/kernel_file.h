// Reads the files of /proc and /sys, whose size is unknown in advance.
#pragma once

#include <array>
#include <cstddef>
#include <cstdio>
#include <memory>
#include <string>

namespace quorate::support {

/// Returns the contents of a file, or an empty string if it cannot be read.
inline std::string read_kernel_file(const std::string& path) {
    const std::unique_ptr<FILE, int (*)(FILE*)> file(std::fopen(path.c_str(), "re"), std::fclose);
    std::string text;
    std::array<char, 4096> chunk{};
    for (std::size_t length = chunk.size(); file && length == chunk.size();) {
        length = std::fread(chunk.data(), 1, chunk.size(), file.get());
        text.append(chunk.data(), length);
    }
    return text;
}

}  // namespace quorate::support
