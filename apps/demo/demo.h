// Declares the parts of `quorate demo`: a member process, the harness that controls all members and
// prints the narration, and the scenario.
#pragma once

#include <sys/types.h>

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "apps/common/descriptor.h"
#include "apps/common/event_output.h"
#include "apps/common/line_io.h"
#include "apps/common/screen.h"
#include "apps/page/server.h"
#include "apps/page/watch.h"

namespace quorate::apps {

/// A child process that runs `quorate member --json`, and the events that it has printed.
class DemoMember {
public:
    /// Starts the process. Throws std::system_error on failure. Must be called from the main
    /// thread, because the kernel kills the process when the calling thread exits.
    DemoMember(const std::string& name, const std::vector<std::string>& options);
    /// Kills the process if it is still running.
    ~DemoMember();
    DemoMember(const DemoMember&) = delete;
    DemoMember& operator=(const DemoMember&) = delete;

    const std::string& name() const { return name_; }
    /// Returns the descriptor to poll before calling read().
    int output() const { return output_.get(); }
    /// Reads the available output of the process, and returns the new events.
    std::vector<Json> read();
    /// Returns all events in the order printed. Each event has this member's name in `member`.
    const std::vector<Json>& events() const { return events_; }
    /// Returns the latest event that matches all of `fields`, or null if there is none.
    const Json* reported(const Json& fields) const;

    void command(const std::string& line);
    /// Sends the last command again.
    void repeat() { command(command_); }
    /// Returns the reply to the last command, or null if it has not arrived yet.
    const Json* reply() const { return reported({{"event", "reply"}, {"seq", commands_}}); }

    void kill();
    /// Returns true if the process is expected to exit: kill() was called, or the last command was
    /// `leave`.
    bool may_end() const { return killed_ || command_ == "leave"; }
    /// Returns how the process ended, such as "exit code 0" or "signal 9". Returns an empty string
    /// until the process has exited and all of its output has been read.
    const std::string& end() const { return end_; }

private:
    const std::string name_;
    pid_t pid_ = -1;
    Descriptor input_;
    Descriptor output_;
    LineSplitter lines_;
    std::vector<Json> events_;
    std::string command_;
    int commands_ = 0;
    bool killed_ = false;
    std::string end_;
};

/// Returns CLOCK_MONOTONIC in nanoseconds, the clock of every event's `t_ns`.
inline std::int64_t demo_now_ns() {
    return std::chrono::nanoseconds(std::chrono::steady_clock::now().time_since_epoch()).count();
}

using MemberList = std::vector<DemoMember*>;

/// Thrown when a step of the scenario fails. `message` names the step and the reason.
struct StepFailed {
    std::string message;
};

/// The web page of `quorate demo --page`.
struct DemoPage {
    page::Board board;
    page::Server server;
    std::optional<page::Watch> watch;  ///< set once the first member has started
    /// How long to pause after each narration entry, so that the user can read it
    Duration pause{};
    Json sentences = Json::array();
};

/// Starts the members, waits for their events and prints the narration. Single-threaded; every wait
/// has a timeout.
class DemoHarness {
public:
    /// `signals` is a signalfd for the signals that abort the demo. If `raw` is true, the members'
    /// events are printed as they arrive, instead of the narration. `page` may be null; otherwise
    /// it must outlive this object.
    DemoHarness(std::size_t size, int signals, bool raw, DemoPage* page);

    bool has_page() const { return page_ != nullptr; }
    /// Prints the page's URL, and waits up to 30 s for a browser to load it. Does nothing without a
    /// page.
    void await_browser();
    /// Makes the page show the group of the member at `endpoint`. Does nothing without a page.
    void show_group_at(const std::string& endpoint);

    /// Returns the configured size of the group.
    std::size_t size() const { return size_; }
    /// Starts a member. It replaces any earlier member of the same name.
    DemoMember& start(const std::string& name);
    DemoMember& member(const std::string& name) { return members_.at(name); }
    /// Returns the members that are expected to keep running (may_end() is false), sorted by name.
    MemberList members();

    /// Begins a step of the scenario with this heading, and returns members().
    MemberList step(const std::string& heading);
    /// Prints a narration entry with the elapsed time and the current step's heading. With a page,
    /// also shows the entry there and pauses.
    void narrate(const std::string& text, Colour colour = Colour::cyan);
    /// Prints a paragraph without time or heading. An empty `text` prints an empty line.
    void print_paragraph(const std::string& text);
    /// Flushes standard output. Gives up if no byte can be written for 1 s, or after 30 s in total.
    /// Returns the errno value of a failed write, or 0.
    int finish();

    /// Waits until `seen` returns true for every member of `targets`. Throws StepFailed after 15 s,
    /// if a member exits unexpectedly, or if a signal or an output error aborts the demo.
    /// `expected` describes the condition for the timeout message.
    void await(const MemberList& targets, const std::string& expected,
               const std::function<bool(DemoMember&)>& seen);
    /// Waits until every member of `targets` has printed an event that matches `fields`, and
    /// returns those events.
    std::vector<Json> await_event(const MemberList& targets, const Json& fields);
    /// Sends `command` to every member of `targets`, and waits until it has succeeded on all.
    void run_on_each(const MemberList& targets, const std::string& command);
    /// Waits until the last command of each member of `targets` has succeeded. Retries a command
    /// that failed with no_leader or no_quorum, because such a command had no effect. Throws
    /// StepFailed on any other error.
    void await_replies(const MemberList& targets);

private:
    void write(const std::string& text);
    void wait();
    void wait_for(Duration time, const std::function<bool()>& is_over);
    void publish_narration(bool has_ended);
    StepFailed step_failed(const std::string& why) const;

    const std::size_t size_;
    const int signals_;
    const bool raw_;
    DemoPage* const page_;
    std::int64_t begin_ns_ = demo_now_ns();
    const std::vector<std::string> group_;  ///< the options that all members share
    LineWriter output_{1};
    std::map<std::string, DemoMember> members_;
    std::string step_;
};

/// Runs the whole scenario, from starting the members to their exit. Throws StepFailed if a step
/// fails.
void run_scenario(DemoHarness& demo);

}  // namespace quorate::apps
