#include "apps/common/config_file.h"

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <set>
#include <utility>

#include "apps/common/command_line.h"
#include "apps/common/encoding.h"
#include "apps/common/nearest.h"
#include "apps/common/option_words.h"
#include "apps/common/shell_syntax.h"
#include "quorate/spec.h"
#include "support/option_text.h"
#include "support/trim.h"

namespace quorate::apps {

namespace po = boost::program_options;

namespace {

/// Quotes the start of a line, but no more than its first word if that begins a fence command.
std::string quoted_without_fence(const std::string& text) {
    return quoted(text.starts_with("fence") ? text.substr(0, text.find_first_of(" \t")) : text);
}

/// Names a value in an error message. Omits that of `fence`, which may hold a password.
std::string value_of(const std::string& option, const std::string& value) {
    return "the value " + (option == "fence" ? "" : quoted(value) + ' ') + "of --" + option;
}

constexpr std::size_t most_bytes = 1 << 20;

using support::trimmed;

/// What a process has once, however many groups it is in.
bool is_of_process(const std::string& name) {
    return name == "name" || name == "json" || name == "hold" || name == "metrics";
}

/// Returns whether `value` ends with a backslash that no other backslash escapes.
bool is_continued(const std::string& value) {
    return (value.size() - (value.find_last_not_of('\\') + 1)) % 2 == 1;
}

bool is_comment(const std::string& text) {
    return text.starts_with('#') || text.starts_with(';');
}

/// What pages and word processors put in the place of quotes and blanks, and nobody sees.
bool holds_lookalike(const std::string& value) {
    constexpr const char* all[] = {"\xC2\xA0",     "\xE2\x80\x8B", "\xE2\x80\x9C", "\xE2\x80\x9D",
                                   "\xE2\x80\x9E", "\xE2\x80\x98", "\xE2\x80\xAF", "\xEF\xBB\xBF"};
    return std::any_of(std::begin(all), std::end(all),
                       [&](const char* sign) { return value.find(sign) != std::string::npos; });
}

}  // namespace

ConfigFile::ConfigFile(const std::string& file, const po::options_description& all) : file_(file) {
    for (const auto& option : all.options()) names_.push_back(option->long_name());
    std::ifstream stream(file, std::ios::binary);
    if (!stream || std::filesystem::is_directory(file)) {
        throw Unusable{"--config " + quoted(file) +
                       " cannot be read: expected the path of a readable file"};
    }
    TextLines lines(stream, most_bytes);
    for (std::size_t number = 1; !lines.at_end(); ++number) {
        const auto line = lines.next();
        // /dev/zero is a file too.
        if (lines.bytes_read() > most_bytes) {
            throw Unusable{"--config " + quoted(file) + " exceeds the size limit of 1 MiB"};
        }
        if (!line) refuse(number, "the file " + line.error().message);
        read_line(number, trimmed(*line));
    }
}

void ConfigFile::refuse(std::size_t line, const std::string& why) const {
    throw Unusable{"--config " + quoted(file_) + ", line " + std::to_string(line) + ": " + why};
}

void ConfigFile::read_line(std::size_t number, const std::string& line) {
    if (line.empty() || is_comment(line)) return;
    if (line.front() == '[') return begin_section(number, line);
    const std::size_t equals = line.find('=');
    if (equals == std::string::npos) {
        refuse(number, "invalid line " + quoted_without_fence(line) + ": expected name = value");
    }
    Line read{number, section_, read_name(number, trimmed(line.substr(0, equals))),
              trimmed(line.substr(equals + 1))};
    read.value = read_value(read);
    // A shell command may well have one (`date +%s%N`), and Boost finds no fault with any.
    if (kind_of_option(read.name) != ValueKind::command && holds_placeholder(read.value))
        refuse(number, "--" + read.name + ": " + placeholder_sentence);
    if (!section_.empty() && is_of_process(read.name)) {
        refuse(number, read.name + " applies to all groups: move it above the first section");
    }
    const auto before = std::find_if(lines_.begin(), lines_.end(), [&](const Line& each) {
        return each.section == section_ && each.name == read.name;
    });
    const support::Option* row = support::find_option(read.name);
    if (before != lines_.end() && (row == nullptr || !row->holds<std::vector<std::string>>())) {
        refuse(number, read.name + " is already set on line " + std::to_string(before->number) +
                           ": remove one of the two lines");
    }
    lines_.push_back(std::move(read));
}

/// A section's first line names its group.
void ConfigFile::begin_section(std::size_t number, const std::string& line) {
    const std::size_t end = std::min(line.find(']'), line.size());
    const std::string rest = end < line.size() ? trimmed(line.substr(end + 1)) : "";
    const std::string group = trimmed(line.substr(1, end - 1));
    const std::size_t dot = std::min(group.find('.'), group.size());
    const bool named =
        end < line.size() && dot < group.size() && (rest.empty() || is_comment(rest)) &&
        !find_problem_in_name(group.substr(0, dot)) && !find_problem_in_name(group.substr(dot + 1));
    if (!named)
        refuse(number, "invalid section header " + quoted(line) + ": expected [TYPE.INSTANCE]");
    for (const Line& before : lines_) {
        if (before.name != "group" || (!before.section.empty() && before.value != group)) continue;
        refuse(
            number,
            "line " + std::to_string(before.number) +
                (before.section.empty()
                     ? " sets a group for the whole file: give that group its own section instead"
                     : " already starts a section for " + group + ": merge the two sections"));
    }
    section_ = group;
    lines_.push_back({number, section_, "group", group});
}

std::vector<std::string> ConfigFile::groups() const {
    std::vector<std::string> groups;
    for (const Line& line : lines_) {
        if (line.name == "group" && !line.section.empty()) groups.push_back(line.section);
    }
    return groups;
}

ConfigFile ConfigFile::part_for(const std::string& group) const {
    ConfigFile part = *this;
    std::erase_if(part.lines_, [&](const Line& line) {
        if (!line.section.empty()) return line.section != group;
        return std::any_of(lines_.begin(), lines_.end(), [&](const Line& own) {
            return own.section == group && own.name == line.name;
        });
    });
    return part;
}

bool ConfigFile::says_the_same(const ConfigFile& other) const {
    const auto options_in = [](const ConfigFile& file) {
        std::multiset<std::pair<std::string, std::string>> options;
        for (const Line& line : file.lines_) {
            const support::Option* row = support::find_option(line.name);
            const bool of_timing = row != nullptr && row->field.path.starts_with("spec->timing");
            if (!is_of_process(line.name) && !of_timing) options.emplace(line.name, line.value);
        }
        return options;
    };
    return options_in(*this) == options_in(other);
}

std::string ConfigFile::read_name(std::size_t number, const std::string& written) const {
    const std::string name = support::plain_option_name(written);
    if (name == "config" || name == "help") {
        refuse(number, quoted(written) +
                           " is allowed only on the command line, not in a configuration file");
    }
    if (std::find(names_.begin(), names_.end(), name) != names_.end()) return name;
    refuse(number, "unknown option " + quoted_without_fence(written) + did_you_mean(name, names_));
}

std::string ConfigFile::read_value(const Line& line) const {
    const ValueKind kind = kind_of_option(line.name);
    const bool is_bare = !line.value.starts_with('"') && !line.value.starts_with('\'');
    const std::string value = is_bare ? line.value : read_quoted(line);
    const auto refuse_value = [&](const std::string& why) {
        refuse(line.number, (kind == ValueKind::path ? warn_of_existing_data(value) : "") +
                                value_of(line.name, value) + ' ' + why);
    };
    if (line.name == "name") check_name(line, value);
    if (is_bare) check_signs(line, value);
    // The shell never sees the quotes around a whole command.
    if (kind == ValueKind::command && has_comment(value, kind, "#")) {
        refuse_value(
            "has a # that the shell would read as a comment: move the comment to its own "
            "line, or quote that word, as in '#3'");
    }
    if (is_bare && has_comment(value, kind, "#;")) {
        refuse_value(
            "seems to contain a comment: move the comment to its own line, or put the "
            "value in quotes");
    }
    if (is_bare && is_continued(value)) {
        refuse_value(
            "ends with a backslash, but lines cannot be continued: write the value on one "
            "line, in quotes if the backslash belongs to it");
    }
    // As in a shell, only single quotes make a $ literal. They do not help a placeholder.
    const auto expansion = find_expansion(value, kind);
    if (expansion && !line.value.starts_with('\'') && !holds_placeholder(value)) {
        refuse_value("contains " + quoted(*expansion) +
                     ", which is not expanded: write the value in full, or put it in single quotes "
                     "if it is meant literally");
    }
    if (is_bare && (kind == ValueKind::path || kind == ValueKind::other) && has_quotes(value)) {
        refuse_value(
            "has quotes or a backslash inside: remove them, since spaces need none, or "
            "put the whole value in quotes if they belong to it");
    }
    return value;
}

std::string ConfigFile::read_quoted(const Line& line) const {
    const std::string& value = line.value;
    const std::size_t end = value.find(value.front(), 1);
    const std::string rest = end == std::string::npos ? "" : trimmed(value.substr(end + 1));
    if (end == std::string::npos || (!rest.empty() && !is_comment(rest))) {
        refuse(line.number,
               "invalid quoting in " + value_of(line.name, value) +
                   ": expected a matching closing quote, followed by nothing but a comment; to "
                   "keep these quotes, enclose the whole value in the other kind");
    }
    return value.substr(1, end - 1);
}

/// Others read it: what they would see has to be what was typed.
void ConfigFile::check_name(const Line& line, const std::string& value) const {
    if (!is_utf8(value)) {
        refuse(line.number, "--name is not valid UTF-8: save the file as UTF-8");
    }
    check_signs(line, value);
}

void ConfigFile::check_signs(const Line& line, const std::string& value) const {
    if (holds_lookalike(value)) {
        refuse(line.number, value_of(line.name, value) +
                                " contains typographic quotes or invisible spaces: "
                                "retype it with plain ones");
    }
}

void ConfigFile::store(po::variables_map& map, const po::options_description& all) {
    // The command line wins.
    std::erase_if(lines_, [&](const Line& line) {
        return map.count(line.name) > 0 && !map[line.name].defaulted();
    });
    po::parsed_options parsed(&all);
    for (const Line& line : lines_) {
        parsed.options.emplace_back(line.name, std::vector<std::string>{line.value});
        parsed.options.back().original_tokens = {line.name, line.value};
    }
    try {
        po::store(parsed, map);
    } catch (const po::error_with_option_name& error) {
        std::string name = error.get_option_name();
        name.erase(0, name.find_first_not_of('-'));
        throw Unusable{"--" + name + ": " + error.what()};
    }
}

std::string ConfigFile::locate(const std::string& said) const {
    std::string sentence = translate_option_names(said);
    const std::size_t begin = sentence.find("--");
    if (begin == std::string::npos) return sentence;
    const std::size_t end =
        std::min(sentence.find_first_not_of("abcdefghijklmnopqrstuvwxyz-", begin), sentence.size());
    const std::string name = sentence.substr(begin + 2, end - begin - 2);
    const Line* found = nullptr;
    for (const Line& line : lines_) {
        if (line.name != name) continue;
        // Of several seeds, the one that is complained about.
        if (found == nullptr || sentence.find(line.value) != std::string::npos) found = &line;
    }
    if (found == nullptr) return sentence;
    return sentence + " (" + file_ + ", line " + std::to_string(found->number) + ")";
}

}  // namespace quorate::apps
