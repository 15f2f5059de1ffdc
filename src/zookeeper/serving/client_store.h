// Implements zookeeper::Store on a group's registry. It runs on the component's thread, and batches
// requests until send() passes them to the group's worker thread.
//
//   ClientStore store({.feed = published.clients(), …});
//   zookeeper::Server server(store, settings);
//   …
//   store.send();                                    // at the end of the server's turn
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <unordered_map>
#include <vector>

#include "group/thread/clients_feed.h"
#include "zookeeper/server/store.h"

namespace quorate::serving {

class ClientStore final : public zookeeper::Store {
public:
    struct Backend {
        group::ClientsFeed& feed;
        std::function<void(io::ClientRequests)> ask;  ///< Sends requests to the worker thread.
        std::function<void()> collect;                ///< Adds newly arrived updates to `feed`.
        /// Calls Group::sync(). The callback receives true once all earlier commits are visible
        /// locally, or false if that cannot be confirmed.
        std::function<void(std::function<void(bool)>)> sync;
        std::function<std::optional<Mode>()> mode;
        /// Returns the current time from group::read_elapsed(), the clock that the server also
        /// uses.
        std::function<base::Nanos()> now;
        std::function<zookeeper::Password()> generate_password;
    };
    explicit ClientStore(Backend backend) : backend_(std::move(backend)) {}

    /// Subscribes to the group's updates about the registry and client sessions.
    void begin();
    /// Passes the requests queued since the last call to the worker thread.
    void send();
    /// Returns true if follow() can complete some requests without waiting for the group.
    bool has_answers() const { return !too_late_.empty() || synced_.has_value(); }

    bool follow(std::vector<registry::Recorded>& changes) override;
    const registry::Tree& tree() const override { return backend_.feed.tree(); }
    std::uint64_t changed_at() const override { return backend_.feed.changed_at(); }
    void change(Asker asker, std::vector<registry::Part> parts,
                std::function<void(zookeeper::Changed)> done) override;
    void sync(std::function<void(bool)> done) override;
    void open(const zookeeper::Session& wanted,
              std::function<void(std::optional<zookeeper::Session>)> done) override;
    void close(zookeeper::SessionId session, std::function<void(zookeeper::Changed)> done) override;
    void heard(std::span<const zookeeper::SessionId> sessions) override;
    base::Nanos confirmed_at(zookeeper::SessionId session) const override;
    std::vector<zookeeper::SessionId> gone() override { return std::exchange(gone_, {}); }
    std::optional<Mode> mode() const override { return backend_.mode(); }

private:
    using Done = std::function<void(zookeeper::Changed)>;
    /// The state of a session that is attached to this server.
    struct Link {
        /// The log index of the OpenClient entry that attached the session here
        /// (consensus::Client::link).
        std::uint64_t index = 0;
        std::uint64_t asked = 0;   ///< The number of writes and close requests submitted.
        std::deque<Done> waiting;  ///< The callbacks of the unfinished requests, oldest first.
        base::Nanos timeout{};
        base::Nanos confirmed_at{};
        base::Nanos reported_at{};  ///< When the client's activity was last reported to the group.
    };
    struct Opening {
        std::function<void(std::optional<zookeeper::Session>)> done;
        base::Nanos asked_at{};
    };

    /// Queues `done` and returns the session's next request sequence number. Returns nullopt if the
    /// session is not attached here, in which case follow() completes `done` with session_over.
    std::optional<consensus::Turn> take_turn(zookeeper::SessionId session, Done& done);
    void take(const io::ClientNews& news);
    void take(const consensus::ClientOpened& opened);
    void take(const consensus::ClientChanged& changed);
    void take(const io::ClientNews::Gone& gone);
    void detach_all();
    void detach(zookeeper::SessionId session, zookeeper::Changed::Status status);

    const Backend backend_;
    io::ClientRequests requests_;  ///< Requests that send() has not yet passed on.
    std::uint64_t last_opening_ = 0;
    std::unordered_map<std::uint64_t, Opening> openings_;
    std::unordered_map<zookeeper::SessionId, Link> links_;
    std::vector<zookeeper::SessionId> gone_;
    /// Callbacks of requests whose session was no longer attached here.
    std::vector<Done> too_late_;
    /// Callbacks that wait for the next sync to start.
    std::vector<std::function<void(bool)>> syncs_;
    std::vector<std::function<void(bool)>> under_way_;  ///< Callbacks of the sync in progress.
    std::optional<bool> synced_;  ///< The result of the sync in progress, once it has arrived.
};

}  // namespace quorate::serving
