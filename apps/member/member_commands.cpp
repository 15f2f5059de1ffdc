#include "apps/member/member_commands.h"

#include <algorithm>

#include "apps/common/nearest.h"
#include "apps/common/words.h"
#include "apps/member/registry_commands.h"
#include "support/number.h"

namespace quorate::apps {

namespace {

constexpr std::size_t longest_word = 64;

constexpr const char* no_text = "expects TEXT: a message, or binary data as {\"base64\": \"...\"}";

template <class Sent>
MemberCommand parse_send(Words words) {
    auto text = read_text(words);
    if (!text) return command::Bad{no_text};
    return Sent{std::move(*text)};
}

MemberCommand parse_send_member(Words words) {
    const bool quoted = words.at_quote();
    auto to = words.next_name();
    if (!to || to->empty()) {
        return command::Bad{
            "expects MEMBER TEXT, where MEMBER is a name, an id, or - for the sender of the "
            "last direct message"};
    }
    auto text = read_text(words);
    if (!text) return command::Bad{no_text + std::string(", after MEMBER")};
    if (!quoted && *to == "-") return command::SendToMember{std::nullopt, std::move(*text)};
    return command::SendToMember{std::move(*to), std::move(*text)};
}

MemberCommand parse_reply(Words words) {
    auto text = read_text(words);
    if (!text) return command::Bad{no_text};
    return command::SendToMember{std::nullopt, std::move(*text)};
}

std::optional<Voting> read_kind(std::string_view word) {
    if (word == "majority") return Voting::majority;
    if (word == "consensus") return Voting::consensus;
    return std::nullopt;
}

/// 1 to `most`, and nothing behind it.
std::optional<std::int64_t> read_number(std::string_view word, std::int64_t most) {
    const auto number = support::parse_number<std::int64_t>(word);
    if (!number || *number < 1 || *number > most) return std::nullopt;
    return number;
}

/// 1 ms to a day.
std::optional<Duration> read_milliseconds(std::string_view word) {
    const auto number = read_number(word, 86'400'000);
    if (!number) return std::nullopt;
    return std::chrono::milliseconds(*number);
}

constexpr const char* bad_min_yes = "expects min-yes=N, where N is 1 to 4294967295";

/// Consumes the optional argument min-yes=N. Returns 0 if it is absent, and nullopt if it is
/// invalid.
std::optional<std::uint32_t> read_min_yes(Words& words) {
    constexpr std::string_view prefix = "min-yes=";
    if (!Words(words).next().starts_with(prefix)) return 0U;
    const auto number = read_number(words.next().substr(prefix.size()), 4'294'967'295);
    if (!number) return std::nullopt;
    return static_cast<std::uint32_t>(*number);
}

MemberCommand parse_request_vote(Words words) {
    const auto kind = read_kind(words.next());
    const auto min_yes = read_min_yes(words);
    if (!min_yes) return command::Bad{bad_min_yes};
    const auto timeout = read_milliseconds(words.next());
    auto topic = read_text(words);
    if (!kind || !timeout || !topic) {
        return command::Bad{
            "expects majority|consensus TIMEOUT_MS TOPIC, where TIMEOUT_MS is 1 to 86400000"};
    }
    return command::RequestVote{*kind, *timeout, std::move(*topic), *min_yes};
}

MemberCommand parse_request_action(Words words) {
    const auto kind = read_kind(words.next());
    const auto min_yes = read_min_yes(words);
    if (!min_yes) return command::Bad{bad_min_yes};
    const auto timeout = read_milliseconds(words.next());
    const auto in = read_milliseconds(words.next());
    auto topic = read_text(words);
    if (!kind || !timeout || !in || *in <= *timeout || !topic) {
        return command::Bad{
            "expects majority|consensus TIMEOUT_MS IN_MS TOPIC, where both times are 1 to 86400000 "
            "and IN_MS (the delay until the action) is greater than TIMEOUT_MS"};
    }
    return command::RequestAction{*kind, *timeout, *in, std::move(*topic), *min_yes};
}

/// An id, or as many of its first digits as tell it apart.
bool is_id(std::string_view word) {
    const auto is_digit = [](char c) {
        return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'f') || (c >= 'A' && c <= 'F');
    };
    return word.size() >= fewest_digits && word.size() <= 32 &&
           std::all_of(word.begin(), word.end(), is_digit);
}

MemberCommand parse_ask(Words words) {
    auto to = words.next_name();
    const auto timeout = read_milliseconds(words.next());
    auto text = read_text(words);
    if (!to || to->empty() || !timeout || !text) {
        return command::Bad{
            "expects MEMBER TIMEOUT_MS TEXT, where MEMBER is a name or an id and TIMEOUT_MS is 1 "
            "to 86400000"};
    }
    return command::Ask{std::move(*to), *timeout, std::move(*text)};
}

MemberCommand parse_answer(Words words) {
    const std::string_view question = words.next();
    auto text = read_text(words);
    if (!is_id(question) || !text) {
        return command::Bad{
            "expects QUESTION TEXT, where QUESTION is a question's id or at least its first 4 "
            "digits"};
    }
    return command::Answer{Written(question), std::move(*text)};
}

MemberCommand parse_publish(Words words) {
    auto topic = words.next_name();
    auto text = read_text(words);
    if (!topic || topic->empty() || !text) {
        return command::Bad{"expects TOPIC TEXT; put TOPIC in quotes if it contains spaces"};
    }
    return command::Publish{std::move(*topic), std::move(*text)};
}

MemberCommand parse_subscribe(Words words) {
    auto topic = words.next_name();
    if (!topic || !words.at_end()) {
        return command::Bad{
            "expects at most one topic prefix; put it in quotes if it contains spaces"};
    }
    return command::Subscribe{std::move(*topic)};
}

MemberCommand parse_set_property(Words words) {
    auto name = words.next_name();
    auto value = Words(words).at_end() ? std::string() : read_data(words);
    if (!name || name->empty() || !value) {
        return command::Bad{
            "expects NAME [VALUE]; put NAME in quotes if it contains spaces, and omit VALUE to "
            "remove the property"};
    }
    return command::SetProperty{std::move(*name), std::move(*value)};
}

MemberCommand parse_cancel(Words words) {
    const std::string_view poll = words.next();
    if (!is_id(poll) || !words.at_end()) {
        return command::Bad{"expects POLL: the action's id or at least its first 4 digits"};
    }
    return command::Cancel{Written(poll)};
}

MemberCommand parse_vote(Words words) {
    const std::string_view first = words.next();
    const bool latest = first == "yes" || first == "no";
    const std::string_view choice = latest ? first : words.next();
    if ((!latest && !is_id(first)) || (choice != "yes" && choice != "no") || !words.at_end()) {
        return command::Bad{
            "expects [POLL] yes|no, where POLL is a poll's id or at least its first 4 digits "
            "(default: the latest open poll)"};
    }
    if (latest) return command::Vote{std::nullopt, choice == "yes"};
    return command::Vote{Written(first), choice == "yes"};
}

MemberCommand parse_transfer(Words words) {
    auto to = words.next_name();
    if (!to || to->empty() || !words.at_end()) {
        return command::Bad{"expects MEMBER: an id, or a name (in quotes if it contains spaces)"};
    }
    return command::Transfer{std::move(*to)};
}

MemberCommand parse_resize(Words words) {
    const auto size = read_number(words.next(), GroupSpec::max_size);
    if (!size || !words.at_end()) return command::Bad{"expects the group's new size, 1 to 1000"};
    return command::Resize{static_cast<std::uint32_t>(*size)};
}

MemberCommand parse_retime(Words words) {
    const auto heartbeat = read_milliseconds(words.next());
    const auto election_min = read_milliseconds(words.next());
    const auto election_max = read_milliseconds(words.next());
    const auto peer_timeout = read_milliseconds(words.next());
    if (!heartbeat || !election_min || !election_max || !peer_timeout || !words.at_end()) {
        return command::Bad{
            "expects HEARTBEAT ELECTION_MIN ELECTION_MAX PEER_TIMEOUT: four increasing times in "
            "milliseconds, each 1 to 86400000"};
    }
    return command::Retime{{*heartbeat, *election_min, *election_max, *peer_timeout}};
}

MemberCommand parse_ready(Words words) {
    const std::string_view state = words.next();
    auto reason = Words(words).at_end() ? std::string() : read_data(words);
    if (state == "on" && words.at_end()) return command::SetReady{true, {}};
    if (state != "off" || !reason) return command::Bad{"expects on, or off and an optional REASON"};
    return command::SetReady{false, std::move(*reason)};
}

template <class Plain>
MemberCommand parse_plain(Words words) {
    if (!words.at_end()) return command::Bad{"takes no arguments"};
    return Plain{};
}

struct Command {
    CommandForm form;
    MemberCommand (*parse)(Words);
};

constexpr Command command_table[] = {
    {{"send", "TEXT", "send a message to every member except witnesses"},
     parse_send<command::Send>},
    {{"send-ordered", "TEXT", "like send, but through the log, in total order"},
     parse_send<command::SendOrdered>},
    {{"send-leader", "TEXT", "send a message to the leader"}, parse_send<command::SendToLeader>},
    {{"send-member", "MEMBER TEXT", "send to MEMBER (- is the sender of the last direct message)"},
     parse_send_member},
    {{"reply", "TEXT", "send to the sender of the last direct message"}, parse_reply},
    {{"ask", "MEMBER TIMEOUT_MS TEXT", "send a question to one member and wait for its answer"},
     parse_ask},
    {{"answer", "QUESTION TEXT", "answer another member's question"}, parse_answer},
    {{"publish", "TOPIC TEXT", "send a message to the subscribers of TOPIC"}, parse_publish},
    {{"subscribe", "[TOPIC]", "receive the messages whose topic begins with TOPIC"},
     parse_subscribe},
    {{"set-property", "NAME [VALUE]", "set a property of this member; omit VALUE to remove it"},
     parse_set_property},
    {{"create", "[--ephemeral] [--sequential] [--parents] PATH [DATA]", "create a registry node"},
     parse_create},
    {{"get", "PATH", "read a node from this member's copy of the registry"},
     parse_path<command::Get>},
    {{"set", "[--version VERSION] PATH DATA", "change a node's data"}, parse_set},
    {{"remove", "[--version VERSION|--recursive] PATH",
      "remove a node; with --recursive, its descendants too"},
     parse_remove},
    {{"transaction", "JSON", "apply several registry changes atomically"}, parse_transaction},
    {{"view", "[--changes] PATH", "watch a node: print its state now and when it changes"},
     parse_view},
    {{"unview", "PATH", "stop watching a node"}, parse_path<command::Unview>},
    {{"announce", "PATH [DATA]", "keep an ephemeral node at PATH while in the group"},
     parse_announce},
    {{"withdraw", "PATH", "remove an announced node"}, parse_path<command::Withdraw>},
    {{"lock", "PATH", "queue for the lock at PATH"}, parse_path<command::Lock>},
    {{"unlock", "PATH", "release the lock at PATH, or leave its queue"},
     parse_path<command::Unlock>},
    {{"request-vote", "majority|consensus [min-yes=N] TIMEOUT_MS TOPIC",
      "ask the present members except witnesses to vote on TOPIC"},
     parse_request_vote},
    {{"request-action", "majority|consensus [min-yes=N] TIMEOUT_MS IN_MS TOPIC",
      "propose that the members act together, IN_MS from now"},
     parse_request_action},
    {{"cancel", "POLL", "cancel a scheduled action"}, parse_cancel},
    {{"vote", "[POLL] yes|no", "vote in POLL (default: the latest open poll)"}, parse_vote},
    {{"status", "", "print this member's view of its group"}, parse_plain<command::Status>},
    {{"sync", "", "wait until this member has applied all entries committed so far"},
     parse_plain<command::Sync>},
    {{"transfer", "MEMBER", "transfer leadership to MEMBER"}, parse_transfer},
    {{"resize", "N", "change the group's size to N members"}, parse_resize},
    {{"retime", "HEARTBEAT ELECTION_MIN ELECTION_MAX PEER_TIMEOUT",
      "change the group's timing; all values are in ms"},
     parse_retime},
    {{"ready", "on|off [REASON]", "report readiness; while off, this member holds no lease"},
     parse_ready},
    {{"continue-alone", "", "in a pair: state that the other machine is off, and continue"},
     parse_plain<command::ContinueAlone>},
    {{"help", "", "list these commands"}, parse_plain<command::Help>},
    {{"leave", "", "leave the group, and exit unless still in another group"},
     parse_plain<command::Leave>},
};

MemberCommand refuse_word(std::string_view word) {
    std::vector<std::string> words;
    for (const Command& command : command_table) words.emplace_back(command.form.word);
    return command::Bad{"unknown command; type help for a list" +
                        did_you_mean(std::string(word), words)};
}

}  // namespace

MemberCommand parse_command(const std::string& line) {
    Words words(line);
    const std::string_view word = words.next();
    const auto command = std::find_if(std::begin(command_table), std::end(command_table),
                                      [&](const Command& each) { return each.form.word == word; });
    if (command == std::end(command_table)) return refuse_word(word);
    MemberCommand parsed = command->parse(words);
    if (auto* bad = std::get_if<command::Bad>(&parsed)) {
        bad->sentence = std::string(word) + " " + bad->sentence;
    }
    return parsed;
}

std::vector<CommandForm> command_forms() {
    std::vector<CommandForm> forms;
    for (const Command& command : command_table) forms.push_back(command.form);
    return forms;
}

std::string command_help() {
    constexpr std::size_t column = 28;
    std::string help;
    for (const Command& command : command_table) {
        std::string line = "  " + std::string(command.form.word);
        if (!command.form.arguments.empty()) line += " " + std::string(command.form.arguments);
        if (line.size() >= column) line += "\n";
        line.append(column - std::min(column, line.ends_with('\n') ? 0 : line.size()), ' ');
        help += line + std::string(command.form.what) + '\n';
    }
    return help;
}

std::string first_word(std::string_view line) {
    return std::string(Words(line).next().substr(0, longest_word));
}

bool carries_message(std::string_view word) {
    return word.starts_with("send") || word == "reply" || word == "ask" || word == "answer" ||
           word == "create" || word == "set" || word == "transaction";
}

}  // namespace quorate::apps
