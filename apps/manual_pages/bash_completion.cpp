#include "apps/manual_pages/bash_completion.h"

#include <map>
#include <set>
#include <sstream>

#include "apps/common/option_values.h"
#include "apps/common/shell_syntax.h"
#include "apps/subcommands.h"
#include "support/option_table.h"

namespace quorate::apps {

namespace {

constexpr const char* script_head =
    R"(# Bash completion for quorate, generated from the same tables as --help.
_quorate() {
    local word=${COMP_WORDS[COMP_CWORD]} before=${COMP_WORDS[COMP_CWORD - 1]} words=
    # Bash splits --size=5 into three words.
    if [[ $word == = ]]; then
        word=
    elif [[ $before == = ]]; then
        before=${COMP_WORDS[COMP_CWORD - 2]}
    fi
    case $before in
)";

constexpr const char* script_words = R"(        *)
            case $COMP_CWORD:${COMP_WORDS[1]} in
)";

constexpr const char* script_end = R"(            esac
            ;;
    esac
    mapfile -t COMPREPLY < <(compgen -W "$words" -- "$word")
}
complete -F _quorate quorate
)";

std::string complete_path(const std::string& compgen_option) {
    return "compopt -o filenames 2>/dev/null\n"
           "            mapfile -t COMPREPLY < <(compgen " +
           compgen_option + " -- \"$word\")\n            return";
}

/// Returns the shell code that completes the value of `option`. The code suggests paths, the
/// option's fixed choices, or nothing if the value is free-form.
std::string completion_of(const std::string& option) {
    std::string words;
    for (const std::string& word : choices_of(option)) words += (words.empty() ? "" : " ") + word;
    // --output names a file for `backup`, and a format elsewhere.
    if (option == "output") {
        return "if [[ ${COMP_WORDS[1]} == backup ]]; then\n            " + complete_path("-f") +
               "\n            fi\n            words=\"" + words + '"';
    }
    if (kind_of_option(option) == ValueKind::path) {
        const support::Option* row = support::find_option(option);
        const bool is_directory = row != nullptr && row->unit == support::OptionUnit::directory;
        return complete_path(is_directory ? "-d" : "-f");
    }
    // Free-form values get no suggestions.
    return words.empty() ? "return" : "words=\"" + words + '"';
}

}  // namespace

std::string bash_completion() {
    std::string first = "--help --version";
    std::ostringstream behind;
    std::set<std::string> with_value;
    for (const Subcommand& subcommand : subcommands()) {
        first += " " + std::string(subcommand.name);
        const Manual manual = subcommand.manual();
        behind << "                *:" << subcommand.name << ") words=\"";
        for (const std::string& word : manual.words) behind << word << ' ';
        const auto described = manual.options.together();
        for (const auto& option : described.options()) {
            behind << "--" << option->long_name() << ' ';
            if (option->semantic()->max_tokens() > 0) with_value.insert(option->long_name());
        }
        behind << "\" ;;\n";
    }
    std::map<std::string, std::string> options;  // completion code -> the options that use it
    for (const std::string& option : with_value) {
        std::string& alike = options[completion_of(option)];
        alike += (alike.empty() ? "--" : " | --") + option;
    }
    std::ostringstream script;
    script << script_head;
    for (const auto& [completion, alike] : options) {
        script << "        " << alike << ")\n            " << completion << "\n            ;;\n";
    }
    script << script_words << "                1:*) words=\"" << first << "\" ;;\n"
           << behind.str() << script_end;
    return script.str();
}

}  // namespace quorate::apps
