#include "net/security/key_files.h"

#include <fcntl.h>
#include <sodium.h>
#include <sys/stat.h>
#include <unistd.h>
#include <zmq.h>

#include <algorithm>
#include <array>
#include <cctype>
#include <cerrno>
#include <system_error>
#include <utility>
#include <vector>

#include "net/addresses/address.h"
#include "support/safe_text.h"
#include "support/text_encoding.h"
#include "support/trim.h"

namespace quorate::net {

namespace {

constexpr std::size_t key_characters = 40;
constexpr std::size_t max_file_bytes = 4096;

std::string reason(int error) {
    return std::generic_category().message(error);
}

using support::trimmed;

/// Removes the first line of `rest` and returns it. A line ends in LF, CRLF or CR.
std::string_view take_line(std::string_view& rest) {
    const std::string_view line = rest.substr(0, rest.find_first_of("\r\n"));
    rest.remove_prefix(line.size());
    if (rest.starts_with('\r')) rest.remove_prefix(1);
    if (rest.starts_with('\n')) rest.remove_prefix(1);
    return line;
}

/// Names as people write them: `Secret_Key` is `secret-key`.
bool is_called(std::string_view written, std::string_view name) {
    const auto plain = [](char c) {
        return c == '_' ? '-' : static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
    };
    return std::equal(written.begin(), written.end(), name.begin(), name.end(),
                      [&](char a, char b) { return plain(a) == b; });
}

/// Without quotes around it and a comment behind it: a key has neither blanks nor quotes.
std::string_view bare(std::string_view value) {
    const std::size_t blank = value.find_first_of(" \t");
    if (blank != std::string_view::npos) {
        const std::string_view rest = trimmed(value.substr(blank));
        if (rest.starts_with('#') || rest.starts_with(';')) value = value.substr(0, blank);
    }
    const bool quoted = value.size() >= 2 && value.front() == value.back() &&
                        (value.front() == '"' || value.front() == '\'');
    return quoted ? value.substr(1, value.size() - 2) : value;
}

/// The values of all lines `NAME = VALUE`, with their numbers.
std::vector<std::pair<std::size_t, std::string>> values_of(std::string_view content,
                                                           std::string_view name) {
    std::vector<std::pair<std::size_t, std::string>> values;
    for (std::size_t number = 1; !content.empty(); ++number) {
        const std::string_view line = trimmed(take_line(content));
        const std::size_t equals = line.find('=');
        if (line.starts_with('#') || equals == std::string_view::npos) continue;
        if (!is_called(trimmed(line.substr(0, equals)), name)) continue;
        values.emplace_back(number, bare(trimmed(line.substr(equals + 1))));
    }
    return values;
}

/// What makes a first line that is probably no token; nothing if it may be one. What people write
/// around it would be part of it, and that without a word.
const char* why_no_token(std::string_view line) {
    const char first = line.front();
    if (line.starts_with("# ") || line.starts_with("; ")) return "is a comment";
    if (line.find(" # ") != line.npos || line.find(" ; ") != line.npos) {
        return "has a trailing comment, which would become part of the token";
    }
    if (line.size() > 1 && first == line.back() && (first == '"' || first == '\'')) {
        return "is in quotes, which would become part of the token";
    }
    const std::size_t sign = line.find_first_of("=:");
    if (sign != std::string_view::npos && is_called(trimmed(line.substr(0, sign)), "token")) {
        return "is a name and a value";
    }
    return nullptr;
}

/// Makes a file that was not there; 0, or why it couldn't.
int write_new_file(const std::string& file, mode_t mode, const std::string& content) {
    const Fd fd(
        [&] { return ::open(file.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, mode); });
    if (!fd) return errno;
    const ssize_t written = write(fd.get(), content.data(), content.size());
    const bool whole = written == static_cast<ssize_t>(content.size()) && fsync(fd.get()) == 0;
    if (whole) return 0;
    const int error = written < 0 ? errno : EIO;
    unlink(file.c_str());
    return error;
}

Error cannot_write(const std::string& file, int error) {
    if (error == EEXIST) {
        return Error{ErrorCode::bad_argument, file +
                                                  " already exists, and key and token files are "
                                                  "never overwritten: choose another name"};
    }
    return Error{ErrorCode::bad_argument,
                 "cannot write " + support::excerpt(file) + ": " + reason(error)};
}

/// The secret that `find` sees in the file's content, if that is nobody else's business.
template <class Find>
Result<std::string> read_secret(const std::string& option, const std::string& file,
                                const Find& find, bool may_be_binary = false) {
    struct stat state {};
    if (stat(file.c_str(), &state) != 0) {
        return Error{ErrorCode::bad_argument,
                     option + " (" + support::excerpt(file) + ") cannot be read: " + reason(errno)};
    }
    std::error_code error;
    const auto content = read_small_file(file, error, may_be_binary);
    if (!content) {
        return Error{ErrorCode::bad_argument,
                     option + " (" + support::excerpt(file) + ") " + content.error().message};
    }
    Result<std::string> secret = find(*content);
    // Only then: nobody should protect a file that is the wrong one.
    if (secret && (state.st_mode & S_IROTH) != 0) {
        return Error{ErrorCode::bad_argument,
                     option + " (" + support::excerpt(file) +
                         ") is readable by all users: restrict it with chmod 600"};
    }
    return secret;
}

Result<std::string> find_secret_key(const std::string& file, const std::string& content) {
    const auto values = values_of(content, secret_key_name);
    const auto refuse = [&](const std::string& why) {
        return Error{ErrorCode::bad_argument,
                     "Security::secret_key (" + support::excerpt(file) + ")" + why};
    };
    if (values.empty() && find_value(content, public_key_name)) {
        return refuse(" contains a public key: the secret key is in the file without .pub");
    }
    if (values.empty())
        return refuse(" contains no secret key: generate one with quorate keygen FILE");
    if (values.size() > 1) {
        return refuse(", line " + std::to_string(values[1].first) +
                      ": found a second secret key; expected only one");
    }
    const auto& [line, key] = values.front();
    // Never the key itself: sentences end up in logs.
    if (!public_key_of(key)) {
        return refuse(
            ", line " + std::to_string(line) +
            ": invalid secret key; expected 40 characters, as written by quorate keygen FILE");
    }
    return key;
}

Result<std::string> find_token(const std::string& file, std::string_view content) {
    // A token may be binary, so a CR within it does not end it.
    const std::string token(trimmed(content.substr(0, content.find('\n'))));
    if (token.empty()) {
        return Error{ErrorCode::bad_argument,
                     "Security::token (" + support::excerpt(file) +
                         ") has an empty first line: expected the token there"};
    }
    if (const char* why = why_no_token(token)) {
        return Error{ErrorCode::bad_argument, "Security::token (" + support::excerpt(file) +
                                                  "), line 1 " + why +
                                                  ": the first line must contain only the token"};
    }
    return token;
}

}  // namespace

std::string to_text(const PublicKey& key) {
    char text[key_characters + 1] = {};
    zmq_z85_encode(text, key.bytes.data(), key.bytes.size());
    return text;
}

std::optional<PublicKey> parse_key(const std::string& text) {
    PublicKey key;
    if (text.size() != key_characters) return std::nullopt;
    if (zmq_z85_decode(key.bytes.data(), text.c_str()) == nullptr || !key) return std::nullopt;
    return key;
}

std::optional<PublicKey> public_key_of(const std::string& secret_key) {
    char text[key_characters + 1] = {};
    if (!parse_key(secret_key) || zmq_curve_public(text, secret_key.c_str()) != 0) {
        return std::nullopt;
    }
    return parse_key(text);
}

std::optional<std::string> find_value(std::string_view content, std::string_view name) {
    auto values = values_of(content, name);
    if (values.size() != 1) return std::nullopt;
    return std::move(values.front().second);
}

Result<std::string> read_small_file(const std::string& file, std::error_code& error,
                                    bool may_be_binary) {
    const auto fail = [&](int cause) {
        error.assign(cause, std::generic_category());
        return Error{ErrorCode::bad_argument,
                     "cannot be read: expected a readable regular file of at most 4 KiB"};
    };
    // Without waiting: a pipe that lies there must not hold anybody up.
    const Fd fd([&] { return ::open(file.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK); });
    struct stat state {};
    if (!fd || fstat(fd.get(), &state) != 0) return fail(errno);
    if (!S_ISREG(state.st_mode)) return fail(0);
    std::string content(max_file_bytes + 1, '\0');
    const ssize_t size = read(fd.get(), content.data(), content.size());
    if (size < 0) return fail(errno);
    if (size > static_cast<ssize_t>(max_file_bytes)) return fail(0);
    content.resize(static_cast<std::size_t>(size));
    Result<std::string> text = support::decode_text(content);
    // UTF-16 and UTF-32 begin with a byte order mark or with a character that contains a zero byte.
    const bool is_wide = std::string_view(content).substr(0, 2).find('\0') != std::string::npos ||
                         content.starts_with(support::utf16_little_endian) ||
                         content.starts_with(support::utf16_big_endian);
    return text || !may_be_binary || is_wide ? text : content;
}

}  // namespace quorate::net

namespace quorate {

Result<KeyPair> generate_keys() {
    char public_text[net::key_characters + 1] = {};
    char secret_text[net::key_characters + 1] = {};
    if (zmq_curve_keypair(public_text, secret_text) != 0) {
        return Error{ErrorCode::internal, "libzmq on this machine was built without CURVE"};
    }
    return KeyPair{public_text, secret_text};
}

Result<> save_keys(const KeyPair& keys, const std::string& file) {
    const std::string public_file = file + ".pub";
    // The public one first: should the second fail, nothing secret lies about.
    const std::string public_content =
        "# Quorate public key: copy this file into the other members' authorized keys "
        "directories.\n" +
        std::string(net::public_key_name) + " = " + keys.public_key + '\n';
    if (const int error = net::write_new_file(public_file, 0644, public_content)) {
        return net::cannot_write(public_file, error);
    }
    const std::string secret_content =
        "# Quorate secret key: anyone who has it can impersonate this member. Never share it.\n" +
        std::string(net::secret_key_name) + " = " + keys.secret_key + '\n';
    if (const int error = net::write_new_file(file, 0600, secret_content)) {
        unlink(public_file.c_str());
        return net::cannot_write(file, error);
    }
    return Done{};
}

Result<std::string> load_secret_key(const std::string& file) {
    return net::read_secret("Security::secret_key", file, [&](const std::string& content) {
        return net::find_secret_key(file, content);
    });
}

Result<> save_token(const std::string& file) {
    if (sodium_init() < 0) return Error{ErrorCode::internal, "cannot initialize libsodium"};
    std::array<unsigned char, 16> drawn;
    std::array<char, 2 * drawn.size() + 1> digits;
    randombytes_buf(drawn.data(), drawn.size());
    sodium_bin2hex(digits.data(), digits.size(), drawn.data(), drawn.size());
    const int error = net::write_new_file(file, 0600, std::string(digits.data()) + '\n');
    if (error != 0) return net::cannot_write(file, error);
    return Done{};
}

Result<std::string> load_token(const std::string& file) {
    const auto find = [&](const std::string& content) { return net::find_token(file, content); };
    return net::read_secret("Security::token", file, find, true);
}

}  // namespace quorate
