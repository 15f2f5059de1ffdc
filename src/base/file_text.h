// Normalizes the encoding and line endings of hand-edited text files. Thread-safe; performs no I/O.
#pragma once

#include <string>

namespace quorate::base {

/// Returns a file's contents as UTF-8 with \n line endings and no byte-order mark, converting from
/// UTF-16 if necessary. Returns `bytes` unchanged if they are not text.
std::string as_text(std::string bytes);

}  // namespace quorate::base
