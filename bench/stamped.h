// Parses a worker's "NUMBER NS" output: a term, token or count, followed by a timestamp.
#pragma once

#include <cstdint>
#include <sstream>
#include <string>

namespace quorate::bench {

struct Stamped {
    std::uint64_t number = 0;
    std::int64_t at_ns = 0;
};

inline Stamped read_stamped(const std::string& text) {
    std::istringstream words(text);
    Stamped stamped;
    words >> stamped.number >> stamped.at_ns;
    return stamped;
}

}  // namespace quorate::bench
