// The commands of `quorate member`: one line each, taken apart and checked. Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "quorate/quorate.h"

namespace quorate::apps {

/// A member, a poll or a question as people write it: a member's name, an id, or an id's first
/// digits. Whom it means is looked up when the command is carried out.
using Written = std::string;
/// Fewer digits are no id.
inline constexpr std::size_t fewest_digits = 4;

namespace command {
struct Send {
    std::string text;
};
struct SendOrdered {
    std::string text;
};
struct SendToLeader {
    std::string text;
};
struct SendToMember {
    std::optional<Written> to;  ///< nothing: the sender of the last direct message
    std::string text;
};
struct Ask {
    Written to;
    Duration timeout{};
    std::string text;
};
struct Answer {
    Written question;
    std::string text;
};
struct Publish {
    std::string topic;
    std::string text;
};
struct Subscribe {
    std::string topic;
};
struct SetProperty {
    std::string name;
    std::string value;
};
struct Create {
    std::string path;
    std::string data;
    NodeOptions options;
};
struct Get {
    std::string path;
};
struct Set {
    std::string path;
    std::string data;
    std::int64_t version = any_version;
};
struct Remove {
    std::string path;
    std::int64_t version = any_version;
};
/// With everything below it.
struct RemoveAll {
    std::string path;
};
struct Transaction {
    quorate::Transaction parts;
};
struct View {
    std::string path;
    bool only_changes = false;  ///< not all names each time
};
struct Unview {
    std::string path;
};
struct Announce {
    std::string path;
    std::string data;
};
struct Withdraw {
    std::string path;
};
struct Lock {
    std::string path;
};
struct Unlock {
    std::string path;
};
struct RequestVote {
    Voting kind = Voting::majority;
    Duration timeout{};
    std::string topic;
    std::uint32_t min_yes = 0;
};
struct RequestAction {
    Voting kind = Voting::majority;
    Duration timeout{};
    Duration in{};  ///< from now
    std::string topic;
    std::uint32_t min_yes = 0;
};
struct Cancel {
    Written poll;
};
struct Vote {
    std::optional<Written> poll;  ///< nothing: the latest that is open
    bool yes = false;
};
struct Status {};
struct Transfer {
    Written to;
};
struct Resize {
    std::uint32_t size = 0;
};
struct Retime {
    Timing timing;
};
struct SetReady {
    bool ready = false;
    std::string reason;
};
struct ContinueAlone {};
struct Sync {};
struct Help {};
struct Leave {};
/// Not a command; one sentence that says what would be.
struct Bad {
    std::string sentence;
};
}  // namespace command

using MemberCommand = std::variant<
    command::Send, command::SendOrdered, command::SendToLeader, command::SendToMember, command::Ask,
    command::Answer, command::Publish, command::Subscribe, command::SetProperty, command::Create,
    command::Get, command::Set, command::Remove, command::RemoveAll, command::Transaction,
    command::View, command::Unview, command::Announce, command::Withdraw, command::Lock,
    command::Unlock, command::RequestVote, command::RequestAction, command::Cancel, command::Vote,
    command::Status, command::Sync, command::Transfer, command::Resize, command::Retime,
    command::SetReady, command::ContinueAlone, command::Help, command::Leave, command::Bad>;

MemberCommand parse_command(const std::string& line);
/// The line's first word, for its reply; cut where it is too long to be one.
std::string first_word(std::string_view line);
/// Whether the command, by its first word, carries a message that may be too large.
bool carries_message(std::string_view word);

/// How a command is written, and what it does.
struct CommandForm {
    std::string_view word;
    std::string_view arguments;
    std::string_view what;
};
std::vector<CommandForm> command_forms();
/// All of them, a line each.
std::string command_help();

}  // namespace quorate::apps
