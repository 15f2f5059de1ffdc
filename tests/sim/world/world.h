// A simulated deployment: machines, the processes on them, the network between them, one seed.
//
// Many GroupLoops on one thread and in one simulated time; after every turn of one the referee
// looks.
//
//   World world(profile, seed, story, counters);
//   for (Node node = 0; node < world.machines(); ++node) world.start(node);
//   world.scheduler().run_until(10s);
//
// Single-threaded. Throws RuleBroken out of run_until().
#pragma once

#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "tests/sim/rules/referee.h"
#include "tests/sim/world/process.h"
#include "tests/sim/world/profile.h"

namespace quorate::sim {

/// The contents of a machine's storage.
struct DiskImage {
    CutFolder::Copy files;
    MemberId owner;           ///< the data directory's id
    bool only_joins = false;  ///< the marker that `quorate repair` leaves
};

class World {
public:
    World(const Profile& profile, std::uint64_t seed, const Story& story, Counters& counters);

    Scheduler& scheduler() { return scheduler_; }
    Network& network() { return network_; }
    const Referee& referee() const { return referee_; }
    void dismiss_referee() { referee_.dismiss(); }
    const Profile& profile() const { return profile_; }
    const Story& story() const { return story_; }
    Counters& counters() { return counters_; }
    const std::string& group() const { return group_; }
    void run_for(Nanos time) { scheduler_.run_until(scheduler_.now() + time); }
    /// Runs until `condition` holds, which is checked every heartbeat. Returns false on timeout.
    bool run_until(Nanos timeout, const std::function<bool()>& condition);
    /// Adds a line to the trace, if there is one.
    void trace(const std::string& line) const {
        if (story_.on()) story_.tell(scheduler_.now(), "*", line);
    }

    // ---- machines ----
    Node machines() const { return static_cast<Node>(machines_.size()); }
    /// Adds a machine that reaches all others, and returns its number.
    Node add_machine();
    std::string endpoint_of(Node node) const;
    /// Null while nothing runs there.
    Process* process(Node node) { return machines_[node].process.get(); }
    /// All that have not ended, by machine.
    std::vector<Process*> processes() const;
    /// Null once it has ended.
    Process* find(Life life) { return life < lives_.size() ? lives_[life] : nullptr; }
    bool runs(Node node) const { return machines_[node].process != nullptr && !stopped(node); }
    bool stopped(Node node) const {
        return machines_[node].paused || machines_[node].off || machines_[node].clock.suspended();
    }
    SimClock& clock(Node node) { return machines_[node].clock; }
    // ---- what an operator has written down (operator.h) ----
    /// The size that a process is started with.
    std::uint32_t size() const { return size_; }
    void set_size(std::uint32_t size) { size_ = size; }
    /// Whether something is to run on that machine, if it isn't one too many.
    bool is_deployed(Node node) const { return node >= profile_.deployed() || node < deployed_; }
    /// Of the machines that aren't for observers, the first ones.
    void deploy(Node machines) { deployed_ = machines; }
    /// Sets the newest protocol level that the node's future processes support, and the highest
    /// level that they adopt before a request needs it.
    void install(Node node, std::uint16_t level, std::uint16_t base_level = consensus::base_level) {
        machines_[node].level = level;
        machines_[node].base_level = base_level;
    }
    /// A running process that leads.
    std::optional<Node> leader();
    /// Returns the Raft state of every process, for failure messages.
    std::string describe() const;

    // ---- what can happen to them ----
    /// A process starts where none is and one is to be; with `move`, at a new endpoint.
    void start(Node node, bool move = false);
    void kill(Node node, bool silently = false);
    void pause(Node node);
    void resume(Node node);
    void suspend(Node node);
    /// The host's firewall resets every connection for a while, though its process lives.
    void refuse(Node node, Nanos time);
    /// The last number of a machine's address.
    std::uint32_t host(Node node) const { return machines_[node].host; }
    /// The machine gets another address, which no other keeps. Its process notices within 100 ms.
    /// `refused`: a host that runs no member takes the former one.
    void renumber(Node node, std::uint32_t host, bool refused);
    void slew_clock(Node node, double by);
    void wake(Node node);
    /// The machine loses power; start() brings it back.
    void power_off(Node node);
    /// Makes start() do nothing on the machine, until each call has been undone with `false`.
    void keep_off(Node node, bool is_kept) { machines_[node].kept_off += is_kept ? 1 : -1; }
    /// Where members are durable: what that machine keeps.
    CutFolder& folder(Node node);
    DiskImage disk_image(Node node);
    /// Replaces the storage of a machine on which no process runs.
    void replace_disk(Node node, const DiskImage& image);
    /// Returns whether the machine's last process recorded a clean stop.
    bool stopped_cleanly(Node node) const { return machines_[node].stopped_cleanly; }
    /// Adds `time` to every sync of the machine, also after restarts.
    void set_sync_time(Node node, Nanos time);

    /// The component asks for something; the command's request number is filled in.
    void submit(Process& process, io::Command command);
    /// The component has asked for something on behalf of clients (io/clients.h).
    void ask_for_clients(Process& process, io::ClientRequests requests);
    /// Makes the member's loop run an iteration without a request.
    void wake_worker(Process& process);
    /// The component doesn't read its events, or does again.
    void set_reading(Process& process, bool reading);

    // ---- who reacts ----
    /// May change the options of a process that is about to start, except for its addresses.
    std::function<void(Node, group::LoopOptions&)> configure;
    std::function<void(Process&)> on_start;
    /// An event that a component reads.
    std::function<void(Process&, const Event&)> on_event;
    /// A turn is over, and what it had to tell was read.
    std::function<void(Process&)> on_turned;
    /// A process ended by itself: it left, or was refused.
    std::function<void(Node)> on_exit;
    /// Called before a member applies a log entry.
    std::function<void(Process&)> on_entry;
    /// Called for each frame that a member accepts.
    std::function<void(Process&, const wire::Header&)> on_frame;

private:
    struct Machine {
        explicit Machine(const Scheduler& scheduler, const SimClock::Settings& settings)
            : clock(scheduler, settings) {}
        SimClock clock;
        std::unique_ptr<CutFolder> folder = {};  ///< where members are durable
        std::unique_ptr<Process> process;
        bool paused = false;
        bool off = false;
        int kept_off = 0;
        bool power_was_cut = false;  ///< since a process last started
        bool disk_was_full = false;  ///< true if the last process has writes that wait for space
        Nanos refuses_until = base::long_ago;  ///< also applies to processes that start meanwhile
        std::uint16_t level = consensus::newest_level;
        std::uint16_t base_level = consensus::base_level;
        std::uint32_t host = 0;
        std::uint32_t port = 5000;
        MemberId owner;
        bool only_joins = false;
        bool stopped_cleanly = false;
        Nanos sync_time{};
    };

    io::LogStore::Stored open_disk(Node node, Process& process, const MemberOptions& member);
    void receive(Life life, io::TransportEvent event);
    void count_if_append(const Payload& bytes);
    void count_if_in_long_run(Process& process, const raft::Entry& entry);
    void plan_turn(Process& process, Nanos when);
    void turn(Process& process);
    void check_spinning(Process& process, bool idle);
    void let_component_read(Process& process);
    void run_again(Node node);
    SimAlarm::Hooks alarm_hooks(Node node, Life life);
    group::LoopOptions loop_options(Node node, Process& process);

    const Profile& profile_;
    const Story& story_;
    Counters& counters_;
    std::string group_ = "feeder.A";
    std::uint32_t size_;
    Node deployed_;
    base::Random random_;
    Scheduler scheduler_;
    Network network_;
    Referee referee_;
    std::deque<Machine> machines_;
    std::vector<Process*> lives_{nullptr};
};

}  // namespace quorate::sim
