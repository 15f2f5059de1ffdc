#include "apps/member/member_session.h"

#include <poll.h>
#include <signal.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include <cerrno>
#include <utility>

#include "apps/common/ending_signals.h"

namespace quorate::apps {

namespace {

/// Returns the size of the longest message that a group accepts, plus the words before it.
std::size_t longest_input_line(const MemberCommandOptions& options) {
    std::size_t longest = MemberOptions{}.message_bytes;
    for (const GroupOptions& group : options.groups)
        longest = std::max(longest, group.member.message_bytes);
    return longest + 4096;
}

/// Nothing tells a job that it got its terminal: how often one in the background looks.
constexpr std::int64_t terminal_again_ms = 500;
/// For how long the end of the input waits for what was asked before it.
constexpr std::int64_t last_reads_ms = 1000;

}  // namespace

MemberSession::MemberSession(const MemberCommandOptions& options, Coordinator& coordinator,
                             int signals, std::function<MemberUsage()> read_again)
    : options_(options),
      read_again_(std::move(read_again)),
      signals_(signals),
      terminal_(isatty(STDIN_FILENO) != 0),
      input_(longest_input_line(options)),
      output_(options.json ? Style::json : Style::readable, options.groups.front().name()),
      groups_(options, coordinator, output_) {
    if (!manager_.problem().empty()) output_.complain(manager_.problem());
}

int MemberSession::run() {
    bool owes_hint = terminal_ && !options_.json;
    while (!groups_.gone()) {
        wait();
        for (const auto& group : groups_.all()) {
            group->vote();
            take_events(*group);
            group->answer_overdue();
        }
        if (groups_.started() && std::exchange(owes_hint, false)) {
            output_.write_text("Type help to list the commands, or press Ctrl-C to exit.\n");
        }
        groups_.join_waiting();
        take_lines();
        if (end_ms_ != never_ms && (!groups_.reads_wait() || is_past(end_ms_))) {
            end_ms_ = never_ms;
            groups_.stop();
        }
        groups_.follow_stops();
        manager_.report(groups_.all(), groups_.leaving());
        output_.flush();
    }
    output_.finish();
    return groups_.exit_code();
}

bool MemberSession::in_background() const {
    if (!terminal_) return false;
    const pid_t foreground = tcgetpgrp(STDIN_FILENO);  // -1: it is no terminal any more
    return foreground > 0 && foreground != getpgrp();
}

void MemberSession::wait() {
    // A reader that doesn't keep up gets no more events until it does: they wait in the groups'
    // mailboxes, which are bounded and say so. Whoever wants to leave doesn't wait for readers.
    const bool held_up = output_.events().full();
    // `started` is the first line, whatever stands on standard input already: nothing is read
    // before.
    const bool may_read = input_open_ && groups_.started() && !groups_.lines_wait();
    const bool background = may_read && in_background();
    const bool reads = may_read && !background;
    // Commands are read for longer, since `leave` may be one of them; and their end is seen always.
    const short input_events = output_.events().overfull() ? 0 : POLLIN;
    enum { from_signals, from_input, to_output, to_errors, to_manager, from_watchdog };
    std::vector<pollfd> fds{{signals_, POLLIN, 0},
                            {reads ? STDIN_FILENO : -1, input_events, 0},
                            {output_.events().waits_for(), POLLOUT, 0},
                            {output_.errors().waits_for(), POLLOUT, 0},
                            {manager_.waits_for(), POLLOUT, 0},
                            {manager_.watchdog(), POLLIN, 0}};
    std::int64_t deadline = std::min(background ? now_ms() + terminal_again_ms : never_ms, end_ms_);
    for (const auto& group : groups_.all()) {
        const bool waits = held_up && !group->leaving();
        fds.push_back({waits ? -1 : group->group().descriptor(), POLLIN, 0});
        deadline = std::min(deadline, group->next_wake_up_ms());
    }
    if (poll(fds.data(), fds.size(), left_until(deadline)) < 0) return;  // EINTR
    if (fds[from_signals].revents != 0) take_signal();
    if (fds[from_input].revents != 0) read_input();
    if (fds[from_watchdog].revents != 0) manager_.report_alive(groups_.all());
}

void MemberSession::take_signal() {
    const int number = read_signal(signals_);
    if (number == 0) return;
    if (number == SIGUSR1) return change_options();
    groups_.count_stop_signal();
    groups_.stop();
}

/// As a new start would, but for what goes on as it is.
void MemberSession::change_options() {
    if (groups_.leaving()) return;
    const MemberUsage read = read_again_();
    if (const auto* bad = std::get_if<BadUsage>(&read)) {
        return output_.complain(bad->sentence + "; keeping the previous configuration");
    }
    const auto* wanted = std::get_if<MemberCommandOptions>(&read);
    if (wanted == nullptr) return;
    if (!options_.process_is_as_in(*wanted)) {
        output_.complain("changes to --name, --json, --hold and --metrics require a restart");
    }
    groups_.change_to(*wanted);
    output_.complain("reloaded the configuration");
}

void MemberSession::take_events(GroupSession& group) {
    while (group.leaving() || !output_.events().full()) {
        const std::optional<Event> event = group.next_event();
        if (!event) return;
        // Behind the last `left` nothing is answered any more.
        if (groups_.gone()) answer_what_waits();
        manager_.notice(group.group(), *event);
        group.report(*event);
        if (!output_.events().full()) continue;
        output_.flush();
        // End the batch, so that a flood of events delays neither signals nor other groups.
        if (!group.leaving()) return;
    }
}

void MemberSession::take_lines() {
    while (groups_.has_capacity()) {
        const auto line = input_.next();
        if (!line) return;
        take_line(*line);
    }
}

/// Only buffers the input. Its commands must run after take_events(), which updates the registry
/// that they read: a change to an unwatched node does not wake this thread.
std::size_t MemberSession::read_input() {
    // Signals wait until the commands of one read have run, so the buffer is small.
    char bytes[4096];
    const ssize_t size = read(STDIN_FILENO, bytes, sizeof bytes);
    if (size < 0 && (errno == EINTR || errno == EAGAIN || in_background())) return 0;
    if (size > 0) {
        input_.add(bytes, static_cast<std::size_t>(size));
        return static_cast<std::size_t>(size);
    }
    input_open_ = false;
    input_.end();
    // Outside there is nothing to read any more.
    if (!options_.hold) end_ms_ = now_ms() + last_reads_ms;
    return 0;
}

/// What stands on standard input is all that is waited for: who goes on writing doesn't hold up the
/// end.
void MemberSession::answer_what_waits() {
    take_lines();
    int waiting = 0;
    if (ioctl(STDIN_FILENO, FIONREAD, &waiting) != 0) return;
    pollfd input{STDIN_FILENO, POLLIN, 0};
    for (std::int64_t unread = waiting; input_open_ && unread >= 0;) {
        if (in_background() || poll(&input, 1, 0) <= 0) return;
        unread -= static_cast<std::int64_t>(read_input());
        take_lines();
    }
}

/// `@feeder.A status` is for that group. Without it, for the one that there is.
void MemberSession::take_line(const LineSplitter::Line& line) {
    std::string text = line.text;
    // Files saved on Windows begin with a byte-order mark.
    constexpr std::string_view mark = "\xef\xbb\xbf";
    if (commands_ == 0 && text.starts_with(mark)) text.erase(0, mark.size());
    ++commands_;
    groups_.report_alive();
    GroupSession* group = groups_.only_one();
    std::string problem;
    const bool addressed = text.starts_with('@');
    if (addressed) {
        const std::string address = text.substr(1, text.find_first_of(" \t") - 1);
        text.erase(0, std::min(text.find_first_not_of(" \t", address.size() + 1), text.size()));
        group = groups_.find(address);
        if (group == nullptr) problem = "this process is not a member of group \"" + address + '"';
    }
    const CommandName name{first_word(text), commands_};
    if (group == nullptr) {
        group = groups_.all().front().get();  // whoever can tell
        if (!addressed && name.word != "help") {
            problem =
                "this process is in several groups: prefix the command with its group, as in @" +
                group->group().name() + " " + name.word;
        }
    }
    if (!problem.empty()) return group->fail(name, {ErrorCode::bad_argument, problem});
    if (line.cut) {
        const bool message = carries_message(name.word);
        return group->fail(name, {message ? ErrorCode::too_large : ErrorCode::bad_argument,
                                  "the line exceeds the limit of " +
                                      std::to_string(longest_input_line(options_)) + " bytes"});
    }
    group->execute(name, text);
}

}  // namespace quorate::apps
