// What `quorate member` reads from standard input: bytes cut into lines, lines into commands.
#include <algorithm>
#include <vector>

#include "apps/common/encoding.h"
#include "apps/common/line_io.h"
#include "apps/member/member_commands.h"
#include "support/base64.h"
#include "tests/fuzz/fuzz.h"

namespace quorate::fuzz {
namespace {

using namespace apps;

constexpr std::size_t longest = 100;

/// The lines of `text`, added `piece` bytes at a time.
std::vector<LineSplitter::Line> lines_of(std::string_view text, std::size_t piece) {
    LineSplitter splitter(longest);
    std::vector<LineSplitter::Line> lines;
    while (!text.empty()) {
        const std::string part(text.substr(0, piece));
        text.remove_prefix(part.size());
        splitter.add(part.data(), part.size());
        while (auto line = splitter.next()) lines.push_back(std::move(*line));
    }
    splitter.end();
    if (auto line = splitter.next()) lines.push_back(std::move(*line));
    return lines;
}

/// A command as a line again; nothing for what is none.
struct Spelling {
    /// Any bytes, also those that would be read as others.
    static std::string spell(const std::string& text) {
        require(!text.empty(), "a text is not empty");
        return R"({"base64": ")" + support::to_base64(text) + R"("})";
    }
    /// In quotes a name may hold blanks, and is never the sign for the last sender.
    static std::string spell_name(const std::string& name) {
        return name.find('"') == std::string::npos ? '"' + name + '"' : name;
    }
    std::string operator()(const command::Send& c) const { return "send " + spell(c.text); }
    std::string operator()(const command::SendOrdered& c) const {
        return "send-ordered " + spell(c.text);
    }
    std::string operator()(const command::SendToLeader& c) const {
        return "send-leader " + spell(c.text);
    }
    std::string operator()(const command::SendToMember& c) const {
        return "send-member " + (c.to ? spell_name(*c.to) : "-") + " " + spell(c.text);
    }
    static std::string spell(Voting kind) {
        return kind == Voting::majority ? "majority " : "consensus ";
    }
    static std::string spell(Duration time) {
        const auto ms = std::chrono::duration_cast<std::chrono::milliseconds>(time);
        require(ms.count() >= 1 && ms.count() <= 86'400'000, "times are bounded");
        return std::to_string(ms.count()) + " ";
    }
    std::string operator()(const command::Ask& c) const {
        return "ask " + spell_name(c.to) + " " + spell(c.timeout) + spell(c.text);
    }
    std::string operator()(const command::Answer& c) const {
        return "answer " + c.question + " " + spell(c.text);
    }
    std::string operator()(const command::Publish& c) const {
        return "publish " + spell_name(c.topic) + " " + spell(c.text);
    }
    std::string operator()(const command::Subscribe& c) const {
        return c.topic.empty() ? "subscribe" : "subscribe " + spell_name(c.topic);
    }
    std::string operator()(const command::SetProperty& c) const {
        return "set-property " + spell_name(c.name) + " " + spell_data(c.value);
    }
    /// What may be empty, too.
    static std::string spell_data(const std::string& data) {
        return R"({"base64": ")" + support::to_base64(data) + R"("})";
    }
    static std::string spell_version(std::int64_t version) {
        return version == any_version ? "" : "--version " + std::to_string(version) + " ";
    }
    std::string operator()(const command::Create& c) const {
        return std::string("create ") + (c.options.ephemeral ? "--ephemeral " : "") +
               (c.options.sequential ? "--sequential " : "") +
               (c.options.make_parents ? "--parents " : "") + spell_name(c.path) + " " +
               spell_data(c.data);
    }
    std::string operator()(const command::Get& c) const { return "get " + spell_name(c.path); }
    std::string operator()(const command::Set& c) const {
        return "set " + spell_version(c.version) + spell_name(c.path) + " " + spell_data(c.data);
    }
    std::string operator()(const command::Remove& c) const {
        return "remove " + spell_version(c.version) + spell_name(c.path);
    }
    std::string operator()(const command::RemoveAll& c) const {
        return "remove --recursive " + spell_name(c.path);
    }
    /// Its parts can't be looked into.
    std::string operator()(const command::Transaction&) const { return {}; }
    std::string operator()(const command::View& c) const { return "view " + spell_name(c.path); }
    std::string operator()(const command::Unview& c) const {
        return "unview " + spell_name(c.path);
    }
    std::string operator()(const command::Announce& c) const {
        return "announce " + spell_name(c.path) + " " + spell_data(c.data);
    }
    std::string operator()(const command::Withdraw& c) const {
        return "withdraw " + spell_name(c.path);
    }
    std::string operator()(const command::Lock& c) const { return "lock " + spell_name(c.path); }
    std::string operator()(const command::Unlock& c) const {
        return "unlock " + spell_name(c.path);
    }
    static std::string spell_min_yes(std::uint32_t min_yes) {
        return min_yes == 0 ? "" : "min-yes=" + std::to_string(min_yes) + " ";
    }
    std::string operator()(const command::RequestVote& c) const {
        return "request-vote " + spell(c.kind) + spell_min_yes(c.min_yes) + spell(c.timeout) +
               spell(c.topic);
    }
    std::string operator()(const command::RequestAction& c) const {
        require(c.in > c.timeout, "the moment comes after the vote");
        return "request-action " + spell(c.kind) + spell_min_yes(c.min_yes) + spell(c.timeout) +
               spell(c.in) + spell(c.topic);
    }
    std::string operator()(const command::Cancel& c) const { return "cancel " + c.poll; }
    std::string operator()(const command::Vote& c) const {
        return "vote " + (c.poll ? *c.poll + " " : "") + (c.yes ? "yes" : "no");
    }
    std::string operator()(const command::Status&) const { return "status"; }
    std::string operator()(const command::Sync&) const { return "sync"; }
    std::string operator()(const command::Transfer& c) const {
        return "transfer " + spell_name(c.to);
    }
    std::string operator()(const command::Resize& c) const {
        return "resize " + std::to_string(c.size);
    }
    std::string operator()(const command::Retime& c) const {
        std::string line = "retime";
        for (const Duration time : {c.timing.heartbeat, c.timing.election_min,
                                    c.timing.election_max, c.timing.peer_timeout}) {
            line += " " + std::to_string(time / std::chrono::milliseconds(1));
        }
        return line;
    }
    std::string operator()(const command::SetReady& c) const {
        return c.ready ? "ready on" : "ready off " + (c.reason.empty() ? "" : spell(c.reason));
    }
    std::string operator()(const command::ContinueAlone&) const { return "continue-alone"; }
    std::string operator()(const command::Help&) const { return "help"; }
    std::string operator()(const command::Leave&) const { return "leave"; }
    std::string operator()(const command::Bad& c) const {
        require(c.sentence.size() > 10, "what is bad about a command is told");
        return {};
    }
};

void check_command(const std::string& line) {
    require(first_word(line).size() <= 64, "a word is short");
    const MemberCommand command = parse_command(line);
    const std::string again = std::visit(Spelling{}, command);
    if (again.empty()) return;
    const MemberCommand reread = parse_command(again);
    require(reread.index() == command.index() && std::visit(Spelling{}, reread) == again,
            "a command is spelt the same");
}

}  // namespace
}  // namespace quorate::fuzz

int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    using namespace quorate::fuzz;
    Input input(data, size);
    const std::size_t piece = 1 + input.byte();
    const std::string_view text = text_of(data, size).substr(std::min<std::size_t>(size, 1));
    const auto lines = lines_of(text, piece);
    const auto at_once = lines_of(text, std::max<std::size_t>(text.size(), 1));
    require(lines.size() == at_once.size(), "lines don't depend on how the bytes came");
    for (std::size_t i = 0; i < lines.size(); ++i) {
        require(lines[i].text == at_once[i].text && lines[i].cut == at_once[i].cut,
                "lines don't depend on how the bytes came");
        require(lines[i].text.size() <= longest, "lines are cut at the bound");
        require(lines[i].text.find('\n') == std::string::npos, "a line is one line");
        check_command(lines[i].text);
    }
    return 0;
}
