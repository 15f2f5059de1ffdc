// A Store without a group: an in-memory registry with sessions and fault injection.
//
//   MemoryStore store;
//   store.holds = true;                  // requests stay pending from now on
//   store.end_session(id);
#pragma once

#include <deque>
#include <map>

#include "base/random.h"
#include "registry/registry.h"
#include "zookeeper/server/store.h"

namespace quorate::zookeeper {

class MemoryStore final : public Store {
public:
    /// `changed_at` is the initial zxid, so the first change gets `changed_at + 1`.
    explicit MemoryStore(std::uint64_t changed_at = 0, std::uint64_t seed = 1);

    // ---- fault injection and settings ----
    bool holds = false;                         ///< if true, requests stay pending
    bool loses = false;                         ///< if true, requests end with an unknown outcome
    bool confirms = true;                       ///< if true, pass() confirms all sessions as alive
    bool has_lists = true;                      ///< if false, follow() reports missed changes
    std::int64_t began_ms = 1'700'000'000'000;  ///< the Unix time at simulated time 0
    std::optional<Mode> serves_as = Mode::standalone;
    void pass(base::Nanos time);
    void end_session(SessionId session);
    std::size_t sessions() const { return sessions_.size(); }
    /// Returns true if follow() would process a request.
    bool has_work() const { return !asked_.empty() && !holds; }

    bool follow(std::vector<registry::Recorded>& changes) override;
    const registry::Tree& tree() const override { return registry_.tree(); }
    std::uint64_t changed_at() const override { return changed_at_; }
    void change(Asker asker, std::vector<registry::Part> parts,
                std::function<void(Changed)> done) override;
    void sync(std::function<void(bool)> done) override;
    void open(const Session& wanted, std::function<void(std::optional<Session>)> done) override;
    void close(SessionId session, std::function<void(Changed)> done) override;
    void heard(std::span<const SessionId> sessions) override;
    base::Nanos confirmed_at(SessionId session) const override;
    std::vector<SessionId> gone() override;
    std::optional<Mode> mode() const override { return serves_as; }

private:
    struct Kept {
        Session session;
        base::Nanos heard_at{};
        base::Nanos confirmed_at{};
    };
    Changed apply(const Asker& asker, const std::vector<registry::Part>& parts);
    void remove_what_is_over();

    registry::Registry registry_;
    std::vector<registry::Recorded> records_;
    std::uint64_t changed_at_;
    std::deque<std::function<void()>> asked_;
    std::map<SessionId, Kept> sessions_;
    std::vector<SessionId> gone_;
    SessionId last_session_;
    base::Random random_;
    base::Nanos now_{};
    base::Nanos looked_at_{};      ///< when sessions and nodes were last checked for expiry
    base::Nanos containers_at_{};  ///< when empty containers were last removed
};

}  // namespace quorate::zookeeper
