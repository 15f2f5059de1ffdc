#include "wire/flat_frames.h"

#include <capnp/message.h>

#include <algorithm>
#include <cstring>

#include "base/shared_array.h"
#include "consensus/flat_message.h"
#include "raft/validate.h"
#include "wire/frame_reader.h"
#include "wire/prefix.h"
#include "wire/raft_writer.h"

namespace quorate::wire {

namespace {

constexpr std::size_t flat_run_words = 3;
static_assert(capnp::sizeInWords<capn::FlatRun>() == flat_run_words);
/// A frame refers to the data of its last run if that is longer. Copying less is cheaper.
constexpr std::size_t longest_copied_run = 1024;

constexpr std::size_t padded_size(std::size_t bytes) {
    return consensus::words_for(bytes) * consensus::word_bytes;
}

template <class Builder>
std::string_view data_section_of(Builder builder) {
    const auto chars = capnp::writeDataStruct(builder).asChars();
    return {chars.begin(), chars.size()};
}

/// Writes the padded parts of a flat frame into one buffer.
class PartWriter {
public:
    /// Writes everything before the runs, and leaves `run_bytes` for those.
    PartWriter(std::string_view root, std::string_view body, std::string_view group,
               std::string_view tick = {}, std::size_t run_bytes = 0)
        : size_(prefix_bytes + root.size() + body.size() + padded_size(2 + group.size()) +
                tick.size() + run_bytes),
          buffer_(base::shared_array_for_overwrite<std::uint64_t>(consensus::words_for(size_))),
          end_(reinterpret_cast<char*>(buffer_.get())) {
        char* const sizes = end_ + common_prefix_bytes;
        put(prefix);
        sizes[0] = static_cast<char>(consensus::words_for(root.size()));
        sizes[1] = static_cast<char>(consensus::words_for(body.size()));
        put(root);
        put(body);
        char* const lengths = reserve(2 + group.size());
        lengths[0] = static_cast<char>(consensus::words_for(tick.size()));
        lengths[1] = static_cast<char>(group.size());
        group.copy(lengths + 2, group.size());
        put(tick);
    }
    void put(std::string_view part) {
        if (!part.empty()) std::memcpy(reserve(part.size()), part.data(), part.size());
    }
    Payload finish() && { return {{end_ - size_, size_}, std::move(buffer_)}; }

private:
    char* reserve(std::size_t bytes) {
        char* const part = std::exchange(end_, end_ + padded_size(bytes));
        base::store_le64(end_ - consensus::word_bytes, 0);
        return part;
    }

    std::size_t size_;
    std::shared_ptr<std::uint64_t[]> buffer_;
    char* end_;
};

/// Removes a part of `bytes` and its padding from `rest`, and returns the part.
std::string_view take_part(std::string_view& rest, std::size_t bytes) {
    require(bytes <= rest.size() && padded_size(bytes) <= rest.size(), "a flat frame is truncated");
    const std::string_view part = rest.substr(0, bytes);
    rest.remove_prefix(padded_size(bytes));
    return part;
}

kj::ArrayPtr<const capnp::word> take_words(std::string_view& rest, std::size_t words) {
    const std::string_view part = take_part(rest, words * consensus::word_bytes);
    return {reinterpret_cast<const capnp::word*>(part.data()), words};
}

}  // namespace

bool can_be_flat(const raft::Append& append) {
    const auto has_commands = [](const raft::Run& run) {
        return run.kind == raft::EntryKind::application || run.kind == raft::EntryKind::command;
    };
    return std::ranges::all_of(append.entries.runs(), has_commands) && !is_worth_packing(append);
}

bool can_be_flat(const RaftFrame& frame) {
    if (frame.clock || frame.wall) return false;
    const auto* append = std::get_if<raft::Append>(&frame.message);
    return append != nullptr ? can_be_flat(*append)
                             : std::holds_alternative<raft::AppendReply>(frame.message);
}

struct FlatEncoder::Structs {
    template <class Struct>
    capnp::Orphan<Struct> make() {
        return message.getOrphanage().newOrphan<Struct>();
    }

    static constexpr unsigned words = 96;
    capnp::MallocMessageBuilder message{words};
    capnp::Orphan<capn::Frame> append_root = make<capn::Frame>();
    capnp::Orphan<capn::Frame> reply_root = make<capn::Frame>();
    capnp::Orphan<capn::Tick> tick_root = make<capn::Tick>();
    capnp::Orphan<capn::FlatRun> run_root = make<capn::FlatRun>();

    // Orphan::get() would follow the pointer for every frame.
    capn::Frame::Builder append_frame = append_root.get();
    capn::Append::Builder append = append_frame.getBody().initAppend();
    capn::Frame::Builder reply_frame = reply_root.get();
    capn::AppendReply::Builder reply = reply_frame.getBody().initAppendReply();
    capn::Tick::Builder tick = tick_root.get();
    capn::FlatRun::Builder run = run_root.get();
};

FlatEncoder::FlatEncoder() : structs_(std::make_unique<Structs>()) {}
FlatEncoder::~FlatEncoder() = default;

base::OutgoingFrame FlatEncoder::encode(const Header& header, const raft::Append& append,
                                        const std::optional<Tick>& tick) {
    write_flat_fields(structs_->append_frame, header);
    write_flat_fields(structs_->append, append);
    if (tick) write_tick(structs_->tick, *tick);
    const raft::Entries::Runs& runs = append.entries.runs();
    const raft::Run* const last = runs.empty() ? nullptr : &runs.back();
    // Without an owner, the bytes may be freed before the frame is written.
    const bool has_tail = last != nullptr && last->data.stored().size() > longest_copied_run &&
                          last->data.stored().owner();
    const auto copied_data = [&](const raft::Run& run) {
        return has_tail && &run == last ? std::string_view() : run.data.stored().view();
    };
    std::size_t run_bytes = 0;
    for (const raft::Run& run : runs) {
        run_bytes += flat_run_words * consensus::word_bytes +
                     padded_size(run.data.starts().size()) + padded_size(copied_data(run).size());
    }
    PartWriter writer(data_section_of(structs_->append_frame), data_section_of(structs_->append),
                      header.group, tick ? data_section_of(structs_->tick) : "", run_bytes);
    for (const raft::Run& run : runs) {
        capn::FlatRun::Builder to = structs_->run;
        to.setTerm(run.term);
        to.setChecksum(run.checksum);
        to.setCount(consensus::count_of(run.size()));
        to.setBytes(consensus::count_of(run.data.stored().size()));
        to.setHeadBytes(run.data.head().bytes);
        to.setCounterAt(run.data.head().counter_at);
        to.setIsApplication(run.kind == raft::EntryKind::application);
        writer.put(data_section_of(to));
        writer.put(run.data.starts());
        writer.put(copied_data(run));
    }
    if (!has_tail) return std::move(writer).finish();
    const Payload& tail = last->data.stored();
    return {std::move(writer).finish(), tail, padded_size(tail.size()) - tail.size()};
}

base::OutgoingFrame FlatEncoder::encode(const Header& header, const RaftFrame& frame) {
    const auto* reply = std::get_if<raft::AppendReply>(&frame.message);
    if (reply == nullptr) return encode(header, std::get<raft::Append>(frame.message), frame.tick);
    write_flat_fields(structs_->reply_frame, header);
    write_flat_fields(structs_->reply, *reply, frame);
    return PartWriter(data_section_of(structs_->reply_frame), data_section_of(structs_->reply),
                      header.group)
        .finish();
}

FlatParts::FlatParts(std::string_view frame) {
    const std::string_view sizes = take_part(frame, prefix_bytes).substr(common_prefix_bytes);
    root =
        capnp::readDataStruct<capn::Frame>(take_words(frame, static_cast<std::uint8_t>(sizes[0])));
    body = take_words(frame, static_cast<std::uint8_t>(sizes[1]));
    require(frame.size() >= 2, "a flat frame is truncated");
    const std::string_view lengths = take_part(frame, 2U + static_cast<std::uint8_t>(frame[1]));
    group = lengths.substr(2);
    tick = take_words(frame, static_cast<std::uint8_t>(lengths[0]));
    runs = frame;
}

void FrameReader::read_flat_body(const FlatParts& parts, Body& body) const {
    auto& frame = body.emplace<RaftFrame>();
    std::string_view rest = parts.runs;
    if (parts.root.getBody().isAppendReply()) {
        require(rest.empty() && parts.tick.size() == 0, "a flat reply has entries or a tick");
        read_append_reply(capnp::readDataStruct<capn::AppendReply>(parts.body), frame);
    } else {
        require(parts.root.getBody().isAppend(), "invalid frame prefix for this kind of frame");
        auto& read = frame.message.emplace<raft::Append>(
            append(capnp::readDataStruct<capn::Append>(parts.body)));
        if (parts.tick.size() > 0) frame.tick = tick(capnp::readDataStruct<capn::Tick>(parts.tick));
        while (!rest.empty()) {
            const auto run = capnp::readDataStruct<capn::FlatRun>(take_words(rest, flat_run_words));
            const std::size_t count = run.getCount();
            require(count > 0 && count <= limits_.entries - read.entries.size(),
                    "too many entries in an Append, or an empty run");
            const std::string_view starts =
                take_part(rest, count > 1 ? count * base::PayloadList::start_bytes : 0);
            auto data = base::PayloadList::from({take_part(rest, run.getBytes()), owner_}, starts,
                                                {run.getHeadBytes(), run.getCounterAt()});
            require(data.has_value(), "the offsets or the head of a run contradict its data");
            read.entries.append(raft::Run{
                run.getTerm(), read.prev_index + read.entries.size() + 1,
                run.getIsApplication() ? raft::EntryKind::application : raft::EntryKind::command,
                run.getChecksum(), std::move(*data), nullptr});
        }
    }
    require(raft::is_sound(frame.message), "invalid or inconsistent fields in a Raft message");
}

}  // namespace quorate::wire
