// A group's registry, as a server for ZooKeeper's clients stands on it: its Store, on the
// component's thread. What is asked for goes to the group's worker together, with send().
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
        std::function<void(io::ClientRequests)> ask;  ///< the worker
        std::function<void()> collect;                ///< adds to the feed what has arrived
        /// Group::sync(): told when all is here that was decided before, or that nobody can tell.
        std::function<void(std::function<void(bool)>)> sync;
        std::function<std::optional<Mode>()> mode;
        std::function<base::Nanos()> now;  ///< Moment::elapsed, by which the server goes, too
        std::function<zookeeper::Password()> draw_password;
    };
    explicit ClientStore(Backend backend) : backend_(std::move(backend)) {}

    /// From now on the group tells what happens.
    void begin();
    /// Hands on what was asked for since the last time.
    void send();
    /// follow() has some that need nobody else.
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
    /// A session that is served here.
    struct Link {
        std::uint64_t index = 0;   ///< consensus::Client::link
        std::uint64_t asked = 0;   ///< changes
        std::deque<Done> waiting;  ///< for the last so many of them
        base::Nanos timeout{};
        base::Nanos confirmed_at{};
        base::Nanos told_at{};  ///< the group, that its client was heard
    };
    struct Opening {
        std::function<void(std::optional<zookeeper::Session>)> done;
        base::Nanos asked_at{};
    };

    /// In its turn among those of that session; nothing: it is over.
    std::optional<consensus::Turn> take_turn(zookeeper::SessionId session, Done& done);
    void take(const io::ClientNews& news);
    void take(const consensus::ClientOpened& opened);
    void take(const consensus::ClientChanged& changed);
    void take(const io::ClientNews::Gone& gone);
    void begin_anew();
    void part_with(zookeeper::SessionId session, zookeeper::Changed::Fate fate);

    const Backend backend_;
    io::ClientRequests requests_;  ///< not handed on yet
    std::uint64_t last_opening_ = 0;
    std::unordered_map<std::uint64_t, Opening> openings_;
    std::unordered_map<zookeeper::SessionId, Link> links_;
    std::vector<zookeeper::SessionId> gone_;
    std::vector<Done> too_late_;                        ///< asked for by sessions that are over
    std::vector<std::function<void(bool)>> syncs_;      ///< wait for the next round
    std::vector<std::function<void(bool)>> under_way_;  ///< wait for this one
    std::optional<bool> synced_;                        ///< this round's outcome
};

}  // namespace quorate::serving
