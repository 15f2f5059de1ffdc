#include "tests/sim/world/mirror_hosts.h"

#include <chrono>
#include <span>
#include <utility>

#include "base/little_endian.h"
#include "tests/sim/rules/rule_broken.h"

namespace quorate::sim {

namespace {

std::string mirror_block(std::uint64_t serial, std::size_t size) {
    std::string block(size, static_cast<char>(serial));
    base::store_le64(block.data(), serial);
    return block;
}

std::optional<FencingToken> lease_token_of(const Process& process) {
    if (!process.am_leader()) return std::nullopt;
    return FencingToken{process.mailbox.status().epoch, process.mailbox.status().term};
}

}  // namespace

void MirrorHosts::open(Process& process) {
    std::erase_if(open_, [&](const auto& entry) { return world_.find(entry.first) == nullptr; });
    const auto channel = std::make_shared<io::MirrorChannel>(++opened_, "block", capacity,
                                                             world_.profile().lease_needs_data);
    open_[process.life] = {channel};
    process.mailbox.replication().publish_mirrors({channel});
    world_.wake_worker(process);
}

void MirrorHosts::publish(Process& process, std::size_t bytes) {
    const std::optional<FencingToken> token = lease_token_of(process);
    if (!token || !is_open(process)) return;
    io::MirrorChannel& channel = *open_.at(process.life).channel;
    const base::BlockVersion version{*token, channel.last_sequence() + 1};
    const std::string block = mirror_block(blocks_.size(), 8 + bytes);
    blocks_.push_back({version, world_.scheduler().now(), block.size()});
    channel.own.store({version, process.clock.now().elapsed, block.size()}, block.data());
    check(process);
    world_.wake_worker(process);
}

std::optional<Nanos> MirrorHosts::age(const Process& process) const {
    const auto header = open_.at(process.life).channel->newest();
    if (!header) return std::nullopt;
    return process.clock.now().elapsed - header->published;
}

bool MirrorHosts::is_current(const Process& process) const {
    return open_.at(process.life).channel->current;
}

void MirrorHosts::check(Process& process) {
    if (!is_open(process)) return;
    Open& open = open_.at(process.life);
    const io::BlockHeader header = open.channel->newest().value_or(io::BlockHeader{});
    const base::BlockVersion before = std::exchange(open.version, header.version);
    if (header.version == before) return;
    const std::string what = process.label() + " has block " +
                             std::to_string(header.version.sequence) + " of term " +
                             std::to_string(header.version.token.term);
    if (header.version < before && process.incarnation() &&
        (before.token.epoch <= process.loop->machine()->founding().epoch ||
         before.token.epoch == process.mailbox.status().epoch)) {
        broken("a mirror's version never decreases",
               what + " after " + std::to_string(before.sequence) + " of term " +
                   std::to_string(before.token.term));
    }
    if (header.version.sequence == 0) return;
    ++world_.counters().blocks;
    std::string bytes(static_cast<std::size_t>(header.size), '\0');
    open.channel->newest(std::as_writable_bytes(std::span(bytes)));
    const std::uint64_t serial = bytes.size() < 8 ? blocks_.size() : base::load_le64(bytes.data());
    const Block* const block =
        serial < blocks_.size() ? &blocks_[static_cast<std::size_t>(serial)] : nullptr;
    if (block == nullptr || block->version != header.version ||
        bytes != mirror_block(serial, block->size)) {
        broken("a mirror holds a published block", what + ", which was never published like that");
    }
    // Allow for drift between the publisher's and the receiver's clocks, both since the block was
    // published and since their offset was measured.
    const Profile& profile = world_.profile();
    const Nanos age = world_.scheduler().now() - block->published_at;
    const Nanos exposure = 2 * age + 3 * profile.slowest_timing().peer_timeout;
    const auto drift = std::chrono::duration_cast<Nanos>(2 * profile.rate_error() * exposure);
    const Nanos reported = process.clock.now().elapsed - header.published;
    if (reported + drift + std::chrono::microseconds(10) < age) {
        broken("a block is no older than reported", what + " with the age " + seconds(reported) +
                                                        " s instead of " + seconds(age) + " s");
    }
}

std::optional<std::string> MirrorHosts::what_is_missing() {
    const std::optional<Node> leader = world_.leader();
    const auto token = leader ? lease_token_of(*world_.process(*leader)) : std::nullopt;
    if (!token || !is_open(*world_.process(*leader))) return "no member can publish a block";
    if (std::exchange(final_token_, token) != token) publish(*world_.process(*leader), 100);
    for (const Process* process : world_.processes()) {
        if (is_open(*process) && open_.at(process->life).version != blocks_.back().version) {
            return process->label() + " lacks the leader's newest block";
        }
    }
    return std::nullopt;
}

}  // namespace quorate::sim
