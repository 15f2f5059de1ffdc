// Reads small files that an operator has named, such as settings and passwords.
#pragma once

#include <cerrno>
#include <cstddef>
#include <fstream>
#include <string>
#include <system_error>
#include <utility>

#include "quorate/result.h"
#include "support/text_encoding.h"

namespace quorate::support {

/// Returns the contents of `file`. Errors: bad_argument, if the file is empty, unreadable or larger
/// than 1 MiB.
inline Result<std::string> read_short_file(const std::string& file) {
    const auto wrong = [](const std::string& why) { return Error{ErrorCode::bad_argument, why}; };
    // The size limit keeps this function from reading an endless file, such as /dev/zero, forever.
    constexpr std::size_t most_bytes = std::size_t{1} << 20;
    std::string text(most_bytes + 1, '\0');
    std::ifstream in(file);
    in.read(text.data(), static_cast<std::streamsize>(text.size()));
    text.resize(static_cast<std::size_t>(in.gcount()));
    if (!in.is_open() || in.bad()) {
        return wrong("cannot read " + file + ": " + std::generic_category().message(errno));
    }
    if (text.empty()) return wrong(file + " is empty");
    if (text.size() > most_bytes) return wrong(file + " is larger than the limit of 1 MiB");
    return text;
}

/// Returns the first line of `file` in UTF-8. Errors: those of read_short_file() and decode_text().
inline Result<std::string> read_password_file(const std::string& file) {
    auto bytes = read_short_file(file);
    if (!bytes) return bytes;
    const auto text = decode_text(std::move(*bytes));
    if (!text) return Error{ErrorCode::bad_argument, file + ' ' + text.error().message};
    return text->substr(0, text->find_first_of("\r\n"));
}

}  // namespace quorate::support
