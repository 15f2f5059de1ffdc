#include "group/machines/reply_digests.h"

#include <sodium.h>

namespace quorate::group {

std::uint64_t keyed_checksum(std::string_view bytes, std::uint64_t key) {
    unsigned char key_bytes[crypto_shorthash_KEYBYTES] = {};
    base::store_le64(reinterpret_cast<char*>(key_bytes), key);
    unsigned char sum[crypto_shorthash_BYTES];
    crypto_shorthash(sum, reinterpret_cast<const unsigned char*>(bytes.data()), bytes.size(),
                     key_bytes);
    return base::load_le64(reinterpret_cast<const char*>(sum));
}

void ReplyDigests::add(const consensus::CommandRecord& command, std::string_view reply,
                       bool threw) {
    if (threw) last_failure_ = command.index;
    io::ReplyDigest& digest = sums_[command.sender];
    digest.add(keyed_checksum(reply, command.index));
    const std::uint64_t sum = digest.value();
    if (command.sender != own_ || command.index < last_own_) return;
    if (command.index == last_own_ && sum != first_sum_) is_reproducible_ = false;
    last_own_ = command.index;
    first_sum_ = sum;
}

const ReplyDigests::Sums& ReplyDigests::mark(std::uint64_t checkpoint) {
    marked_ = checkpoint;
    return marked_sums_ = sums_;
}

void ReplyDigests::rebase(std::uint64_t snapshot) {
    if (snapshot == snapshot_ || snapshot != marked_) return;
    snapshot_ = snapshot;
    for (const auto& [sender, marked] : marked_sums_) {
        const std::uint64_t sum = marked.value();
        sums_[sender].drop_prefix(sum);
        if (sender == own_) first_sum_ -= sum;
        // Erase the entry only if `sender` has submitted nothing since the previous snapshot. An
        // active sender's entry stays even if it is empty, because add() would soon allocate it
        // again.
        if (sum == 0 && sums_[sender].value() == 0) sums_.erase(sender);
    }
    is_reproducible_ = true;
}

void ReplyDigests::restart(std::uint64_t snapshot) {
    if (snapshot != snapshot_) *this = ReplyDigests(own_);
    snapshot_ = snapshot;
    marked_ = last_failure_ = 0;
    sums_.clear();
}

std::uint64_t ReplyDigests::claim() const {
    const auto found = sums_.find(own_);
    return is_reproducible_ && found != sums_.end() ? found->second.value() : 0;
}

std::uint64_t ReplyDigests::total() const {
    std::uint64_t sum = 0;
    for (const auto& [sender, digest] : sums_) sum += digest.value();
    return is_complete() ? sum : 0;
}

}  // namespace quorate::group
