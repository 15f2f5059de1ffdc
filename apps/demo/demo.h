// The parts of `quorate demo`: a member, the stage with all of them, and the story that they play.
#pragma once

#include <sys/types.h>

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "apps/common/event_output.h"
#include "apps/common/line_io.h"
#include "apps/common/screen.h"
#include "apps/page/server.h"
#include "apps/page/watch.h"

namespace quorate::apps {

/// `quorate member --json` as a process of its own, and all that it told.
class DemoMember {
public:
    /// Throws std::system_error where the system refuses. Call it from the main thread: the kernel
    /// kills the process when the calling thread ends, however that ends.
    DemoMember(const std::string& name, const std::vector<std::string>& options);
    /// Kills it if it still runs.
    ~DemoMember();
    DemoMember(const DemoMember&) = delete;
    DemoMember& operator=(const DemoMember&) = delete;

    const std::string& name() const { return name_; }
    /// The descriptor to wait for until there is something to read().
    int output() const { return output_; }
    /// Takes in what waits to be read; returns the events in it.
    std::vector<Json> read();
    /// In the order in which it told them, each with its name in the field `member`.
    const std::vector<Json>& events() const { return events_; }
    /// The last event that has all of these fields; null if there is none.
    const Json* told(const Json& fields) const;

    void command(const std::string& line);
    /// Gives the last command once more.
    void repeat() { command(command_); }
    /// The reply to the last command; null until it comes.
    const Json* reply() const { return told({{"event", "reply"}, {"seq", commands_}}); }

    void kill();
    /// It was killed, or told to leave.
    bool may_end() const { return killed_ || command_ == "leave"; }
    /// How its process ended: "exit code 0", "signal 9"; empty until it has, and all was read.
    const std::string& end() const { return end_; }

private:
    const std::string name_;
    pid_t pid_ = -1;
    int input_ = -1;
    int output_ = -1;
    LineSplitter lines_;
    std::vector<Json> events_;
    std::string command_;
    int commands_ = 0;
    bool killed_ = false;
    std::string end_;
};

/// CLOCK_MONOTONIC, as every event's t_ns.
inline std::int64_t demo_now_ns() {
    return std::chrono::nanoseconds(std::chrono::steady_clock::now().time_since_epoch()).count();
}

using Crowd = std::vector<DemoMember*>;

/// Thrown when a step of the story was not seen to happen; the sentence says which, and why.
struct NotSeen {
    std::string sentence;
};

/// The page that a story is told on.
struct DemoPage {
    page::Board board;
    std::unique_ptr<page::Server> server;
    std::optional<page::Watch> watch;  ///< from when the first member runs
    Duration pause{};                  ///< after each sentence, for people to read it
    Json sentences = Json::array();
};

/// One thread; nothing here waits longer than it says.
class DemoStage {
public:
    /// `signals` is a signalfd for what should end the demo. `raw`: instead of the story, every
    /// member's events go to standard output, as they come. `page`: null, or it outlives this.
    DemoStage(std::size_t size, int signals, bool raw, DemoPage* page);

    bool has_page() const { return page_ != nullptr; }
    /// Says where the page is, if there is one, and waits some time for a browser to show it.
    void await_audience();
    /// Lets the page, if there is one, show the group of the member that listens there.
    void show_group_at(const std::string& endpoint);

    /// How many members the group is to have.
    std::size_t size() const { return size_; }
    /// Starts a member, in the place of the one of the same name that has ended.
    DemoMember& start(const std::string& name);
    DemoMember& member(const std::string& name) { return cast_.at(name); }
    /// Those whose process has not ended, nor will as part of the story. By name.
    Crowd members();

    /// Begins a step of the story, under this heading; returns who takes part.
    Crowd step(const std::string& heading);
    /// Adds to the story what has happened in this step by now.
    void tell(const std::string& text, Colour colour = Colour::cyan);
    /// A paragraph beside the story; an empty one is an empty line.
    void say(const std::string& text);
    /// Waits until all was written, for up to 1 s. Returns why it can't be, as errno has it, or 0.
    int finish();

    /// Waits until `seen` holds for each of them; throws NotSeen after 15 s.
    void await(const Crowd& crowd, const std::string& expected,
               const std::function<bool(DemoMember&)>& seen);
    /// Waits until each of them told an event with these fields; returns these events.
    std::vector<Json> hear(const Crowd& crowd, const Json& fields);
    /// Gives each of them this command, and waits until it is done.
    void ask(const Crowd& crowd, const std::string& command);
    /// Waits until the last command of each is done. Repeats what was refused because there was no
    /// leader or quorum at that moment: such a command did nothing.
    void await_replies(const Crowd& crowd);

private:
    void write(const std::string& text);
    void wait();
    void wait_for(Duration time, const std::function<bool()>& is_over);
    void show_story(bool has_ended);
    NotSeen not_seen(const std::string& why) const;

    const std::size_t size_;
    const int signals_;
    const bool raw_;
    DemoPage* const page_;
    std::int64_t begin_ns_ = demo_now_ns();
    const std::vector<std::string> group_;  ///< the options that all members share
    LineWriter output_{1};
    std::map<std::string, DemoMember> cast_;
    std::string step_;
};

/// From the members' start to their leaving; throws NotSeen.
void tell_story(DemoStage& stage);

}  // namespace quorate::apps
