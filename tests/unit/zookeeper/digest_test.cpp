#include "zookeeper/server/digest.h"

#include <gtest/gtest.h>

namespace quorate::zookeeper {
namespace {

TEST(Digest, MatchesZooKeepersUserDigest) {
    // This is the digest that `DigestAuthenticationProvider super:test` prints.
    EXPECT_EQ(user_digest("super:test"), "super:D/InIHSb7yEEbrWz8b9l71RjZJU=");
}

TEST(Digest, MatchesTheStandardSha1TestVectors) {
    const auto hex = [](std::string_view bytes) {
        std::string text;
        for (const std::uint8_t byte : sha1(bytes)) {
            text += "0123456789abcdef"[byte >> 4];
            text += "0123456789abcdef"[byte & 15];
        }
        return text;
    };
    EXPECT_EQ(hex(""), "da39a3ee5e6b4b0d3255bfef95601890afd80709");
    EXPECT_EQ(hex("abc"), "a9993e364706816aba3e25717850c26c9cd0d89d");
    EXPECT_EQ(hex("abcdbcdecdefdefgefghfghighijhijkijkljklmklmnlmnomnopnopq"),
              "84983e441c3bd26ebaae4aa1f95129e5e54670f1");
}

}  // namespace
}  // namespace quorate::zookeeper
