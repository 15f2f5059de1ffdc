// Watches a group from outside, and keeps a board up to date (docs/decisions/016-live-page.md).
//
//   page::Board board;
//   const page::Watch watch({.endpoint = "tcp://10.0.0.7:5600"}, board);
//
// Each member is asked by a thread of its own, so that one that doesn't answer holds up nothing.
// The leader's registry is read by another, and one thread puts it all together. They go at their
// own pace, whoever reads the board.
#pragma once

#include <chrono>
#include <list>
#include <mutex>
#include <optional>
#include <thread>

#include "apps/page/board.h"
#include "apps/page/history.h"
#include "apps/page/present.h"
#include "quorate/inspector.h"

namespace quorate::apps::page {

class Watch {
public:
    /// `first` tells where to begin: at an endpoint, or by looking for a group. The board outlives
    /// this, and has all its fields from now on.
    Watch(InspectorOptions first, Board& board);
    /// Waits for the questions that are under way.
    ~Watch();
    Watch(const Watch&) = delete;
    Watch& operator=(const Watch&) = delete;

private:
    using Clock = std::chrono::steady_clock;
    using Lock = std::unique_lock<std::mutex>;

    /// Who asks at one endpoint. Guarded by mutex_.
    struct Lookout {
        std::string endpoint;  ///< empty: a member is looked for. It never changes
        Sighting last;
        Clock::time_point heard_at;
        bool is_near = true;     ///< asked often
        bool is_teller = false;  ///< knows most, and is asked for votes and the registry
        bool is_retired = false;
        int running = 0;  ///< of these threads
        std::jthread thread;
        std::jthread reader;  ///< of the registry, from when it first is the teller
    };
    /// What a lookout's thread has asked for, and need not ask again.
    struct Asked {
        MemberId member;
        MemberId leader;
        std::uint64_t term = 0;
        std::uint64_t commit_index = 0;
        std::uint64_t actions_version = 0;
        bool has_armed = false;
        Clock::time_point polls_at;
    };

    struct ShownRegistry {
        std::pair<IncarnationId, std::uint64_t> state;  ///< with its `changed_at`
        std::pair<MemberId, std::uint64_t> seen_at;     ///< who had it last, and its commit index
    };

    using Task = void (Watch::*)(const std::stop_token&, Lookout&);
    std::jthread start(Task task, Lookout& lookout);
    void add_lookout(const std::string& endpoint);
    void keep_lookout(const std::stop_token& stop, Lookout& lookout);
    Result<InspectedStatus> ask_status(std::unique_ptr<Inspector>& inspector,
                                       const std::string& endpoint);
    void ask_history(Inspector& inspector, const Lookout& lookout, const GroupStatus& status,
                     Asked& asked);
    void keep_registry(const std::stop_token& stop, Lookout& lookout);
    Result<> read_registry(const std::stop_token& stop, const Lookout& lookout,
                           const Sighting& teller, std::unique_ptr<Inspector>& inspector);
    void show_no_registry(const std::string& why);
    void compose();
    std::vector<Sighting> sightings() const;
    void assign_lookouts(const std::vector<Sighting>& all);
    Result<std::unique_ptr<Inspector>> open(const std::string& endpoint);

    const InspectorOptions first_;
    Board& board_;
    // The composing thread's.
    Present present_;
    std::uint64_t shown_history_ = 0;

    std::mutex mutex_;   ///< guards what follows, and is never held while a member is asked
    std::string group_;  ///< the first to answer, from then on
    History history_;
    std::optional<ShownRegistry> shown_registry_;  ///< nothing: the board says why there is none
    std::list<Lookout> lookouts_;  ///< the first one asks where `first_` says, and stays
    std::jthread composer_;
};

}  // namespace quorate::apps::page
