// A plant of three hosts in network namespaces. Each runs a controller by `quorate run`, and the
// one in charge notes an act each millisecond, in a file that they share.
//
//   Plant plant(executable);
//   for (std::size_t host = 0; host < Plant::hosts; ++host) plant.start(host, "--warm");
//   const Plant::Turn turn = plant.await_calm(300ms);
//   kill(turn.program, SIGKILL);
//   plant.await_calm(300ms);
//   plant.turns();               // who has acted, from when to when
//
// One thread. Throws Failed when something isn't seen in time, and when two have acted at once.
#pragma once

#include <array>
#include <fstream>

#include "bench/bench.h"
#include "bench/hosts/network.h"
#include "bench/process.h"

namespace quorate::bench {

/// The worker `controller FILE HOST`.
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
    /// Removed at the end. What host N says is in its file `N.log`.
    const std::string& folder() const { return folder_; }
    std::string endpoint(std::size_t host) const;
    /// A shell's command on that host.
    Process run(std::size_t host, const std::string& command) const;

    /// In the place of what ran there. `options` are words for a shell.
    void start(std::size_t host, const std::string& options);
    /// A member without a controller.
    void start_member(std::size_t host, const std::string& options);
    Process& member(std::size_t host) { return *members_.at(host); }
    /// Until the member there has ended by itself.
    void await_end(std::size_t host);
    void cut_off(std::size_t host);

    /// All turns until now.
    const std::vector<Turn>& turns();
    /// Until there are more than `known` turns.
    void await_turn(std::size_t known);
    /// Until every member says that one may fail, and one controller has acted for `time` since.
    Turn await_calm(Duration time);
    /// Looks at the condition every few milliseconds, for half a minute.
    static void await(const std::string& what, const std::function<bool()>& condition);

private:
    void start_quorate(std::size_t host, const std::string& subcommand, const std::string& rest);
    void take(const Turn& act);

    const std::string executable_;
    netns::Network network_{hosts};
    std::string folder_;
    std::array<std::optional<Process>, hosts> members_;
    std::ifstream acts_;
    std::string line_;  ///< as far as it is written
    std::vector<Turn> turns_;
};

}  // namespace quorate::bench
