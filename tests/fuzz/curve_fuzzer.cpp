// Fuzzes a member's inbound and outbound CURVE connections. The peer (the "liar") has valid keys
// but violates the protocol.
#include <algorithm>
#include <filesystem>
#include <vector>

#include "net/security/curve_mechanism.h"
#include "quorate/security.h"
#include "tests/fuzz/curve_words.h"
#include "tests/fuzz/heard_stream.h"

namespace quorate::fuzz {
namespace {

using namespace std::string_literals;
using Step = net::zmtp::Mechanism::State;

constexpr std::string_view cipher_property = "X-Frame-Cipher";

/// The state of a deterministic random generator, so that an input always takes the same code path.
std::uint64_t drawn = 0;
std::uint32_t draw() {
    drawn = drawn * 6364136223846793005u + 1442695040888963407u;
    return static_cast<std::uint32_t>(drawn >> 32);
}
void draw_bytes(void* into, std::size_t size) {
    std::generate_n(static_cast<unsigned char*>(into), size,
                    [] { return static_cast<unsigned char>(draw()); });
}
randombytes_implementation chance = {
    [] { return "repeated"; }, draw, nullptr, nullptr, draw_bytes, nullptr};

/// Returns the CURVE context of the member under test.
const net::Curve& member() {
    static const std::unique_ptr<net::Curve> opened = [] {
        require(randombytes_set_implementation(&chance) == 0 && sodium_init() >= 0,
                "libsodium takes another chance");
        std::string authorized = std::filesystem::temp_directory_path() / "quorate-XXXXXX";
        require(mkdtemp(authorized.data()) != nullptr, "there is room for a directory");
        auto curve = net::Curve::open({generate_keys()->secret_key, authorized, ""});
        std::filesystem::remove(authorized);
        require(curve.ok(), "a member with keys starts");
        return std::move(*curve);
    }();
    return *opened;
}

const LongTermKeys& liars_keys() {
    static const LongTermKeys keys;
    return keys;
}

/// Returns a subset of the supported cipher names, optionally followed by arbitrary bytes.
std::string any_ciphers(Input& input) {
    const std::uint8_t which = input.byte();
    std::string names;
    if ((which & 1) != 0) names += "AES-256-GCM ";
    if ((which & 2) != 0) names += "ChaCha20-Poly1305 ";
    if ((which & 4) != 0) names += input.bytes();
    return names;
}

std::string any_properties(Input& input, bool dials) {
    const std::uint8_t how = input.byte();
    if (how % 8 == 1) return std::string(input.bytes());
    std::string properties = net::zmtp::properties_of(dials);
    if (how % 8 > 1) net::zmtp::put_property(properties, cipher_property, any_ciphers(input));
    if (how >= 128) net::zmtp::put_property(properties, "X-Salt", "1");
    return properties;
}

bool is_salted(std::string_view properties) {
    return net::zmtp::property(properties, "X-Salt") == "1";
}

std::string_view cipher_in(std::string_view properties, net::FrameCipher::Names ours) {
    return net::FrameCipher::choose(net::zmtp::property(properties, cipher_property).value_or(""),
                                    ours);
}

// ---- inbound connections ----

class Listener : public HeardStream {
public:
    Listener(std::size_t piece, std::size_t at_once)
        : HeardStream(
              std::make_unique<net::CurveListener>(
                  member(), [](const net::PublicKey& key) { return key == liars_keys().open; }),
              piece, at_once) {}
    void hear_command(std::string_view command) {
        std::string bytes;
        net::zmtp::put_command(bytes, command);
        hear(bytes);
    }
    /// Returns the member's response command, or an empty string if there is none.
    std::string answer() {
        std::string bytes(4096, '\0');
        const ssize_t got = recv(stranger(), bytes.data(), bytes.size(), MSG_DONTWAIT);
        bytes.resize(static_cast<std::size_t>(std::max<ssize_t>(got, 0)));
        const auto header = net::zmtp::read_header(bytes);
        return header ? bytes.substr(header->length) : std::string();
    }
};

/// Sends valid and invalid frames after a successful handshake.
void send_frames(Input& input, Listener& listener, CurveWords& liar, std::string_view ready) {
    const std::string_view cipher_name = cipher_in(ready, net::FrameCipher::names());
    if (is_salted(ready)) liar.key().use_salt();
    const auto cipher = net::FrameCipher::make(cipher_name, liar.key().shared(), is_salted(ready),
                                               net::FrameCipher::Use::seal);
    require(cipher || cipher_name.empty(), "the member chooses what there is");
    std::vector<std::string> said;
    while (!input.empty() && !listener.ended) {
        const std::uint8_t how = input.byte();
        const std::string text(input.bytes().substr(0, 600));
        std::string bytes;
        const std::string_view parts[] = {text};
        cipher ? cipher->seal_frame(parts, "", bytes) : liar.key().seal_frame(parts, "", bytes);
        const std::size_t header = net::zmtp::read_header(bytes)->length;
        switch (how % 8) {
            case 1:  // a replayed frame
                said.push_back(text);
                bytes += bytes;
                break;
            case 2:  // a flipped bit
                bytes[header + how % (bytes.size() - header)] ^= 1;
                break;
            case 3:  // flagged as a command or as part of a multipart message
                bytes[0] |= how >= 128 ? 1 : 4;
                break;
            case 4:  // plaintext
                bytes.resize(net::zmtp::write_header(bytes.data(), text.size()));
                bytes += text;
                break;
            default:
                said.push_back(text);
                listener.hear(bytes);
                continue;
        }
        listener.hear(bytes);
        require(listener.ended, "who forges is disconnected");
    }
    require(listener.frames == said, "what was sealed has come, and nothing else");
}

Listener dial(Input input, std::size_t piece, std::size_t at_once) {
    drawn = 1;
    Listener listener(piece, at_once);
    CurveWords liar(liars_keys(), member().public_key());
    std::string greeting = "\xff\0\0\0\0\0\0\0\1\x7f\3\0CURVE"s;
    greeting.resize(64, '\0');
    listener.hear(greeting);
    listener.answer();  // discards the member's greeting
    listener.hear_command(input.byte() % 8 == 1 ? std::string(input.bytes()) : liar.hello());
    if (!liar.take_welcome(listener.answer())) return listener;
    const std::uint8_t how = input.byte();
    std::string text =
        how % 8 == 2 ? std::string(input.bytes()) : liar.identity(any_properties(input, true));
    const bool proven = how % 8 != 3;
    if (!proven) text[CurveWords::proof_at + how / 8] ^= 1;
    listener.hear_command(how % 8 == 1 ? std::string(input.bytes()) : liar.initiate(text));
    const auto ready = liar.take_ready(listener.answer());
    require(ready.has_value() == listener.opened(), "who is let in is told so");
    require(proven || !ready, "nobody is let in without a proof");
    if (!ready) return listener;
    send_frames(input, listener, liar, *ready);
    return listener;
}

// ---- outbound connections ----

void answer_dialler(Input& input) {
    drawn = 1;
    const std::string other(input.bytes());
    const std::vector<std::string_view> names = {"ChaCha20-Poly1305", other, "AES-256-GCM"};
    const auto ciphers = net::FrameCipher::Names(names).first(input.byte() % 4);
    net::CurveDialler dialler(member(), liars_keys().open, ciphers);
    CurveWords liar(liars_keys(), member().public_key());
    require(liar.take_hello(dialler.begin()), "it begins with a greeting");

    std::string answer;
    const std::uint8_t how = input.byte();
    if (how % 8 == 1) {
        require(dialler.take(input.bytes(), answer) == Step::broken, "nothing forged is taken");
        return;
    }
    const std::string_view half =
        how % 8 == 2 ? input.bytes() : text_of(liar.key().ephemeral_public_key());
    const Step welcomed = dialler.take(liar.welcome(half, input.bytes()), answer);
    require(welcomed == Step::incomplete, "a welcome is answered");
    const auto told = liar.take_initiate(answer);
    // The server's ephemeral key was arbitrary, so the two sides share no session key.
    if (how % 8 == 2) return;
    require(told.has_value(), "it says who it is");

    const std::string properties = any_properties(input, false);
    const bool sealed = input.byte() % 8 != 1;
    const Step step =
        dialler.take(sealed ? liar.ready(properties) : std::string(input.bytes()), answer);
    require(sealed || step != Step::whole, "nothing forged is taken");
    if (step != Step::whole) return;
    std::string bytes;
    const std::string_view parts[] = {"open ", "breaker 7"};
    dialler.seal(parts, bytes);
    const std::span<char> frame =
        std::span<char>(bytes).subspan(net::zmtp::read_header(bytes)->length);
    const std::string_view chosen = cipher_in(properties, ciphers);
    if (is_salted(properties)) liar.key().use_salt();
    const auto cipher = net::FrameCipher::make(chosen, liar.key().shared(), is_salted(properties),
                                               net::FrameCipher::Use::open);
    const auto opened = cipher ? cipher->unseal_frame(frame) : liar.key().unseal_frame(frame);
    require(
        opened && std::string_view(opened->data(), opened->size()).starts_with("open breaker 7"),
        "frames are sealed as both have agreed");
}

}  // namespace
}  // namespace quorate::fuzz

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    using namespace quorate::fuzz;
    // Generate the long-term keys once, before any connection uses the random generator.
    member();
    liars_keys();
    Input input(data, std::min<std::size_t>(size, 4096));
    if (input.byte() % 2 == 1) {
        answer_dialler(input);
        return 0;
    }
    const Listener whole = dial(input, 4096, 1000);
    const Listener slowly = dial(input, 7, 2);
    require(whole.frames == slowly.frames && whole.ended == slowly.ended,
            "frames don't depend on how the bytes came");
    return 0;
}
