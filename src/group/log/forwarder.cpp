#include "group/log/forwarder.h"

#include <algorithm>
#include <utility>

#include "consensus/ordered_bytes.h"

namespace quorate::group {

namespace {
/// The target size of a Proposals frame. One frame's commands fill about two of the leader's
/// Appends.
constexpr std::size_t frame_bytes = 64 * 1024;
}  // namespace

void Forwarder::add(std::uint64_t request, Payload command) {
    const std::size_t bytes = command.size();
    add({request, std::move(command)}, bytes);
}

void Forwarder::add_run(std::uint64_t request, const base::PayloadList& run) {
    // The leader cannot change before flush(), because a loop iteration handles its frames first.
    if (run.head() == consensus::head_of_run && sender_.reads_flat(group_.leader()))
        return add({request, run.stored(), run.starts()}, run.bytes());
    for (std::size_t i = 0; i < run.count(); ++i) add(request + i, run.at(i));
}

void Forwarder::add(wire::Proposal proposal, std::size_t bytes) {
    if (frames_.empty() || bytes_ >= frame_bytes) {
        frames_.emplace_back();
        bytes_ = 0;
    }
    bytes_ += bytes;
    frames_.back().each.push_back(std::move(proposal));
}

bool Forwarder::send_copy_ahead(const Payload& command) {
    const MemberId leader = group_.leader();
    if (!sender_.has_bulk_for(leader)) return false;
    wire::Proposals copy;
    copy.each.push_back({0, command});
    return sender_.send_ahead(sender_.endpoint_of(leader),
                              wire::encode_for_sending(sender_.frame_to(leader, std::move(copy))));
}

bool Forwarder::send_if_long() {
    const bool is_long = frames_.size() > 1 || bytes_ >= frame_bytes;
    return !is_long || flush();
}

bool Forwarder::flush() {
    bool all_left = true;
    // Once a frame cannot be sent, fail all later frames too, so that commands are not reordered.
    for (wire::Proposals& together : frames_) all_left = send(std::move(together), all_left);
    frames_.clear();
    bytes_ = 0;
    return all_left;
}

bool Forwarder::send(wire::Proposals together, bool has_room) {
    const MemberId leader = group_.leader();
    std::size_t bytes = 0;
    for (const wire::Proposal& each : together.each) bytes += each.command.size();
    sender_.note_bulk(leader, bytes);
    const wire::Frame frame = sender_.frame_to(leader, std::move(together));
    const std::string& endpoint = sender_.endpoint_of(leader);
    if (has_room && !endpoint.empty() &&
        sender_.send_bytes(endpoint, wire::encode_for_sending(frame))) {
        return true;
    }
    for (const wire::Proposal& each : std::get<wire::Proposals>(frame.body).each) {
        const std::size_t count = each.starts.size() / base::PayloadList::start_bytes;
        for (std::size_t i = 0; i < std::max<std::size_t>(count, 1); ++i) stuck_(each.request + i);
    }
    return false;
}

}  // namespace quorate::group
