// Refreshes the local copy of the tree in rounds of reads. It publishes the copy after each round
// during which no watch fired, because the copy is then a consistent snapshot.
//
//   rounds.begin(connection);                       // new session: read the whole tree
//   rounds.hear(event, path);                       // read the znode again in the next round
//   rounds.go_on();                                 // call after each batch of events
//   rounds.when_shown([&] { complete(outcome); });  // runs once known changes are published
//
// If the tree changes continuously, the copy is still published every few rounds, and may then
// contain only part of a transaction. This class is not thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <string>

#include "zookeeper/ensemble/connection.h"
#include "zookeeper/ensemble/tree_copy.h"

namespace quorate::ensemble {

class Rounds {
public:
    using Show = std::function<void(const registry::Tree&)>;

    Rounds(std::string hides, Show show) : copy_(std::move(hides)), show_(std::move(show)) {}

    void begin(Connection& connection);
    /// Resumes reading after a reconnect within the same session. The C library restores the
    /// watches itself.
    void resume() { connected_ = true; }
    /// Starts no new rounds until resume() is called. Call this when the connection breaks.
    void pause() { connected_ = false; }
    /// Drops the pending when_shown() tasks without running them. Call this when the session ends.
    void end();

    void hear(Event event, const std::string& path) { copy_.hear(event, path); }
    /// Schedules a read of the znode's ACL. ZooKeeper sends no watch event when an ACL changes.
    void read_access_of(const std::string& path) { copy_.schedule_read(Read::What::access, path); }
    void read_refused() { copy_.retry_denied_reads(); }
    /// Publishes the copy if the last round left it consistent, or if too many rounds went
    /// unpublished. Then starts a new round if any reads are scheduled. Does nothing while
    /// disconnected or while reads are in flight.
    void go_on();
    void when_shown(std::function<void()> task);

    const registry::Tree& tree() const { return copy_.tree(); }
    /// Returns true if the root znode is missing. The caller must then create it and call begin().
    bool lacks_root() const { return copy_.lacks_root(); }

private:
    void read();
    void show();

    struct Waiting {
        std::uint64_t round = 0;  ///< The round that must be published before `task` runs.
        std::function<void()> task;
    };

    TreeCopy copy_;
    const Show show_;
    Connection* connection_ = nullptr;
    bool connected_ = false;
    std::size_t under_way_ = 0;  ///< The number of reads in flight.
    std::uint64_t round_ = 0;
    std::uint64_t shown_ = 0;    ///< The last round that was published.
    std::size_t not_shown_ = 0;  ///< The number of rounds completed since the last publication.
    std::deque<Waiting> waiting_;
};

}  // namespace quorate::ensemble
