#include "quorate/recipes/hash_ring.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "support/number.h"

namespace quorate {

namespace {

constexpr std::uint32_t most_weight = 100;

// All members must compute the same owner on any machine and in any version, so hash_of() and
// spread() must never change. hash_of() is FNV-1a. spread() is the splitmix64 finalizer, which
// scatters similar inputs.
std::uint64_t hash_of(std::string_view text) {
    std::uint64_t hash = 0xCBF29CE484222325;
    for (const char each : text) {
        hash = (hash ^ static_cast<unsigned char>(each)) * 0x100000001B3;
    }
    return hash;
}
std::uint64_t spread(std::uint64_t number) {
    number = (number ^ (number >> 30)) * 0xBF58476D1CE4E5B9;
    number = (number ^ (number >> 27)) * 0x94D049BB133111EB;
    return number ^ (number >> 31);
}

/// Returns the weight stored in a member's node, clamped to [1, most_weight]. Returns 1 if the data
/// is not an unsigned 32-bit integer.
std::uint32_t weight_of(const Node& member) {
    return std::clamp(support::parse_number<std::uint32_t>(member.data()).value_or(1), 1u,
                      most_weight);
}

/// Returns the member's score for `key` (rendezvous hashing): the maximum of one hash per unit of
/// weight. The member with the highest score owns the key. Scores are independent, so a join or
/// leave does not change other members' scores.
std::uint64_t draw(const Node& member, std::uint64_t key) {
    const std::uint64_t name = hash_of(member.name());
    std::uint64_t greatest = 0;
    for (std::uint32_t turn = 0; turn < weight_of(member); ++turn) {
        greatest = std::max(greatest, spread(spread(name + turn) ^ key));
    }
    return greatest;
}

}  // namespace

struct HashRing::State : std::enable_shared_from_this<HashRing::State> {
    State(Registry& its_registry, std::string its_path, std::string its_name)
        : registry(its_registry), path(std::move(its_path)), name(std::move(its_name)) {}

    Registry& registry;
    const std::string path;
    const std::string name;
    Presence presence = {};
    View members = {};
    std::function<void(const Error&)> refused = {};

    void join(std::uint32_t weight) {
        presence = registry.announce(path + "/" + name, std::to_string(weight), {},
                                     [weak = weak_from_this()](const PartDone& done) {
                                         const auto state = weak.lock();
                                         if (!state || !done.error) return;
                                         if (const auto handler = state->refused) {
                                             handler(*done.error);
                                         }
                                     });
    }
};

HashRing::HashRing(Registry& registry, std::string path)
    : state_(std::make_shared<State>(registry, std::move(path), "")) {}
HashRing::HashRing(Registry& registry, std::string path, std::string name, std::uint32_t weight)
    : state_(std::make_shared<State>(registry, std::move(path), std::move(name))) {
    state_->join(weight);
}
HashRing::HashRing(HashRing&&) noexcept = default;
HashRing& HashRing::operator=(HashRing&&) noexcept = default;
HashRing::~HashRing() = default;

std::string HashRing::owner_of(std::string_view key) const {
    std::vector<std::string> owners = owners_of(key, 1);
    return owners.empty() ? std::string() : std::move(owners.front());
}

std::vector<std::string> HashRing::owners_of(std::string_view key, std::size_t count) const {
    const std::uint64_t hash = hash_of(key);
    std::vector<std::pair<std::uint64_t, std::string_view>> draws;
    for (const Node& member : state_->registry.find(state_->path).children()) {
        draws.emplace_back(draw(member, hash), member.name());
    }
    const auto end = draws.begin() + static_cast<std::ptrdiff_t>(std::min(count, draws.size()));
    std::partial_sort(draws.begin(), end, draws.end(), std::greater<>());
    std::vector<std::string> owners;
    for (auto each = draws.begin(); each != end; ++each) owners.emplace_back(each->second);
    return owners;
}

bool HashRing::is_mine(std::string_view key) const {
    // The others evict a member that is cut off, and take its keys.
    return state_->registry.session() == Session::connected && state_->presence.exists() &&
           owner_of(key) == state_->name;
}

void HashRing::on_changed(std::function<void()> handler) {
    state_->members = View();
    if (!handler) return;
    state_->members = state_->registry.watch(
        state_->path, [handler = std::move(handler)](const Change&) { handler(); });
}
void HashRing::on_refused(std::function<void(const Error&)> handler) {
    state_->refused = std::move(handler);
}

}  // namespace quorate
