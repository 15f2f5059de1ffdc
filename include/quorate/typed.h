// Messages and topics as Cap'n Proto values: built in place, and read in place.
//
//   quorate::TypedMessage<Reading> message;          // Reading: from your own .capnp file
//   message.root().setVolts(0.97);
//   group.send_to_leader(std::move(message).payload());
//
//   group.on_message_to_leader([&](const quorate::MessageToLeader& arrived) {
//       auto read = quorate::read_typed<Reading>(arrived.data, [&](Reading::Reader reading) {
//           volts = reading.getVolts();
//       });
//       if (!read) log(read.error().message);        // not a Reading: anybody may send anything
//   });
//
// The topics of votes and actions can be typed, too:
//
//   group.request_vote(std::move(message).topic(), {.timeout = 500ms});
//
//   group.on_vote_request([&](const quorate::VoteRequest& request) {
//       (void)quorate::read_typed<Reading>(request.topic, [&](Reading::Reader reading) { … });
//   });
//
// And so can the data of nodes (registry.h):
//
//   registry.set("/limits", std::move(message).data());
//   (void)quorate::read_typed<Limits>(registry.find("/limits").data(), [&](Limits::Reader limits) { … });
//
// So can the commands, replies and snapshots of a state machine (state_machine.h):
//
//   table.submit(std::move(message).data());
//   auto read = quorate::read_typed<SetPoint>(command, [&](SetPoint::Reader point) { … });   // in apply()
//
// On the wire and in the log they have Cap'n Proto's standard framing, so that tools and other
// languages can read them. Values; one thread at a time. This is the only header of Quorate that
// includes Cap'n Proto.
#pragma once

#include "quorate/detail/standard.h"

#ifndef __cpp_exceptions
#error "quorate/typed.h needs exceptions, by which Cap'n Proto reports an invalid message: compile this file with -fexceptions"
#endif

#include <capnp/any.h>
#include <capnp/message.h>
#include <capnp/serialize.h>

#include <algorithm>
#include <cstdint>
#include <cstring>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "quorate/events.h"
#include "quorate/result.h"

namespace [[gnu::visibility("default")]] quorate {

namespace detail {

/// A builder whose first segment has room for the frame's header in front of it, so that a message
/// of one segment is its own serialized form.
class FramedBuilder final : public capnp::MessageBuilder {
public:
    explicit FramedBuilder(std::size_t first_words) : first_words_(first_words) {}

    Payload payload() && {
        const auto segments = getSegmentsForOutput();
        if (segments.size() != 1) return flattened(segments);
        const std::uint64_t words = segments[0].size();
        // The frame's header: number of segments less one (0), then the segment's words;
        // little-endian.
        for (int byte = 0; byte < 8; ++byte) {
            reinterpret_cast<unsigned char*>(storage_.front().get())[byte] =
                byte < 4 ? 0 : static_cast<unsigned char>(words >> (8 * (byte - 4)));
        }
        const char* bytes = reinterpret_cast<const char*>(storage_.front().get());
        return Payload({bytes, (words + 1) * sizeof(capnp::word)}, storage_.front());
    }

    kj::ArrayPtr<capnp::word> allocateSegment(unsigned int minimum) override {
        const std::size_t header = storage_.empty() ? 1 : 0;
        const std::size_t words = std::max<std::size_t>(minimum, first_words_ << storage_.size());
#if __cpp_lib_shared_ptr_arrays >= 201707L
        storage_.push_back(std::make_shared<std::uint64_t[]>(words + header));
#else  // g++ 11
        storage_.push_back(std::make_unique<std::uint64_t[]>(words + header));
#endif
        auto* first = reinterpret_cast<capnp::word*>(storage_.back().get()) + header;
        return kj::arrayPtr(first, words);
    }

private:
    static Payload flattened(kj::ArrayPtr<const kj::ArrayPtr<const capnp::word>> segments) {
        auto flat = std::make_shared<kj::Array<capnp::word>>(capnp::messageToFlatArray(segments));
        const auto bytes = flat->asBytes();
        return Payload({reinterpret_cast<const char*>(bytes.begin()), bytes.size()}, flat);
    }

    std::size_t first_words_;
    std::vector<std::shared_ptr<std::uint64_t[]>> storage_;
};

/// Follows every pointer once. So Cap'n Proto counts all that they lead to, and throws beyond its
/// limit. False: there are more than `room` elements without bytes, of which a list may claim any
/// number. Their bound doesn't grow with the message: else a copy without its gaps would be
/// refused.
inline bool follow_all(const capnp::List<capnp::AnyPointer>::Reader& pointers, std::size_t& room) {
    const auto has_room_for = [&room](std::size_t count) {
        if (count > room) return false;
        room -= count;
        return true;
    };
    for (const auto pointer : pointers) {
        const capnp::PointerType type = pointer.getPointerType();
        if (type == capnp::PointerType::STRUCT) {
            const auto inside = pointer.getAs<capnp::AnyStruct>().getPointerSection();
            if (!follow_all(inside, room)) return false;
        }
        if (type != capnp::PointerType::LIST) continue;
        const auto list = pointer.getAs<capnp::AnyList>();
        if (list.getElementSize() == capnp::ElementSize::VOID) {
            if (!has_room_for(list.size())) return false;
        } else if (list.getElementSize() == capnp::ElementSize::POINTER) {
            if (!follow_all(list.as<capnp::List<capnp::AnyPointer>>(), room)) return false;
        } else if (list.getElementSize() == capnp::ElementSize::INLINE_COMPOSITE) {
            for (const auto element : list.as<capnp::List<capnp::AnyStruct>>()) {
                const auto inside = element.getPointerSection();
                if (inside.size() == 0) {  // nor has any other element
                    const bool is_empty = element.getDataSection().size() == 0;
                    if (is_empty && !has_room_for(list.size())) return false;
                    break;
                }
                if (!follow_all(inside, room)) return false;
            }
        }
    }
    return true;
}

}  // namespace detail

/// One message under construction.
template <class Schema>
class TypedMessage {
public:
    /// `expected_bytes`: how much memory to reserve at first. A message that fits is passed on
    /// without a copy; a larger one is copied once.
    explicit TypedMessage(std::size_t expected_bytes = 1024)
        : builder_(expected_bytes / sizeof(capnp::word) + 1),
          root_(builder_.template initRoot<Schema>()) {}
    TypedMessage(const TypedMessage&) = delete;
    TypedMessage& operator=(const TypedMessage&) = delete;

    typename Schema::Builder root() { return root_; }
    /// The finished message. Builders got from root() must not be used after it.
    Payload payload() && { return std::move(builder_).payload(); }
    /// A copy of the message, as the topic of a vote or an action.
    std::string topic() && { return std::move(*this).data(); }
    /// A copy of the message, as the data of a node, or as a state machine's command, reply or snapshot.
    std::string data() && { return std::string(std::move(builder_).payload().view()); }

private:
    detail::FramedBuilder builder_;
    typename Schema::Builder root_;
};

/// Calls `read` with a Schema::Reader on these bytes, without a copy where its bytes are aligned to
/// 8 (otherwise after one). The reader is valid only until `read` returns. Errors: bad_argument if
/// the bytes are no such message. That may show only while `read` runs; what it did until then
/// stays done.
template <class Schema, class Read>
Result<> read_typed(std::string_view data, Read&& read) {
    constexpr std::size_t word = sizeof(capnp::word);
    if (data.empty() || data.size() % word != 0) {
        return Error{ErrorCode::bad_argument, "invalid Cap'n Proto message of " + std::to_string(data.size()) +
                                                  " bytes: expected a nonzero multiple of 8 bytes"};
    }
    const char* bytes = data.data();
    std::unique_ptr<std::uint64_t[]> aligned;
    if (reinterpret_cast<std::uintptr_t>(bytes) % word != 0) {
        aligned = std::make_unique<std::uint64_t[]>(data.size() / word);
        std::memcpy(aligned.get(), bytes, data.size());
        bytes = reinterpret_cast<const char*>(aligned.get());
    }
    const auto words =
        kj::arrayPtr(reinterpret_cast<const capnp::word*>(bytes), data.size() / word);
    try {
        // Cap'n Proto counts what every getter goes over, so that a small message can't stand for a
        // huge one. Once it is known that nothing in it is reached twice, it may be read for ever.
        capnp::ReaderOptions options;
        std::size_t room = 1024;
        options.traversalLimitInWords = 2 * words.size() + room;
        capnp::FlatArrayMessageReader once(words, options);
        if (!detail::follow_all(once.getRoot<capnp::AnyStruct>().getPointerSection(), room)) {
            return Error{ErrorCode::bad_argument, "invalid Cap'n Proto message: too many zero-sized list elements"};
        }
        options.traversalLimitInWords = ~std::uint64_t{0};
        capnp::FlatArrayMessageReader reader(words, options);
        read(reader.template getRoot<Schema>());
    } catch (const kj::Exception& exception) {
        return Error{ErrorCode::bad_argument,
                     std::string("invalid Cap'n Proto message: ") + exception.getDescription().cStr()};
    }
    return Done{};
}
template <class Schema, class Read>
Result<> read_typed(const Payload& data, Read&& read) {
    return read_typed<Schema>(data.view(), std::forward<Read>(read));
}

}  // namespace quorate
