// A simulated plant of three hosts in network namespaces. Each host runs a controller under
// `quorate run`. The active controller appends a line (an "act") to a shared file every
// millisecond. A Turn is a period in which one controller process acted with one fencing token.
//
//   Plant plant(executable);
//   for (std::size_t host = 0; host < Plant::hosts; ++host) plant.start(host, "--warm");
//   const Plant::Turn turn = plant.await_calm(300ms);
//   kill(turn.program, SIGKILL);
//   plant.await_calm(300ms);
//   plant.turns();               // which controller was active, and when
//
// Not thread-safe. Throws Failed if a wait times out, or if two controllers were active at once.
#pragma once

#include <array>
#include <fstream>
#include <utility>

#include "bench/bench.h"
#include "bench/hosts/network.h"
#include "bench/process.h"

namespace quorate::bench {

/// Runs the process `controller FILE HOST`. While active, it appends a line to FILE every 1 ms.
void run_controller(const std::vector<std::string>& arguments);

class Plant {
public:
    static constexpr std::size_t hosts = 3;
    struct Turn {
        std::size_t host = 0;
        pid_t program = 0;
        std::pair<std::uint64_t, std::uint64_t> token;
        std::int64_t first_ns = 0;
        std::int64_t last_ns = 0;
    };

    explicit Plant(std::string executable);
    ~Plant();
    Plant(const Plant&) = delete;
    Plant& operator=(const Plant&) = delete;

    netns::Network& network() { return network_; }
    /// Returns the temporary folder, which the destructor removes. Host N's output is in `N.log`.
    const std::string& folder() const { return folder_; }
    std::string endpoint(std::size_t host) const;
    /// Starts a shell command on `host` and returns its process.
    Process run(std::size_t host, const std::string& command) const;

    /// Starts `quorate run` with a controller on `host`, replacing any member that ran there.
    /// `options` is inserted into the shell command unquoted.
    void start(std::size_t host, const std::string& options);
    /// Like start(), but starts `quorate member`, without a controller.
    void start_member(std::size_t host, const std::string& options);
    Process& member(std::size_t host) { return *members_.at(host); }
    /// Waits until the member process on `host` has exited.
    void await_end(std::size_t host);
    void cut_off(std::size_t host);

    /// Reads new controller output from the shared file. Returns each period in which a controller
    /// was active, oldest first.
    const std::vector<Turn>& turns();
    /// Returns the longest time between two consecutive outputs, in nanoseconds, among those that
    /// turns() has read since the previous call.
    std::int64_t take_longest_gap() { return std::exchange(longest_gap_ns_, 0); }
    /// Waits for a takeover, that is, until turns() has more than `known` elements.
    void await_turn(std::size_t known);
    /// Waits until every member reports that the group can tolerate one failure, and then until one
    /// controller has been active for `time`. Returns that controller's active period.
    Turn await_calm(Duration time);
    /// Polls `condition` every 5 ms until it is true. Throws Failed after 30 s.
    static void await(const std::string& what, const std::function<bool()>& condition);

private:
    void start_quorate(std::size_t host, const std::string& subcommand, const std::string& rest);
    void take(const Turn& act);

    const std::string executable_;
    netns::Network network_{hosts};
    std::string folder_;
    std::array<std::optional<Process>, hosts> members_;
    std::ifstream acts_;
    std::string line_;  ///< the last line of the file, while it is still incomplete
    std::vector<Turn> turns_;
    std::int64_t longest_gap_ns_ = 0;
};

}  // namespace quorate::bench
