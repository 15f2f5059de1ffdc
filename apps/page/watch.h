// Polls a group's members without joining the group, and keeps a Board up to date
// (docs/decisions/monitoring.md).
//
//   page::Board board;
//   const page::Watch watch({.endpoint = "tcp://10.0.0.7:5600"}, board);
//
// Each member is polled by its own thread, so that an unresponsive member delays no other query. A
// further thread reads the registry from the member with the most recent state (normally the
// leader). Another combines the results, and requests the queries that the Schedule selects. The
// polling rate does not depend on how many browsers read the Board.
#pragma once

#include <chrono>
#include <condition_variable>
#include <list>
#include <mutex>
#include <optional>
#include <thread>

#include "apps/page/board.h"
#include "apps/page/history.h"
#include "apps/page/present.h"
#include "apps/page/schedule.h"
#include "quorate/inspector.h"

namespace quorate::apps::page {

class Watch {
public:
    /// Starts polling. `first` specifies an endpoint to query, or a group to discover. `board` must
    /// outlive this object. The constructor fills `board` with initial values, so it can be served
    /// at once. If `first` has a key, the board gets the application's data only if `shows_data`.
    /// Warnings about failed actions outlast the process in `state_directory`, unless that is
    /// empty.
    Watch(InspectorOptions first, Board& board, bool shows_data = false,
          std::string state_directory = {});
    /// Stops the threads, and waits for pending queries.
    ~Watch();
    Watch(const Watch&) = delete;
    Watch& operator=(const Watch&) = delete;

private:
    using Clock = std::chrono::steady_clock;
    using Lock = std::unique_lock<std::mutex>;

    /// The threads and state for polling one endpoint. Guarded by mutex_.
    struct Poller {
        /// The endpoint to poll, which never changes; if empty, a member is found by discovery
        std::string endpoint;
        StatusSample last;
        Clock::time_point heard_at;
        bool is_requested = true;  ///< true if `thread` is to start another query
        std::condition_variable_any requested;
        /// While `thread` queries the member: since when it has waited for a response.
        std::optional<Clock::time_point> waiting_since;
        /// True if the page takes the votes and the registry from this member, which has the most
        /// recent state among the responding members other than witnesses.
        bool is_source = false;
        bool is_retired = false;
        int running = 0;  ///< how many of the two threads below are running
        std::jthread thread;
        std::jthread reader;  ///< reads the registry; started when `is_source` is first set
    };
    /// A member's state at the time when its elections and polls were last queried. The polling
    /// thread uses it to skip redundant queries.
    struct Asked {
        MemberId member;
        MemberId leader;
        std::uint64_t term = 0;
        std::uint64_t commit_index = 0;
        std::uint64_t actions_version = 0;
        bool has_armed = false;
        Clock::time_point next_polls_at;
    };

    struct ShownRegistry {
        /// The version shown: the incarnation and the registry's `changed_at`
        std::pair<IncarnationId, std::uint64_t> state;
        /// The member that last confirmed this version, and its commit index at that time.
        std::pair<MemberId, std::uint64_t> seen_at;
    };

    using Task = void (Watch::*)(const std::stop_token&, Poller&);
    static bool rest(const std::stop_token& stop, Duration time);
    std::jthread start(Task task, Poller& poller);
    void add_poller(const std::string& endpoint);
    void poll_status(const std::stop_token& stop, Poller& poller);
    Result<InspectedStatus> ask_status(std::unique_ptr<Inspector>& inspector,
                                       const std::string& endpoint);
    void ask_history(Inspector& inspector, const Poller& poller, const GroupStatus& status,
                     Asked& asked);
    void poll_registry(const std::stop_token& stop, Poller& poller);
    Result<> read_registry(const std::stop_token& stop, const Poller& poller,
                           const StatusSample& source, std::unique_ptr<Inspector>& inspector);
    static const char* find_why_no_registry(const StatusSample* source);
    void show_no_registry(const std::string& why);
    void show_switchovers(const std::string& data);
    void compose();
    void keep_warnings(const std::string& group, std::int64_t now_ms);
    std::vector<StatusSample> take_samples();
    const StatusSample* choose_source(const std::vector<StatusSample>& all) const;
    void request_queries(const std::vector<StatusSample>& all);
    void assign_pollers(const std::vector<StatusSample>& all);
    Result<std::unique_ptr<Inspector>> open(const std::string& endpoint);

    const InspectorOptions first_;
    /// True if node data, topics and the application's properties must not reach `board_`.
    const bool hides_data_;
    const std::string state_directory_;
    Board& board_;
    // Used only by `composer_` once that thread has started:
    Present present_;
    Schedule schedule_;
    std::uint64_t shown_history_ = 0;
    std::string saved_;  ///< the last result of History::save(); empty until the file was read

    std::mutex mutex_;   ///< Guards the fields below. Never held during a query to a member.
    std::string group_;  ///< the group's name; if not given, set by the first response
    History history_;
    /// The registry version that the page shows, or nullopt while it shows a message instead.
    std::optional<ShownRegistry> shown_registry_;
    /// True once a member has refused to show its registry. It may show it only to its own host.
    bool reads_only_first_ = false;
    bool has_switchovers_ = false;  ///< as of the last successful read of the registry
    /// One poller per endpoint. The first element polls the target of `first_`, and is never
    /// removed.
    std::list<Poller> pollers_;
    std::jthread composer_;
};

}  // namespace quorate::apps::page
