// Bounds the memory that a std::string retains when it is reused as a buffer.
#pragma once

#include <cstddef>
#include <string>

namespace quorate::base {

/// Clears `buffer`, and frees its memory if its capacity exceeds `most_kept` bytes. Assigning an
/// empty string would not free the memory.
inline void empty_buffer(std::string& buffer, std::size_t most_kept) {
    if (buffer.capacity() > most_kept) std::string().swap(buffer);
    buffer.clear();
}

}  // namespace quorate::base
