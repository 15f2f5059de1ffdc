// Compares the registry with a reference model (tests/sim/world/plain_registry.h): all outcomes,
// fields and bytes must match. Also checks that a serialized tree (an image) loads in chunks of any
// size, and that an invalid image is rejected.
#include <gtest/gtest.h>

#include "base/random.h"
#include "registry/image.h"
#include "registry/registry.h"
#include "tests/sim/world/plain_registry.h"

namespace quorate::registry {
namespace {

using sim::PlainRegistry;

struct Asking {
    std::string path() {
        std::string path;
        for (std::uint64_t depth = random.below(3) + 1; depth > 0; --depth) {
            path += "/" + std::string(1, static_cast<char>('a' + random.below(6)));
        }
        return path;
    }
    std::int64_t version() {
        return random.one_in(3) ? static_cast<std::int64_t>(random.below(3)) : any_version;
    }
    Payload data() {
        return Payload(std::string(random.below(40), static_cast<char>('a' + random.below(26))));
    }
    Part part() {
        switch (random.below(8)) {
            case 0:
                return Check{path(), version()};
            case 1:
                return Set{path(), data(), version()};
            case 2:
            case 3:
                return Remove{path(), version()};
            default:
                break;
        }
        return Create{.path = path(),
                      .data = data(),
                      .lifetime = random.one_in(4) ? Lifetime::ephemeral : Lifetime::persistent,
                      .numbered = random.one_in(5)};
    }
    base::Random random;
};

std::string image_of(const Tree& tree) {
    std::string image(image_bytes(tree.root()), '\0');
    read_image(tree.root(), 0, image);
    return image;
}

class RandomOperations : public testing::TestWithParam<std::uint64_t> {};

TEST_P(RandomOperations, RegistryMatchesTheReferenceModel) {
    Asking asking{base::Random(GetParam())};
    base::Random& random = asking.random;
    Registry registry;
    PlainRegistry list;
    std::uint64_t done = 0;
    for (std::uint64_t at = 1; at <= 3000; ++at) {
        const std::uint64_t session = random.below(3) + 1;
        if (random.one_in(100)) {
            registry.end_session(session, at);
            list.end(session, Lifetime::ephemeral, at);
        } else {
            std::vector<Part> parts;
            for (std::uint64_t i = random.one_in(3) ? random.below(4) + 1 : 1; i > 0; --i)
                parts.push_back(asking.part());
            const PlainRegistry::Outcome expected =
                list.apply(parts, {.at = at, .session = session});
            const Outcome outcome = registry.apply({.session = session, .at = at}, parts);
            ASSERT_EQ(outcome.error.has_value(), expected.failed.has_value());
            if (outcome.error) {
                ASSERT_EQ(outcome.failed, *expected.failed);
            } else {
                ++done;
            }
        }
        if (at % 50 == 0) {
            ASSERT_EQ(PlainRegistry::written_down(registry.tree()), list.nodes());
        }
    }
    EXPECT_GT(done, 500u);

    // Transfer the serialized tree in chunks and build a second registry from it.
    const std::string image = image_of(registry.tree());
    ImageReader reader;
    for (std::size_t offset = 0; offset < image.size();) {
        ASSERT_FALSE(reader.complete());
        std::string piece(std::min<std::size_t>(image.size() - offset, random.below(300) + 1),
                          '\0');
        read_image(registry.tree().root(), offset, piece);
        ASSERT_EQ(piece, image.substr(offset, piece.size()));
        ASSERT_TRUE(reader.add(piece));
        offset += piece.size();
    }
    ASSERT_TRUE(reader.complete());
    const Registry other(std::move(reader));
    EXPECT_EQ(PlainRegistry::written_down(other.tree()), list.nodes());
    EXPECT_EQ(image_of(other.tree()), image);
    EXPECT_EQ(other.ephemerals(), registry.ephemerals());
    EXPECT_EQ(other.locks(), registry.locks());
}

TEST_P(RandomOperations, CorruptedSnapshotIsRejectedOrReencodesIdentically) {
    Asking asking{base::Random(GetParam())};
    Registry registry;
    for (std::uint64_t at = 1; at <= 100; ++at) {
        const Part parts[] = {asking.part()};
        (void)registry.apply({.session = 1, .at = at}, parts);
    }
    const std::string image = image_of(registry.tree());
    for (int i = 0; i < 300; ++i) {
        std::string damaged = image;
        damaged[asking.random.below(damaged.size())] ^=
            static_cast<char>(1 << asking.random.below(8));
        ImageReader reader;
        if (!reader.add(damaged) || !reader.complete()) continue;
        const Tree tree(reader.take());
        EXPECT_EQ(image_of(tree), damaged);
    }
    ImageReader longer;
    EXPECT_FALSE(longer.add(image + "x"));
}

INSTANTIATE_TEST_SUITE_P(Random, RandomOperations, testing::Range<std::uint64_t>(1, 9),
                         [](const auto& each) { return "seed_" + std::to_string(each.param); });

}  // namespace
}  // namespace quorate::registry
