#include "net/security/curve_mechanism.h"

#include <sodium.h>

#include <algorithm>
#include <cstring>

#include "net/security/box_stream.h"

namespace quorate::net {

namespace {

using namespace std::string_view_literals;
using Nonce = BoxStream::Nonce;

constexpr std::size_t key_bytes = 32;
constexpr std::size_t number_bytes = 8;
constexpr std::size_t drawn_bytes = 16;  ///< the random part of a nonce that has no counter
constexpr std::size_t cookie_bytes = 96;
constexpr std::size_t mac_bytes = crypto_box_MACBYTES;

// ---- commands: the first byte is the length of the name ----
constexpr std::string_view hello_command = "\5HELLO\1\0"sv;
constexpr std::size_t hello_padding = 72;
constexpr std::size_t hello_bytes = 200;
constexpr std::string_view welcome_command = "\7WELCOME"sv;
constexpr std::size_t welcome_bytes = 168;
constexpr std::string_view initiate_command = "\10INITIATE"sv;
constexpr std::string_view ready_command = "\5READY"sv;
constexpr std::string_view message_command = "\7MESSAGE"sv;
constexpr std::string_view error_command = "\5ERROR"sv;
constexpr std::string_view unauthorized_error = "\5ERROR\003400"sv;
/// The bytes of a frame that precede its ciphertext.
constexpr std::size_t frame_head_bytes = message_command.size() + number_bytes + mac_bytes;

// ---- nonce prefixes ----
constexpr std::string_view hello_purpose = "CurveZMQHELLO---";
constexpr std::string_view initiate_purpose = "CurveZMQINITIATE";
constexpr std::string_view ready_purpose = "CurveZMQREADY---";
// The final C marks a message from the client (the dialler).
constexpr std::string_view frame_purpose = "CurveZMQMESSAGEC";
constexpr std::string_view welcome_purpose = "WELCOME-";
constexpr std::string_view vouch_purpose = "VOUCH---";

/// The handshake property in which the dialler lists its frame ciphers and the listener returns its
/// choice. A peer that does not know the property ignores it and does not return it. A cipher's
/// name identifies the entire frame format in frame_cipher.cpp, so any change to that format needs
/// a new name or property.
constexpr std::string_view cipher_property = "X-Frame-Cipher";
/// The dialler offers salted nonces with the value "1", and the listener returns it to accept them.
constexpr std::string_view salt_property = "X-Salt";

const unsigned char* bytes_of(std::string_view text) {
    return reinterpret_cast<const unsigned char*>(text.data());
}

/// Returns the nonce made of the prefix `purpose` and `rest`, which is a counter or random bytes.
Nonce nonce_of(std::string_view purpose, std::string_view rest) {
    Nonce nonce{};
    purpose.copy(reinterpret_cast<char*>(nonce.data()), purpose.size());
    rest.copy(reinterpret_cast<char*>(nonce.data()) + purpose.size(), rest.size());
    return nonce;
}

std::string text_of(std::uint64_t number) {
    std::string text(number_bytes, '\0');
    for (std::size_t i = number_bytes; i > 0; number >>= 8) text[--i] = static_cast<char>(number);
    return text;
}

std::string draw(std::size_t bytes) {
    std::string drawn(bytes, '\0');
    randombytes_buf(drawn.data(), drawn.size());
    return drawn;
}

PublicKey key_in(std::string_view text) {
    PublicKey key;
    std::memcpy(key.bytes.data(), text.data(), key.bytes.size());
    return key;
}

std::string_view text_of(const PublicKey& key) {
    return {reinterpret_cast<const char*>(key.bytes.data()), key.bytes.size()};
}

/// Encrypts and authenticates `text` from `sender` to `receiver`. Returns an empty string if
/// `receiver` is not a valid public key.
std::string box(std::string_view text, const Nonce& nonce, const PublicKey& receiver,
                const SecretKey& sender) {
    std::string sealed(text.size() + mac_bytes, '\0');
    const int done =
        crypto_box_easy(reinterpret_cast<unsigned char*>(sealed.data()), bytes_of(text),
                        text.size(), nonce.data(), receiver.bytes.data(), sender.bytes.data());
    return done == 0 ? sealed : std::string();
}

std::optional<std::string> unbox(std::string_view sealed, const Nonce& nonce,
                                 const PublicKey& sender, const SecretKey& receiver) {
    if (sealed.size() < mac_bytes) return std::nullopt;
    std::string text(sealed.size() - mac_bytes, '\0');
    const int done = crypto_box_open_easy(reinterpret_cast<unsigned char*>(text.data()),
                                          bytes_of(sealed), sealed.size(), nonce.data(),
                                          sender.bytes.data(), receiver.bytes.data());
    if (done != 0) return std::nullopt;
    return text;
}

}  // namespace

struct ConnectionKey::LongFrame {
    LongFrame(std::string_view number, const SecretKey& key)
        : box(nonce_of(frame_purpose, number), key) {}
    BoxStream box;
    std::size_t text_at = 0;  ///< when encrypting: the ciphertext's offset in the caller's buffer
    /// When decrypting: a copy of the first frame_head_bytes, because the plaintext overwrites the
    /// last of them
    std::string head;
};

ConnectionKey::~ConnectionKey() = default;

ConnectionKey::ConnectionKey() {
    crypto_box_keypair(public_key_.bytes.data(), secret_.bytes.data());
}

void ConnectionKey::agree(const PublicKey& peer_ephemeral_key) {
    // If the peer's ephemeral key is invalid, use a random shared key so that all later messages
    // fail.
    if (crypto_box_beforenm(shared_.bytes.data(), peer_ephemeral_key.bytes.data(),
                            secret_.bytes.data()) != 0) {
        randombytes_buf(shared_.bytes.data(), shared_.bytes.size());
    }
}

bool ConnectionKey::follows(std::uint64_t number) {
    if (number == 0 || (last_received_ != 0 && number != last_received_ + 1)) return false;
    last_received_ = number;
    return true;
}

void ConnectionKey::seal(std::string_view purpose, std::string_view text, std::string& into) {
    const std::string number = text_of(++last_sent_);
    const Nonce nonce = nonce_of(purpose, number);
    into += number;
    const std::size_t at = into.size();
    into.resize(at + mac_bytes + text.size());
    crypto_box_easy_afternm(reinterpret_cast<unsigned char*>(into.data()) + at, bytes_of(text),
                            text.size(), nonce.data(), shared_.bytes.data());
}

std::optional<std::string> ConnectionKey::unseal(std::string_view purpose,
                                                 std::string_view sealed) {
    if (sealed.size() < number_bytes + mac_bytes) return std::nullopt;
    const Nonce nonce = nonce_of(purpose, sealed.substr(0, number_bytes));
    const std::string_view rest = sealed.substr(number_bytes);
    std::string text(rest.size() - mac_bytes, '\0');
    const int done =
        crypto_box_open_easy_afternm(reinterpret_cast<unsigned char*>(text.data()), bytes_of(rest),
                                     rest.size(), nonce.data(), shared_.bytes.data());
    if (done != 0 || !follows(zmtp::big_endian_in(sealed.substr(0, number_bytes))))
        return std::nullopt;
    return text;
}

/// Appends the ZMTP header, the command name MESSAGE, the frame's sequence number, space for the
/// MAC, and the flags byte. `text_bytes` is the size of the plaintext, including the flags byte.
/// Returns the encoded sequence number.
std::string ConnectionKey::append_frame_head(std::size_t text_bytes, std::string& into) {
    char header[zmtp::longest_header];
    into.append(header, zmtp::write_header(header, frame_head_bytes + text_bytes));
    into += message_command;
    std::string number = text_of(++last_sent_ ^ (salt_ ? salt_->next_upper_half() : 0));
    into += number;
    into.append(mac_bytes + 1, '\0');
    return number;
}

/// Appends the encrypted `frame` and `proof` to `into`, with a ZMTP header. Encrypts in place, so
/// that the frame is copied only once.
void ConnectionKey::seal_frame(zmtp::FrameParts frame, std::string_view proof, std::string& into) {
    const std::size_t text_bytes =
        1 + zmtp::size_of(frame) + proof.size();  // 1 is for the flags byte
    const std::string number = append_frame_head(text_bytes, into);
    const std::size_t at = into.size() - mac_bytes - 1;
    for (const std::string_view part : frame) into += part;
    into += proof;
    auto* const sealed = reinterpret_cast<unsigned char*>(into.data()) + at;
    crypto_box_easy_afternm(sealed, sealed + mac_bytes, text_bytes,
                            nonce_of(frame_purpose, number).data(), shared_.bytes.data());
}

void ConnectionKey::begin_seal(std::size_t text_bytes, std::string& into) {
    long_frame_ = std::make_unique<LongFrame>(append_frame_head(1 + text_bytes, into), shared_);
    long_frame_->text_at = into.size() - 1;
}

void ConnectionKey::seal_appended(std::string& into) {
    BoxStream& box = long_frame_->box;
    box.encrypt(std::span(into).subspan(long_frame_->text_at + box.done()));
}

void ConnectionKey::end_seal(std::string& into) {
    seal_appended(into);
    const BoxStream::Mac mac = long_frame_->box.finish();
    std::memcpy(into.data() + long_frame_->text_at - mac_bytes, mac.data(), mac_bytes);
    long_frame_.reset();
}

void ConnectionKey::unseal_arrived(std::span<char> arrived) {
    if (arrived.size() <= frame_head_bytes) return;
    if (!long_frame_) {
        const std::string_view head(arrived.data(), frame_head_bytes);
        long_frame_ =
            std::make_unique<LongFrame>(head.substr(message_command.size(), number_bytes), shared_);
        long_frame_->head = head;
    }
    const std::span<char> piece = arrived.subspan(frame_head_bytes + long_frame_->box.done());
    long_frame_->box.decrypt(piece);
    // Shift the plaintext back by the size of the flags byte, so that the frame starts on a word
    // boundary and can be parsed without a copy.
    std::memmove(piece.data() - 1, piece.data(), piece.size());
}

std::optional<std::span<char>> ConnectionKey::finish_unseal(std::span<char> sealed) {
    unseal_arrived(sealed);
    const std::unique_ptr<LongFrame> frame = std::move(long_frame_);
    const std::string_view head = frame->head;
    const BoxStream::Mac mac = frame->box.finish();
    const bool genuine =
        crypto_verify_16(mac.data(), bytes_of(head.substr(frame_head_bytes - mac_bytes))) == 0 &&
        head.starts_with(message_command) &&
        frame_follows(zmtp::big_endian_in(head.substr(message_command.size(), number_bytes)));
    if (!genuine || sealed[frame_head_bytes - 1] != 0) return std::nullopt;
    return sealed.subspan(frame_head_bytes, sealed.size() - frame_head_bytes - 1);
}

std::optional<std::span<char>> ConnectionKey::unseal_frame(std::span<char> sealed) {
    if (long_frame_) return finish_unseal(sealed);
    const std::string_view text(sealed.data(), sealed.size());
    if (!text.starts_with(message_command) ||
        text.size() < message_command.size() + number_bytes + mac_bytes + 1) {
        return std::nullopt;
    }
    const std::string_view number = text.substr(message_command.size(), number_bytes);
    const Nonce nonce = nonce_of(frame_purpose, number);
    const std::uint64_t place = zmtp::big_endian_in(number);
    const std::string_view box = text.substr(message_command.size() + number_bytes);
    // Place the plaintext so that the frame after the flags byte is word-aligned, as unencrypted
    // frames are. The output then overlaps the box; libsodium allows that, and writes only after
    // verifying the MAC.
    constexpr std::uintptr_t word = 8;
    const auto begin = reinterpret_cast<std::uintptr_t>(sealed.data());
    char* const flags = sealed.data() + (word - begin % word) % word + word - 1;
    const int done =
        crypto_box_open_easy_afternm(reinterpret_cast<unsigned char*>(flags), bytes_of(box),
                                     box.size(), nonce.data(), shared_.bytes.data());
    if (done != 0 || !frame_follows(place) || *flags != 0) return std::nullopt;
    return std::span<char>(flags + 1, box.size() - mac_bytes - 1);
}

std::string CurveDialler::begin() {
    key_.emplace();
    std::string command(hello_command);
    command.append(hello_padding, '\0');
    command += text_of(key_->ephemeral_public_key());
    const std::string number = text_of(key_->count());
    command += number;
    const std::string nothing(64, '\0');
    return command +
           box(nothing, nonce_of(hello_purpose, number), server_, key_->ephemeral_secret_key());
}

zmtp::Mechanism::State CurveDialler::take(std::string_view command, std::string& answer) {
    // Believe an ERROR only after WELCOME: until then, the listener has not proven its identity.
    if (welcome_ && command.starts_with(error_command)) return State::refused;
    if (!welcome_) {
        welcome_ = take_welcome(command, answer);
        return welcome_ ? State::incomplete : State::broken;
    }
    if (!command.starts_with(ready_command)) return State::broken;
    const auto properties = key_->unseal(ready_purpose, command.substr(ready_command.size()));
    if (!properties || !zmtp::are_properties_of(*properties, false)) return State::broken;
    listener_has_channels = zmtp::announces_channels(*properties);
    const bool is_salted = zmtp::property(*properties, salt_property) == "1";
    if (is_salted) key_->use_salt();
    const auto chosen = zmtp::property(*properties, cipher_property);
    if (!chosen) return State::whole;
    cipher_ = FrameCipher::make(FrameCipher::choose(*chosen, ciphers_), key_->shared(), is_salted,
                                FrameCipher::Use::seal);
    return cipher_ ? State::whole : State::broken;
}

bool CurveDialler::take_welcome(std::string_view command, std::string& answer) {
    if (!command.starts_with(welcome_command) || command.size() != welcome_bytes) return false;
    const std::string_view drawn = command.substr(welcome_command.size(), drawn_bytes);
    const auto text =
        unbox(command.substr(welcome_command.size() + drawn_bytes),
              nonce_of(welcome_purpose, drawn), server_, key_->ephemeral_secret_key());
    if (!text) return false;
    const PublicKey peer_ephemeral_key = key_in(*text);
    key_->agree(peer_ephemeral_key);
    // Build the vouch, which proves that the holder of this side's long-term key is the sender, and
    // binds that proof to this server and this connection.
    const std::string vouch_drawn = draw(drawn_bytes);
    std::string vouched(text_of(key_->ephemeral_public_key()));
    vouched += text_of(server_);
    std::string plaintext(text_of(own_.public_key()));
    plaintext += vouch_drawn;
    plaintext +=
        box(vouched, nonce_of(vouch_purpose, vouch_drawn), peer_ephemeral_key, own_.secret_key());
    plaintext += zmtp::properties_of(true);
    std::string names;
    for (const std::string_view each : ciphers_) names.append(each).append(" ");
    if (!names.empty()) zmtp::put_property(plaintext, cipher_property, names);
    zmtp::put_property(plaintext, salt_property, "1");
    answer = initiate_command;
    answer += text->substr(key_bytes);  // the cookie
    key_->seal(initiate_purpose, plaintext, answer);
    return true;
}

void CurveDialler::seal(zmtp::FrameParts frame, std::string& into) {
    const std::size_t before = into.size();
    const std::string_view proof(own_.own_proof().data(), own_.own_proof().size());
    cipher_ ? cipher_->seal_frame(frame, proof, into) : key_->seal_frame(frame, proof, into);
    sealed_bytes_ += into.size() - before;
}

void CurveDialler::begin_seal(std::size_t frame_bytes, std::string& into) {
    begun_at_ = into.size();
    const std::size_t text_bytes = frame_bytes + own_.own_proof().size();
    cipher_ ? cipher_->begin_seal(text_bytes, into) : key_->begin_seal(text_bytes, into);
}

void CurveDialler::seal_appended(std::string& into) {
    cipher_ ? cipher_->seal_appended(into) : key_->seal_appended(into);
}

void CurveDialler::end_seal(std::string& into) {
    into.append(own_.own_proof().data(), own_.own_proof().size());
    cipher_ ? cipher_->end_seal(into) : key_->end_seal(into);
    sealed_bytes_ += into.size() - begun_at_;
}

zmtp::Mechanism::State CurveListener::take(std::string_view command, std::string& answer) {
    if (cookie_.empty()) return take_hello(command, answer) ? State::incomplete : State::broken;
    return take_initiate(command, answer);
}

bool CurveListener::take_hello(std::string_view command, std::string& answer) {
    if (!command.starts_with(hello_command) || command.size() != hello_bytes) return false;
    command.remove_prefix(hello_command.size() + hello_padding);
    peer_ephemeral_key_ = key_in(command);
    const std::string_view number = command.substr(key_bytes, number_bytes);
    const auto opened =
        unbox(command.substr(key_bytes + number_bytes), nonce_of(hello_purpose, number),
              peer_ephemeral_key_, own_.secret_key());
    if (!opened) return false;
    key_.emplace();
    if (!key_->follows(zmtp::big_endian_in(number))) return false;
    key_->agree(peer_ephemeral_key_);
    cookie_ = draw(cookie_bytes);
    const std::string drawn = draw(drawn_bytes);
    std::string text(text_of(key_->ephemeral_public_key()));
    text += cookie_;
    answer = welcome_command;
    answer += drawn;
    answer += box(text, nonce_of(welcome_purpose, drawn), peer_ephemeral_key_, own_.secret_key());
    return true;
}

zmtp::Mechanism::State CurveListener::take_initiate(std::string_view command, std::string& answer) {
    if (!command.starts_with(initiate_command)) return State::broken;
    command.remove_prefix(initiate_command.size());
    if (!command.starts_with(cookie_)) return State::broken;
    const auto plaintext = key_->unseal(initiate_purpose, command.substr(cookie_bytes));
    constexpr std::size_t vouch_at = key_bytes + drawn_bytes;
    constexpr std::size_t vouch_bytes = 2 * key_bytes + mac_bytes;
    if (!plaintext || plaintext->size() < vouch_at + vouch_bytes) return State::broken;
    const std::string_view text = *plaintext;
    sender_ = key_in(text);
    const auto vouched = unbox(text.substr(vouch_at, vouch_bytes),
                               nonce_of(vouch_purpose, text.substr(key_bytes, drawn_bytes)),
                               sender_, key_->ephemeral_secret_key());
    std::string expected(text_of(peer_ephemeral_key_));
    expected += text_of(own_.public_key());
    const std::string_view properties = text.substr(vouch_at + vouch_bytes);
    if (vouched != expected || !zmtp::are_properties_of(properties, true)) return State::broken;
    if (!lets_in_(sender_)) {
        answer = unauthorized_error;
        return State::refused;
    }
    std::string own_properties = zmtp::properties_of(false, listener_has_channels);
    const auto theirs = zmtp::property(properties, cipher_property);
    const std::string_view chosen = FrameCipher::choose(theirs.value_or(""), ciphers_);
    const bool is_salted = zmtp::property(properties, salt_property) == "1";
    if (is_salted) {
        key_->use_salt();
        zmtp::put_property(own_properties, salt_property, "1");
    }
    cipher_ = FrameCipher::make(chosen, key_->shared(), is_salted, FrameCipher::Use::open);
    if (cipher_) zmtp::put_property(own_properties, cipher_property, chosen);
    answer = ready_command;
    key_->seal(ready_purpose, own_properties, answer);
    return State::whole;
}

}  // namespace quorate::net
