#include "apps/run/fence_command.h"

#include <fcntl.h>
#include <poll.h>
#include <spawn.h>
#include <strings.h>
#include <sys/wait.h>

#include <algorithm>
#include <array>
#include <cctype>
#include <csignal>
#include <cstdlib>
#include <iomanip>
#include <iterator>
#include <optional>
#include <sstream>
#include <string_view>
#include <vector>

#include "apps/common/ending_signals.h"
#include "apps/run/processes.h"

namespace quorate::apps {

namespace {

/// Returns false if `script` fails in /bin/sh. Discards its output. The script gets `text` as
/// $TEXT, because every account could read it among the arguments.
bool shell_succeeds(std::string script, const std::string& text) {
    std::array<std::string, 3> strings{"sh", "-c", "TEXT=" + text};
    const std::array<char*, 4> words{strings[0].data(), strings[1].data(), script.data(), nullptr};
    std::vector<char*> variables;
    for (char** each = environ; *each != nullptr; ++each) {
        if (!std::string_view(*each).starts_with("TEXT=")) variables.push_back(*each);
    }
    variables.insert(variables.end(), {strings[2].data(), nullptr});
    posix_spawn_file_actions_t actions;
    posix_spawn_file_actions_init(&actions);
    for (const int descriptor : {STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO})
        posix_spawn_file_actions_addopen(&actions, descriptor, "/dev/null", O_RDWR, 0);
    pid_t shell = 0;
    int status = 0;
    if (posix_spawn(&shell, "/bin/sh", &actions, nullptr, words.data(), variables.data()) == 0)
        waitpid(shell, &status, 0);
    posix_spawn_file_actions_destroy(&actions);
    return status == 0;
}

/// Returns the program that `command` begins with, or an empty string if that needs a shell.
std::string program_of(const std::string& command) {
    std::istringstream words(command);
    for (std::string word;
         words >> std::ws && words >> std::quoted(word, words.peek() == '\'' ? '\'' : '"');) {
        if (word.find_first_of("$`\\'\"(){}<>|&;~*?[#") != std::string::npos) return {};
        if (word.starts_with("PATH=")) return {};
        if (word.find('=') == std::string::npos) return word;
    }
    return {};
}

std::vector<std::string> split_at_whitespace(const std::string& command) {
    std::istringstream stream(command);
    return {std::istream_iterator<std::string>(stream), std::istream_iterator<std::string>()};
}

/// Returns the variable's value if `word` is $NAME or ${NAME}, and otherwise nullopt. The value of
/// an unset variable is empty. That includes $QUORATE_PEER and the other variables that run_fence()
/// sets: they hold names and addresses, which must not run as commands.
std::optional<std::string> expand_variable(const std::string& word) {
    if (!word.starts_with('$')) return std::nullopt;
    const bool has_braces = word.starts_with("${") && word.ends_with('}');
    const std::string name = has_braces ? word.substr(2, word.size() - 3) : word.substr(1);
    if (!std::ranges::all_of(name, [](unsigned char c) { return c == '_' || std::isalnum(c); }))
        return std::nullopt;
    const char* const value = std::getenv(name.c_str());
    return value != nullptr ? value : "";
}

/// Kills all descendants, and reaps them. A process of another user, as under sudo, cannot be
/// killed. This function waits for its end, unless the member closes `line`.
void end_descendants(const Descendants& descendants, GuardChannel& line) {
    for (int pause_ms = 1; descendants.kill_all(); pause_ms = std::min(2 * pause_ms, 128)) {
        (void)line.receive<GuardOrder>();
        if (pause_ms == 128 && !line.is_open()) return;
        poll(nullptr, 0, pause_ms);
        while (waitpid(-1, nullptr, WNOHANG) > 0) {
        }
    }
}

}  // namespace

bool is_no_fence(std::string command) {
    std::vector<std::string> words = split_at_whitespace(command);
    if (const auto value = words.size() == 1 ? expand_variable(words.front()) : std::nullopt) {
        command = *value;
        words = split_at_whitespace(command);
    }
    if (words.empty() || words.back().ends_with('&')) return true;
    if (words.front().starts_with('#') && command.find('\n') == std::string::npos) return true;
    constexpr std::array switches{"true",     "false",  "yes",     "no",   "on",
                                  "off",      "1",      "0",       ":",    "enabled",
                                  "disabled", "enable", "disable", "none", "auto"};
    return words.size() == 1 && std::ranges::any_of(switches, [&](const char* each) {
               return strcasecmp(each, words.front().c_str()) == 0;
           });
}

std::string check_fence(const ProgramPlan& plan) {
    if (plan.fence.empty()) return {};
    if (!shell_succeeds(R"(printf %s "$TEXT" | /bin/sh -n)", plan.fence))
        return "the --fence command has a syntax error";
    const std::string program = program_of(plan.fence);
    if (!program.empty() && !is_runnable(program) &&
        (program.find('/') != std::string::npos ||
         !shell_succeeds(R"(command -v -- "$TEXT")", program)))
        return "the program of the --fence command is not found, or is not executable";
    if (plan.fence_timeout < plan.fence_delay / 2) {
        return "--hook-timeout ends the --fence command before half of --fence-delay, so a slow "
               "one never succeeds";
    }
    return {};
}

void run_fence(GuardChannel line, const ProgramPlan& plan) {
    const Descriptor children{or_throw(take_over_signals({SIGCHLD}), "cannot create a signalfd")};
    const Descendants descendants;
    Job::Variables variables = member_variables(plan);
    variables["QUORATE_PEER"] = plan.silent_peer;
    Job job(Job::Hook{plan.fence}, variables, plan.inheritance, nullptr);
    // After a success, a process that the command left in the background may finish.
    while (line.is_open() && (job.status ? *job.status == 0 : boot_time() < plan.fence_deadline)) {
        std::array<pollfd, 2> all{{{line.descriptor(), POLLIN, 0}, {children.get(), POLLIN, 0}}};
        const timespec left =
            to_timespec(std::max<Duration>(plan.fence_deadline - boot_time(), {}));
        ppoll(all.data(), all.size(), job.status ? nullptr : &left, nullptr);
        (void)line.receive<GuardOrder>();
        read_signal(children.get());
        int status = 0;
        for (pid_t ended = 0; (ended = waitpid(-1, &status, WNOHANG)) > 0;) {
            if (ended != job.pid() || job.status) continue;
            job.status = status;
            if (status == 0) line.send_message(GuardReport{GuardReport::Kind::fenced});
        }
    }
    job.signal(SIGKILL);  // for a system whose /proc does not list the descendants
    end_descendants(descendants, line);
    line.send_message(GuardReport{GuardReport::Kind::ended, job.status.value_or(0),
                                  job.status ? ProgramEnd::unrequested : ProgramEnd::hung});
}

}  // namespace quorate::apps
