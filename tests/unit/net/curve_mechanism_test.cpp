// The CURVE handshake and frame encryption on both ends of a connection, including tampering in
// transit.
#include "net/security/curve_mechanism.h"

#include <gtest/gtest.h>
#include <sys/wait.h>
#include <unistd.h>

#include "tests/integration/net/key_box.h"

namespace quorate::net {
namespace {

using Step = zmtp::Mechanism::State;

class Connected : public testing::Test {
protected:
    Connected() {
        box_.let_in("anna", annas_);
        box_.let_in("bert", berts_);
    }
    std::unique_ptr<Curve> open(const KeyPair& keys) const {
        return std::move(*Curve::open(box_.options(keys).security));
    }
    /// A hook that may alter each handshake command in transit, given its index from 0. connect()
    /// runs the handshake and returns the final states of the dialler (Anna) and listener (Bert).
    using Between = std::function<void(int, std::string&)>;
    std::pair<Step, Step> connect(const Between& between = {}) {
        anna_ = std::make_unique<CurveDialler>(*annas_side_, *parse_key(berts_.public_key),
                                               annas_ciphers_);
        bert_ = std::make_unique<CurveListener>(
            *berts_side_, [this](const PublicKey& key) { return to_text(key) == let_in_; },
            berts_ciphers_);
        Step anna = Step::incomplete;
        Step bert = Step::incomplete;
        std::string word = anna_->begin();
        for (int place = 0; !word.empty(); ++place) {
            if (between) between(place, word);
            longest_ = std::max(longest_, word.size());
            std::string answer;
            (place % 2 == 0 ? bert : anna) =
                (place % 2 == 0 ? static_cast<zmtp::Mechanism&>(*bert_) : *anna_)
                    .take(word, answer);
            word = answer;
        }
        return {anna, bert};
    }
    /// Returns the encrypted frame without its length header.
    std::string sealed(std::string_view frame) const {
        std::string bytes;
        anna_->seal({&frame, 1}, bytes);
        return bytes.substr(zmtp::read_header(bytes)->length);
    }
    std::optional<std::string> unsealed(std::string bytes) const {
        const auto text = bert_->unseal(bytes);
        if (!text) return std::nullopt;
        return std::string(text->data(), text->size() - sizeof(DeploymentProof));
    }

    const test::KeyBox box_;
    const KeyPair annas_ = box_.make();
    const KeyPair berts_ = box_.make();
    std::string let_in_ = annas_.public_key;
    FrameCipher::Names annas_ciphers_ = FrameCipher::names();
    FrameCipher::Names berts_ciphers_ = FrameCipher::names();
    std::unique_ptr<Curve> annas_side_ = open(annas_);
    std::unique_ptr<Curve> berts_side_ = open(berts_);
    std::unique_ptr<CurveDialler> anna_;
    std::unique_ptr<CurveListener> bert_;
    std::size_t longest_ = 0;
};

TEST_F(Connected, PeersAuthenticateAndEncryptFrames) {
    EXPECT_EQ(connect(), std::pair(Step::whole, Step::whole));
    EXPECT_EQ(to_text(bert_->sender()), annas_.public_key);
    for (const std::string& frame : {std::string(), std::string("open"), std::string(9000, 'x')}) {
        const std::string bytes = sealed(frame);
        EXPECT_TRUE(frame.empty() || bytes.find(frame) == std::string::npos);
        EXPECT_EQ(unsealed(bytes), frame);
    }
}

/// Without a common cipher, the peers fall back to CURVE boxes, whose frames begin with "MESSAGE".
TEST_F(Connected, PeersUseACommonCipherOrFallBackToCurveEncryption) {
    const std::string box = "\7MESSAGE";
    connect();
    EXPECT_EQ(sealed("open").starts_with(box), FrameCipher::names().empty());
    const std::vector<std::string_view> others = {"unheard-of"};
    for (const FrameCipher::Names ciphers : {FrameCipher::Names(), FrameCipher::Names(others)}) {
        for (const bool anna : {true, false}) {
            annas_ciphers_ = anna ? ciphers : FrameCipher::names();
            berts_ciphers_ = anna ? FrameCipher::names() : ciphers;
            EXPECT_EQ(connect(), std::pair(Step::whole, Step::whole));
            const std::string frame = sealed("open");
            EXPECT_TRUE(frame.starts_with(box));
            EXPECT_EQ(unsealed(frame), "open");
        }
    }
}

/// fork() copies the keys and counters, as the snapshot of a virtual machine does.
TEST_F(Connected, RevertedDiallerEncryptsWithAnotherKeyStream) {
    const std::string frame(64, 'x');
    for (const FrameCipher::Names ciphers : {FrameCipher::names(), FrameCipher::Names()}) {
        annas_ciphers_ = ciphers;
        connect();
        std::array<int, 2> ends{};
        ASSERT_EQ(pipe(ends.data()), 0);
        const pid_t copy = fork();
        const std::string own = sealed(frame);
        if (copy == 0) _exit(write(ends[1], own.data(), own.size()) > 0 ? 0 : 1);
        close(ends[1]);
        std::string other(own.size(), '\0');
        EXPECT_EQ(read(ends[0], other.data(), other.size()), std::ssize(own));
        close(ends[0]);
        waitpid(copy, nullptr, 0);
        EXPECT_NE(own.substr(40, 32), other.substr(40, 32));
        EXPECT_EQ(unsealed(other), frame);
        EXPECT_FALSE(unsealed(own));
    }
}

TEST_F(Connected, UnauthorizedDiallerReceivesARefusal) {
    let_in_ = berts_.public_key;
    EXPECT_EQ(connect(), std::pair(Step::refused, Step::refused));
}

/// A flipped bit fails the handshake on at least one side, and makes a frame undecryptable.
TEST_F(Connected, PeersDetectAFlippedBitInTheHandshakeOrAFrame) {
    constexpr std::size_t enough = 350;
    for (int place = 0; place < 4; ++place) {
        for (std::size_t at = 0; at < enough; ++at) {
            bool changed = false;
            const auto [anna, bert] = connect([&](int now, std::string& word) {
                // The padding after the version in HELLO is ignored.
                const bool unread = now == 0 && at >= 8 && at < 80;
                if (now != place || at >= word.size() || unread) return;
                word[at] = static_cast<char>(word[at] ^ 1 << at % 8);
                changed = true;
            });
            EXPECT_EQ(anna == Step::whole && bert == Step::whole, !changed) << place << " " << at;
        }
    }
    EXPECT_LE(longest_, enough);
    connect();
    const std::string frame = sealed("open breaker 7");
    for (std::size_t at = 0; at < frame.size(); ++at) {
        std::string other = frame;
        other[at] = static_cast<char>(other[at] ^ 1 << at % 8);
        EXPECT_FALSE(unsealed(other)) << at;
    }
    EXPECT_EQ(unsealed(frame), "open breaker 7");
}

TEST_F(Connected, RejectsFramesThatAreReplayedOutOfOrderOrFromAnotherConnection) {
    connect();
    const std::string former = sealed("of another connection");
    connect();
    EXPECT_FALSE(unsealed(former));
    const std::string first = sealed("first");
    const std::string second = sealed("second");
    const std::string third = sealed("third");
    EXPECT_FALSE(unsealed(second)) << "the first is missing";
    EXPECT_EQ(unsealed(first), "first");
    EXPECT_FALSE(unsealed(first));
    EXPECT_FALSE(unsealed(third));
    EXPECT_EQ(unsealed(second), "second");
}

TEST_F(Connected, HandshakeFailsIfTheListenerHasAnUnexpectedKey) {
    const KeyPair eves = box_.make();
    berts_side_ = open(eves);
    EXPECT_EQ(connect(), std::pair(Step::incomplete, Step::broken));
}

}  // namespace
}  // namespace quorate::net
