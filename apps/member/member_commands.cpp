#include "apps/member/member_commands.h"

#include <algorithm>
#include <charconv>

#include "apps/common/nearest.h"
#include "apps/common/words.h"
#include "apps/member/registry_commands.h"

namespace quorate::apps {

namespace {

constexpr std::size_t longest_word = 64;

constexpr const char* no_text = "takes a text, or bytes as {\"base64\": \"...\"}";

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
        return command::Bad{"takes a member's name or id, or -, and a text"};
    }
    auto text = read_text(words);
    if (!text) return command::Bad{no_text + std::string(" after the member")};
    if (!quoted && *to == "-") return command::SendToMember{std::nullopt, std::move(*text)};
    return command::SendToMember{std::move(*to), std::move(*text)};
}

std::optional<Voting> read_kind(std::string_view word) {
    if (word == "majority") return Voting::majority;
    if (word == "consensus") return Voting::consensus;
    return std::nullopt;
}

/// 1 to `most`, and nothing behind it.
std::optional<std::int64_t> read_number(std::string_view word, std::int64_t most) {
    std::int64_t number = 0;
    const auto [end, problem] = std::from_chars(word.data(), word.data() + word.size(), number);
    if (problem != std::errc() || end != word.data() + word.size()) return std::nullopt;
    if (number < 1 || number > most) return std::nullopt;
    return number;
}

/// 1 ms to a day.
std::optional<Duration> read_milliseconds(std::string_view word) {
    const auto number = read_number(word, 86'400'000);
    if (!number) return std::nullopt;
    return std::chrono::milliseconds(*number);
}

MemberCommand parse_request_vote(Words words) {
    const auto kind = read_kind(words.next());
    const auto timeout = read_milliseconds(words.next());
    auto topic = read_text(words);
    if (!kind || !timeout || !topic) {
        return command::Bad{
            "takes majority or consensus, a timeout in milliseconds (1 to "
            "86400000), and a topic"};
    }
    return command::RequestVote{*kind, *timeout, std::move(*topic)};
}

MemberCommand parse_request_action(Words words) {
    const auto kind = read_kind(words.next());
    const auto timeout = read_milliseconds(words.next());
    const auto in = read_milliseconds(words.next());
    auto topic = read_text(words);
    if (!kind || !timeout || !in || *in <= *timeout || !topic) {
        return command::Bad{
            "takes majority or consensus, the vote's timeout in milliseconds, a greater number of "
            "milliseconds until the moment (up to 86400000), and a topic"};
    }
    return command::RequestAction{*kind, *timeout, *in, std::move(*topic)};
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
            "takes a member's name or id, a timeout in milliseconds (1 to 86400000), and a text"};
    }
    return command::Ask{std::move(*to), *timeout, std::move(*text)};
}

MemberCommand parse_answer(Words words) {
    const std::string_view question = words.next();
    auto text = read_text(words);
    if (!is_id(question) || !text) {
        return command::Bad{"takes the question's id, or its first digits, and a text"};
    }
    return command::Answer{Written(question), std::move(*text)};
}

MemberCommand parse_publish(Words words) {
    auto topic = words.next_name();
    auto text = read_text(words);
    if (!topic || topic->empty() || !text) {
        return command::Bad{"takes a topic, in quotes where it has blanks, and a text"};
    }
    return command::Publish{std::move(*topic), std::move(*text)};
}

MemberCommand parse_subscribe(Words words) {
    auto topic = words.next_name();
    if (!topic || !words.at_end()) {
        return command::Bad{"takes the beginning of a topic, in quotes where it has blanks"};
    }
    return command::Subscribe{std::move(*topic)};
}

MemberCommand parse_set_property(Words words) {
    auto name = words.next_name();
    auto value = Words(words).at_end() ? std::string() : read_data(words);
    if (!name || name->empty() || !value) {
        return command::Bad{
            "takes a name, in quotes where it has blanks, and a value (none: it is "
            "taken away)"};
    }
    return command::SetProperty{std::move(*name), std::move(*value)};
}

MemberCommand parse_cancel(Words words) {
    const std::string_view poll = words.next();
    if (!is_id(poll) || !words.at_end()) {
        return command::Bad{"takes the action's id, or its first digits"};
    }
    return command::Cancel{Written(poll)};
}

MemberCommand parse_vote(Words words) {
    const std::string_view first = words.next();
    const bool latest = first == "yes" || first == "no";
    const std::string_view choice = latest ? first : words.next();
    if ((!latest && !is_id(first)) || (choice != "yes" && choice != "no") || !words.at_end()) {
        return command::Bad{
            "takes yes or no, and before it the poll's id, or its first digits, unless it is the "
            "latest that is open"};
    }
    if (latest) return command::Vote{std::nullopt, choice == "yes"};
    return command::Vote{Written(first), choice == "yes"};
}

MemberCommand parse_transfer(Words words) {
    auto to = words.next_name();
    if (!to || to->empty() || !words.at_end()) {
        return command::Bad{"takes a member's name (in quotes where it has blanks) or id"};
    }
    return command::Transfer{std::move(*to)};
}

MemberCommand parse_resize(Words words) {
    const auto size = read_number(words.next(), GroupSpec::max_size);
    if (!size || !words.at_end()) return command::Bad{"takes the group's new size, 1 to 1000"};
    return command::Resize{static_cast<std::uint32_t>(*size)};
}

MemberCommand parse_retime(Words words) {
    const auto heartbeat = read_milliseconds(words.next());
    const auto election_min = read_milliseconds(words.next());
    const auto election_max = read_milliseconds(words.next());
    const auto peer_timeout = read_milliseconds(words.next());
    if (!heartbeat || !election_min || !election_max || !peer_timeout || !words.at_end()) {
        return command::Bad{
            "takes four times in milliseconds (1 to 86400000), each greater than the one before: "
            "heartbeat, shortest and longest election timeout, peer timeout"};
    }
    return command::Retime{{*heartbeat, *election_min, *election_max, *peer_timeout}};
}

template <class Plain>
MemberCommand parse_plain(Words words) {
    if (!words.at_end()) return command::Bad{"takes nothing after it"};
    return Plain{};
}

struct Command {
    CommandForm form;
    MemberCommand (*parse)(Words);
};

constexpr Command command_table[] = {
    {{"send", "TEXT", "to every member"}, parse_send<command::Send>},
    {{"send-ordered", "TEXT", "to every member, in one order for all"},
     parse_send<command::SendOrdered>},
    {{"send-leader", "TEXT", "to the leader"}, parse_send<command::SendToLeader>},
    {{"send-member", "MEMBER TEXT", "to one member; - is the sender of the last direct message"},
     parse_send_member},
    {{"ask", "MEMBER TIMEOUT_MS TEXT", "ask one member, and wait for its answer"}, parse_ask},
    {{"answer", "QUESTION TEXT", "answer another member's question"}, parse_answer},
    {{"publish", "TOPIC TEXT", "to every member that has subscribed to the topic"}, parse_publish},
    {{"subscribe", "[TOPIC]", "be told news whose topic begins with that"}, parse_subscribe},
    {{"set-property", "NAME [VALUE]", "show a value beside this member's name"},
     parse_set_property},
    {{"create", "[--ephemeral] [--sequential] [--parents] PATH [DATA]", "make a node"},
     parse_create},
    {{"get", "PATH", "a node as this member knows it"}, parse_path<command::Get>},
    {{"set", "[--version VERSION] PATH DATA", "change a node's data"}, parse_set},
    {{"remove", "[--version VERSION|--recursive] PATH", "remove a node, or all below it, too"},
     parse_remove},
    {{"transaction", "JSON", "several changes, of which all are done or none"}, parse_transaction},
    {{"view", "[--changes] PATH", "be told how a node is, and of each change"}, parse_view},
    {{"unview", "PATH", "be told no more"}, parse_path<command::Unview>},
    {{"announce", "PATH [DATA]", "keep a node there that says that this member is"},
     parse_announce},
    {{"withdraw", "PATH", "remove it"}, parse_path<command::Withdraw>},
    {{"lock", "PATH", "queue for a lock"}, parse_path<command::Lock>},
    {{"unlock", "PATH", "give it up"}, parse_path<command::Unlock>},
    {{"request-vote", "majority|consensus TIMEOUT_MS TOPIC", "ask all members to vote"},
     parse_request_vote},
    {{"request-action", "majority|consensus TIMEOUT_MS IN_MS TOPIC",
      "ask all whether to act together, IN_MS from now"},
     parse_request_action},
    {{"cancel", "POLL", "call an action off"}, parse_cancel},
    {{"vote", "[POLL] yes|no", "answer a vote: the latest that is open, or POLL"}, parse_vote},
    {{"status", "", "what this member knows of its group"}, parse_plain<command::Status>},
    {{"sync", "", "wait until this member knows all that is decided by now"},
     parse_plain<command::Sync>},
    {{"transfer", "MEMBER", "hand leadership on"}, parse_transfer},
    {{"resize", "N", "the group is deployed with N members from now on"}, parse_resize},
    {{"retime", "HEARTBEAT ELECTION_MIN ELECTION_MAX PEER_TIMEOUT",
      "the group goes by this timing from now on (ms)"},
     parse_retime},
    {{"help", "", "these commands"}, parse_plain<command::Help>},
    {{"leave", "", "leave the group, and end"}, parse_plain<command::Leave>},
};

MemberCommand refuse_word(std::string_view word) {
    std::vector<std::string> words;
    for (const Command& command : command_table) words.emplace_back(command.form.word);
    return command::Bad{"there is no such command; help lists them" +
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
    return word.starts_with("send") || word == "ask" || word == "answer" || word == "create" ||
           word == "set" || word == "transaction";
}

}  // namespace quorate::apps
