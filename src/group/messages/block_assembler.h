// Reassembles the blocks of one mirror from their pieces. Several members may send at once.
#pragma once

#include <algorithm>
#include <memory>
#include <optional>
#include <string_view>
#include <utility>

#include "base/recycling.h"
#include "base/shared_array.h"
#include "wire/frame.h"

namespace quorate::group {

class BlockAssembler {
public:
    /// Adds the data of `piece`, whose size the caller has checked against the mirror's capacity.
    /// Returns the block's data once it is complete, otherwise nullopt. Pieces behind a gap are
    /// ignored, so after a loss the sender must repeat the block or send a newer one.
    std::optional<Payload> add(MemberId from, const wire::MirrorBlock& piece) {
        if (piece.data.size() == piece.size) return piece.data;
        Partial& block = partial_[from];
        if (piece.version != block.version || piece.size != block.size) {
            block = {piece.version, piece.size, 0,
                     base::shared_array_for_overwrite<char>(piece.size)};
        }
        if (piece.offset > block.received) return std::nullopt;
        const std::size_t copied =
            piece.data.view().copy(block.bytes.get() + piece.offset, block.size - piece.offset);
        block.received = std::max(block.received, piece.offset + copied);
        if (block.received < block.size) return std::nullopt;
        const std::string_view data(block.bytes.get(), block.size);
        Payload complete(data, std::move(block.bytes));
        partial_.erase(from);
        return complete;
    }

    /// Frees the incomplete blocks up to `version`.
    void discard_up_to(const base::BlockVersion& version) {
        std::erase_if(partial_, [&](const auto& each) { return each.second.version <= version; });
    }

private:
    struct Partial {
        base::BlockVersion version;
        std::size_t size = 0;
        std::size_t received = 0;
        std::shared_ptr<char[]> bytes;
    };

    base::RecyclingMap<MemberId, Partial> partial_;
};

}  // namespace quorate::group
