// A copy of a long message, made over several loop iterations. Space for a header is reserved in
// front of the data, so that encoding the message needs no further copy.
//
//   StagedCopy copy(data, header_bytes);
//   if (!copy.advance(budget)) return;    // continue in the next iteration
//   write_header(copy.header());
//   send(copy.whole());
#pragma once

#include <algorithm>
#include <cstdint>
#include <cstring>
#include <memory>
#include <utility>

#include "base/recycling.h"
#include "base/shared_array.h"
#include "group/core/copy_budget.h"

namespace quorate::group {

class StagedCopy {
public:
    /// `source` must not be empty.
    StagedCopy(Payload source, std::size_t header_bytes)
        : source_(std::move(source)),
          header_bytes_(header_bytes),
          data_bytes_(source_.size()),
          words_((header_bytes_ + data_bytes_ + sizeof(Word) - 1) / sizeof(Word)),
          block_(base::shared_array_for_overwrite<Word>(words_)) {
        block_.get()[words_ - 1] = 0;  // Zero the padding.
    }

    /// Copies as many bytes as `budget` allows. Returns true, and releases the source, once the
    /// copy is complete.
    bool advance(CopyBudget& budget) {
        const std::size_t bytes = std::min(data_bytes_ - copied_, budget.left());
        std::memcpy(header() + header_bytes_ + copied_, source_.view().data() + copied_, bytes);
        budget.charge(bytes);
        copied_ += bytes;
        if (copied_ < data_bytes_) return false;
        source_ = {};
        return true;
    }

    /// Returns the space for the header. The caller must fill it before using whole() or padded().
    char* header() { return reinterpret_cast<char*>(block_.get()); }
    Payload data() const { return part(header_bytes_, data_bytes_); }
    /// Returns the header and the data.
    Payload whole() const { return part(0, header_bytes_ + data_bytes_); }
    /// Returns the header and the data, padded with zeros to a multiple of 8 bytes.
    Payload padded() const { return part(0, words_ * sizeof(Word)); }

private:
    using Word = std::uint64_t;
    Payload part(std::size_t from, std::size_t bytes) const {
        return Payload({reinterpret_cast<const char*>(block_.get()) + from, bytes}, block_);
    }

    Payload source_;
    std::size_t header_bytes_;
    std::size_t data_bytes_;
    std::size_t words_;
    std::shared_ptr<Word[]> block_;
    std::size_t copied_ = 0;
};

}  // namespace quorate::group
