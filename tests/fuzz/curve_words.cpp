#include "tests/fuzz/curve_words.h"

#include <array>
#include <cstring>

namespace quorate::fuzz {
namespace {

using namespace std::literals;
using Nonce = std::array<unsigned char, crypto_box_NONCEBYTES>;

constexpr std::size_t key_size = 32;
constexpr std::size_t mac = crypto_box_MACBYTES;
constexpr std::size_t cookie_at = key_size;
constexpr std::size_t cookie_size = 96;
constexpr std::size_t hello_key_at = 80;
constexpr std::size_t vouch_size = 2 * key_size + mac;

Nonce nonce(std::string_view words) {
    Nonce made{};
    std::memcpy(made.data(), words.data(), std::min(words.size(), made.size()));
    return made;
}

const unsigned char* octets(std::string_view text) {
    return reinterpret_cast<const unsigned char*>(text.data());
}

std::string box(std::string_view text, std::string_view words, const net::PublicKey& to,
                const net::SecretKey& from) {
    std::string sealed(text.size() + mac, '\0');
    if (crypto_box_easy(reinterpret_cast<unsigned char*>(sealed.data()), octets(text), text.size(),
                        nonce(words).data(), to.bytes.data(), from.bytes.data()) != 0) {
        sealed.clear();
    }
    return sealed;
}

std::optional<std::string> unbox(std::string_view sealed, std::string_view words,
                                 const net::PublicKey& from, const net::SecretKey& to) {
    if (sealed.size() < mac) return std::nullopt;
    std::string text(sealed.size() - mac, '\0');
    if (crypto_box_open_easy(reinterpret_cast<unsigned char*>(text.data()), octets(sealed),
                             sealed.size(), nonce(words).data(), from.bytes.data(),
                             to.bytes.data()) != 0) {
        return std::nullopt;
    }
    return text;
}

net::PublicKey key_at(std::string_view text, std::size_t at) {
    net::PublicKey key;
    std::memcpy(key.bytes.data(), text.data() + at, key.bytes.size());
    return key;
}

constexpr std::string_view first_number = "\0\0\0\0\0\0\0\1"sv;
constexpr std::string_view undrawn = "not drawn at all";  // a fixed 16-byte nonce

}  // namespace

std::string CurveWords::hello() {
    key_.count();
    std::string command = "\5HELLO\1\0"s;
    command.resize(hello_key_at, '\0');
    command += text_of(key_.ephemeral_public_key());
    command += first_number;
    return command + box(std::string(64, '\0'), std::string("CurveZMQHELLO---") += first_number,
                         other_, key_.ephemeral_secret_key());
}

bool CurveWords::take_welcome(std::string_view command) {
    if (command.size() != 168) return false;
    const auto text = unbox(command.substr(24), std::string("WELCOME-") += command.substr(8, 16),
                            other_, key_.ephemeral_secret_key());
    if (!text) return false;
    their_half_ = key_at(*text, 0);
    key_.agree(their_half_);
    cookie_ = text->substr(cookie_at);
    return true;
}

std::string CurveWords::identity(std::string_view properties) const {
    std::string text(text_of(own_.open));
    text += undrawn;
    text += box(std::string(text_of(key_.ephemeral_public_key())) += text_of(other_),
                std::string("VOUCH---") += undrawn, their_half_, own_.secret);
    return text += properties;
}

std::string CurveWords::initiate(std::string_view identity) {
    std::string command = "\10INITIATE" + cookie_;
    key_.seal("CurveZMQINITIATE", identity, command);
    return command;
}

std::optional<std::string> CurveWords::take_ready(std::string_view command) {
    if (!command.starts_with("\5READY")) return std::nullopt;
    return key_.unseal("CurveZMQREADY---", command.substr(6));
}

bool CurveWords::take_hello(std::string_view command) {
    if (command.size() != 200) return false;
    their_half_ = key_at(command, hello_key_at);
    key_.agree(their_half_);
    return key_.follows(1);
}

std::string CurveWords::welcome(std::string_view half, std::string_view cookie) {
    std::string text(half);
    text.resize(cookie_at, '\0');
    text += cookie;
    text.resize(cookie_at + cookie_size, '\0');
    return (std::string("\7WELCOME") += undrawn) +
           box(text, std::string("WELCOME-") += undrawn, their_half_, own_.secret);
}

std::optional<std::string> CurveWords::take_initiate(std::string_view command) {
    constexpr std::size_t begin = 9 + cookie_size;
    if (!command.starts_with("\10INITIATE") || command.size() < begin) return std::nullopt;
    const auto text = key_.unseal("CurveZMQINITIATE", command.substr(begin));
    if (!text || text->size() < proof_at + vouch_size) return std::nullopt;
    return text->substr(proof_at + vouch_size);
}

std::string CurveWords::ready(std::string_view properties) {
    std::string command = "\5READY";
    key_.seal("CurveZMQREADY---", properties, command);
    return command;
}

}  // namespace quorate::fuzz
