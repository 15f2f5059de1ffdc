// Keys as text, and the files that hold them:
//
//   # Quorate secret key: whoever has it is this member. Never pass it on.
//   secret-key = rq:rM>}U?@Lns47E1%kR.o@n%FcmmsL/@{H8]yf7
//
// Lines that begin with # are comments; a key itself may hold one, but no blank. Files are read as
// people save them: also as UTF-16, in quotes, with a comment behind the key. What users call is in
// quorate/security.h. Any thread; reads and writes small files.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <system_error>

#include "base/public_key.h"
#include "quorate/security.h"

namespace quorate::net {

using base::PublicKey;

/// 40 characters.
std::string to_text(const PublicKey& key);
/// Nothing if it is no key.
std::optional<PublicKey> parse_key(const std::string& text);
/// The public key that belongs to a secret one.
std::optional<PublicKey> public_key_of(const std::string& secret_key);

/// The value of `NAME = VALUE` in a key file's content; nothing if it isn't there exactly once.
std::optional<std::string> find_value(std::string_view content, std::string_view name);
/// Returns the content of `file` as support::decode_text() does. Fails if `file` is not a regular
/// file of up to 4 KiB, and also sets `error` if a system call fails. With `may_be_binary`,
/// returns binary data unchanged.
Result<std::string> read_small_file(const std::string& file, std::error_code& error,
                                    bool may_be_binary = false);

inline constexpr const char* public_key_name = "public-key";
inline constexpr const char* secret_key_name = "secret-key";

}  // namespace quorate::net
