#include "consensus/machines_parser.h"

#include <algorithm>
#include <functional>
#include <set>
#include <utility>

#include "base/text.h"

namespace quorate::consensus {

namespace {

/// Removes and returns up to `bytes` bytes from the front of `piece`.
std::string_view take_prefix(std::string_view& piece, std::uint64_t bytes) {
    const std::string_view prefix =
        piece.substr(0, static_cast<std::size_t>(std::min<std::uint64_t>(bytes, piece.size())));
    piece.remove_prefix(prefix.size());
    return prefix;
}

bool is_consistent(const UserMachinesParser::Expected& machine) {
    const UserMachine::Control& control = machine.control;
    const Checkpoint& checkpoint = control.checkpoint;
    const bool has_valid_upload =
        checkpoint.phase == Checkpoint::Phase::uploading
            ? checkpoint.chosen && machine.upload_bytes < checkpoint.chosen->total_bytes
            : machine.upload_bytes == 0;
    const bool has_sorted_replicas =
        std::ranges::adjacent_find(control.replicas, std::greater_equal{}) ==
        control.replicas.end();
    const bool lacks_commands = control.snapshot_id == 0 && machine.commands_begin > 0;
    return !lacks_commands && base::is_identifier(control.name.view()) && has_valid_upload &&
           has_sorted_replicas && control.snapshot_id <= checkpoint.id &&
           machine.commands_begin <= checkpoint.offset &&
           checkpoint.offset <= machine.commands_end && machine.commands_end >> 62 == 0;
}

}  // namespace

std::vector<Payload> bulk_data_of(const UserMachines& machines) {
    std::vector<Payload> parts;
    for (const UserMachine& machine : machines.all()) {
        parts.push_back(machine.control->snapshot);
        for (Payload& part : machine.upload.parts()) parts.push_back(std::move(part));
        for (Payload& part : machine.commands.parts()) parts.push_back(std::move(part));
    }
    return parts;
}

bool UserMachinesParser::expect(std::vector<Expected> machines, std::uint64_t index_base,
                                std::uint64_t applied) {
    if (index_base >> 62 != 0) return false;  // Adding a log index must not overflow.
    std::set<std::string_view> names;
    for (const Expected& machine : machines) {
        if (!is_consistent(machine) || !names.insert(machine.control.name.view()).second) {
            return false;
        }
        // The next checkpoint's id is index_base plus its log index, and must exceed this one's.
        const std::uint64_t id = machine.control.checkpoint.id;
        if (id - std::min(id, index_base) > applied) return false;
    }
    expected_ = std::move(machines);
    parsed_.index_base_ = index_base;
    parsed_.changed_at_ = parsed_.control_changed_at_ = applied;
    start_machine();
    finish_whole_machines();
    return true;
}

void UserMachinesParser::start_machine() {
    if (complete()) return;
    const Expected& next = expected_[parsed_.machines_.size()];
    machine_ = {std::make_shared<const UserMachine::Control>(next.control),
                base::ByteLog(next.commands_begin)};
}

bool UserMachinesParser::has_whole_machine() const {
    const Expected& expected = expected_[parsed_.machines_.size()];
    return snapshot_.size() == expected.control.snapshot_report.total_bytes &&
           machine_.upload.size() == expected.upload_bytes &&
           machine_.commands.end() == expected.commands_end && unread_.empty();
}

void UserMachinesParser::finish_whole_machines() {
    while (!complete() && has_whole_machine()) {
        UserMachine::Control control = *machine_.control;
        control.snapshot = std::exchange(snapshot_, {}).whole();
        machine_.control = std::make_shared<const UserMachine::Control>(std::move(control));
        parsed_.machines_.push_back(std::exchange(machine_, {}));
        start_machine();
    }
}

bool UserMachinesParser::add(std::string_view& piece) {
    while (!complete() && !piece.empty()) {
        has_begun_ = true;
        const Expected& expected = expected_[parsed_.machines_.size()];
        const auto missing = static_cast<std::size_t>(expected.control.snapshot_report.total_bytes -
                                                      snapshot_.size());
        if (missing > 0) {
            const std::string_view bytes = take_prefix(piece, missing);
            bytes.copy(snapshot_.append(bytes.size(), missing), bytes.size());
        } else if (machine_.upload.size() < expected.upload_bytes) {
            machine_.add_to_upload(
                take_prefix(piece, expected.upload_bytes - machine_.upload.size()));
        } else if (!add_to_commands(piece)) {
            return false;
        }
        finish_whole_machines();
    }
    return true;
}

/// Replicas read the records without further checks, so every record must end within the log, and
/// the checkpoint must not point into a record.
bool UserMachinesParser::add_to_commands(std::string_view& piece) {
    if (!unread_.empty()) {
        unread_ = unread_.subspan(
            take_prefix(piece, unread_.size()).copy(unread_.data(), unread_.size()));
        return true;
    }
    header_ += take_prefix(piece, CommandRecord::header_bytes - header_.size());
    if (header_.size() < CommandRecord::header_bytes) return true;
    const CommandRecord record = CommandRecord::read(header_.data());
    header_.clear();
    if (record.command_bytes > UserMachines::max_command_bytes) return false;
    const Expected& expected = expected_[parsed_.machines_.size()];
    const std::uint64_t begin = machine_.commands.end();
    const std::uint64_t checkpoint = expected.control.checkpoint.offset;
    if (begin + record.size() > (begin < checkpoint ? checkpoint : expected.commands_end)) {
        return false;
    }
    unread_ = {machine_.append(record), record.size() - CommandRecord::header_bytes};
    return true;
}

}  // namespace quorate::consensus
