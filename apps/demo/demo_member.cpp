// Starts a demo member as a child process, sends it commands and reads its events.
#include "apps/demo/demo.h"

#include <signal.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <utility>

#include "apps/run/processes.h"

namespace quorate::apps {

DemoMember::DemoMember(const std::string& name, const std::vector<std::string>& options)
    : name_(name), lines_(std::size_t{1} << 20) {
    std::vector<std::string> words = {"quorate", "member", "--json", "--name", name};
    words.insert(words.end(), options.begin(), options.end());
    std::vector<char*> argv;
    for (std::string& word : words) argv.push_back(word.data());
    argv.push_back(nullptr);

    PipeEnds input;
    PipeEnds output;
    pid_ = or_throw(fork(), "cannot start a member process");
    if (pid_ == 0) {
        // Have the kernel kill this member when the demo dies. If the demo has already died, the
        // member sees end of input instead, and leaves the group.
        prctl(PR_SET_PDEATHSIG, SIGKILL);
        dup2(input.read.get(), STDIN_FILENO);
        dup2(output.write.get(), STDOUT_FILENO);
        execv("/proc/self/exe", argv.data());
        _exit(127);
    }
    input_ = std::move(input.write);
    output_ = std::move(output.read);
}

DemoMember::~DemoMember() {
    if (end_.empty()) {
        kill();
        waitpid(pid_, nullptr, 0);
    }
}

std::vector<Json> DemoMember::read() {
    char bytes[64 * 1024];
    const ssize_t size = ::read(output_.get(), bytes, sizeof bytes);
    if (size == 0) {
        int status = 0;
        waitpid(pid_, &status, 0);
        end_ = WIFSIGNALED(status) ? "signal " + std::to_string(WTERMSIG(status))
                                   : "exit code " + std::to_string(WEXITSTATUS(status));
    }
    if (size > 0) lines_.add(bytes, static_cast<std::size_t>(size));
    std::vector<Json> fresh;
    while (const auto line = lines_.next()) {
        fresh.push_back(Json::parse(line->text));
        fresh.back()["member"] = name_;
    }
    events_.insert(events_.end(), fresh.begin(), fresh.end());
    return fresh;
}

const Json* DemoMember::reported(const Json& fields) const {
    const auto has_them = [&](const Json& event) {
        return std::ranges::all_of(fields.items(), [&](const auto& field) {
            return event.value(field.key(), Json()) == field.value();
        });
    };
    const auto found = std::find_if(events_.rbegin(), events_.rend(), has_them);
    return found == events_.rend() ? nullptr : &*found;
}

void DemoMember::command(const std::string& line) {
    command_ = line;
    ++commands_;
    // The result can be ignored. A write this short to a pipe is atomic, and it fails only if the
    // process has exited, which read() detects.
    const std::string text = line + '\n';
    (void)!write(input_.get(), text.data(), text.size());
}

void DemoMember::kill() {
    killed_ = true;
    ::kill(pid_, SIGKILL);
}

}  // namespace quorate::apps
