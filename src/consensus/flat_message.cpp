#include "consensus/flat_message.h"

#include <algorithm>
#include <cstring>

#include "base/check.h"
#include "base/large_blocks.h"
#include "base/little_endian.h"
#include "base/recycling.h"
#include "base/shared_array.h"

namespace quorate::consensus {

namespace {

capnp::ReaderOptions bounds_for(std::size_t words) {
    capnp::ReaderOptions options;
    // Everything is read about once. What points to the same bytes again and again, to make a small
    // message expensive, ends here.
    options.traversalLimitInWords = 2 * words + 1024;
    options.nestingLimit = 16;
    return options;
}

kj::ArrayPtr<const capnp::word> words_of(std::string_view bytes) {
    KJ_REQUIRE(bytes.size() % word_bytes == 0 && !bytes.empty(),
               "the message size must be a positive multiple of 8 bytes");
    return {reinterpret_cast<const capnp::word*>(bytes.data()), bytes.size() / word_bytes};
}

/// Less is copied as fast as it is counted who holds it.
constexpr std::size_t worth_sharing = 64 * 1024;

/// What comes from the system is zeroed already.
std::shared_ptr<std::uint64_t[]> take_zeros(std::size_t words) {
    const bool are_zeros = base::recycles_blocks && words * word_bytes > base::longest_kept_block;
    return are_zeros ? base::shared_array_for_overwrite<std::uint64_t>(words)
                     : base::shared_array<std::uint64_t>(words);
}

}  // namespace

FlatBuilder::FlatBuilder(std::size_t expected_words, std::size_t prefix_words)
    : prefix_words_(prefix_words),
      words_(std::max<std::size_t>(expected_words, 1)),
      first_(take_zeros(prefix_words_ + words_)) {}

kj::ArrayPtr<capnp::word> FlatBuilder::allocateSegment(unsigned minimum_words) {
    if (!first_used_ && minimum_words <= words_) {
        first_used_ = true;
        return {reinterpret_cast<capnp::word*>(first_.get() + prefix_words_), words_};
    }
    const std::size_t words = std::max<std::size_t>(minimum_words, words_);
    further_.push_back(std::make_unique<std::uint64_t[]>(words));
    return {reinterpret_cast<capnp::word*>(further_.back().get()), words};
}

std::pair<Payload, Payload> FlatBuilder::copy(std::string_view prefix, std::size_t own) {
    const auto segments = getSegmentsForOutput();
    if (!first_used_ || segments.size() != 1) return {finish(prefix), {}};  // a copy anyway
    const std::size_t bytes = segments[0].size() * word_bytes;
    const std::size_t copied = bytes > own + worth_sharing ? own : bytes;
    auto start = base::shared_array_for_overwrite<char>(prefix.size() + copied);
    std::copy(prefix.begin(), prefix.end(), start.get());
    const char* const built = segments[0].asChars().begin();
    std::memcpy(start.get() + prefix.size(), built, copied);
    const std::string_view view(start.get(), prefix.size() + copied);
    Payload rest = copied == bytes ? Payload() : Payload({built + copied, bytes - copied}, first_);
    return {Payload(view, std::move(start)), std::move(rest)};
}

Payload FlatBuilder::finish(std::string_view prefix) {
    QUORATE_CHECK(prefix.size() == prefix_words_ * word_bytes,
                  "the prefix must have the size that was reserved for it");
    const auto segments = getSegmentsForOutput();
    if (first_used_ && segments.size() == 1) {
        auto* start = reinterpret_cast<char*>(first_.get());
        std::copy(prefix.begin(), prefix.end(), start);
        return Payload({start, prefix.size() + segments[0].size() * word_bytes}, first_);
    }
    // The guess was too small. Together the segments are long enough: a copy needs no far pointers.
    std::size_t words = 0;
    for (const auto& segment : segments) words += segment.size();
    FlatBuilder whole(words, prefix_words_);
    whole.getRoot<capnp::AnyPointer>().set(getRoot<capnp::AnyPointer>().asReader());
    QUORATE_CHECK(whole.further_.empty(),
                  "a copy of a message must fit into a segment of the original's total size");
    return whole.finish(prefix);
}

Payload FlatBuilder::finish_behind_length() {
    const std::string_view room("\0\0\0\0\0\0\0\0", word_bytes);
    Payload whole = finish(room);
    auto* length = const_cast<char*>(whole.view().data());  // nobody else has seen it yet
    base::store_le64(length, whole.size());
    return whole;
}

std::optional<std::size_t> length_in_front(std::string_view bytes) {
    if (bytes.size() < word_bytes) return std::nullopt;
    const std::uint64_t length = base::load_le64(bytes.data());
    const bool possible = length >= 2 * word_bytes && length % word_bytes == 0;
    return possible ? std::optional<std::size_t>(length) : std::nullopt;
}

Payload align(const Payload& bytes) {
    const std::string_view view = bytes.view();
    if (is_aligned(view.data())) return bytes;
    auto copy = base::shared_array_for_overwrite<std::uint64_t>(words_for(view.size()));
    std::memcpy(copy.get(), view.data(), view.size());
    return Payload({reinterpret_cast<const char*>(copy.get()), view.size()}, copy);
}

FlatReader::FlatReader(std::string_view bytes)
    : segment_(words_of(bytes)),
      reader_(kj::ArrayPtr<const kj::ArrayPtr<const capnp::word>>(&segment_, 1),
              bounds_for(segment_.size())) {}

}  // namespace quorate::consensus
