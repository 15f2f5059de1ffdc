// What the component asks for: sent in its order while the session is connected, and told once the
// component can read what became of it.
//
//   requests.ask({.request = 7, .change = Change(7, parts)});
//   requests.begin(connection);          // the session is connected: what waits is sent
//   requests.pause();                    // it is not: what comes now waits
//   requests.expire(now);                // each is told something within 5 s
//
// One thread.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/time.h"
#include "zookeeper/ensemble/change.h"
#include "zookeeper/ensemble/connection.h"
#include "zookeeper/ensemble/rounds.h"

namespace quorate::ensemble {

struct Asked {
    RequestId request = 0;
    /// None: it only waits until all that was decided before can be read, and is told `then`.
    std::optional<Change> change = {};
    std::optional<Error> then = {};
    std::vector<std::string> identities = {};
    base::Nanos deadline{};
};

class Requests {
public:
    using Tell = std::function<void(const RequestDone&)>;

    Requests(Rounds& rounds, Tell tell) : rounds_(rounds), tell_(std::move(tell)) {}

    void ask(Asked asked);
    void begin(Connection& connection);
    void pause() { connection_ = nullptr; }
    /// The session is over: nobody knows what became of those that were sent.
    void forget_session();
    /// All that wait or are under way are told that, and nothing else ever is.
    void end(const Error& why);
    void expire(base::Nanos now);
    /// When the next one has to be told something.
    base::Nanos deadline() const {
        return open_.empty() ? base::never : open_.begin()->second.deadline;
    }

private:
    struct Open {
        base::Nanos deadline{};
        bool sent = false;
        std::optional<RequestDone> outcome = {};  ///< that can't be read yet
    };
    void send_all();
    void send(const std::shared_ptr<Asked>& asked);
    void wait_again(const std::shared_ptr<Asked>& asked);
    void identify(const std::vector<std::string>& identities);
    void take(const std::shared_ptr<Asked>& asked, const std::vector<Operation>& operations,
              const Answer& answer);
    void tell(const RequestDone& done);
    void tell_all(const Error& why, bool sent_alone);

    Rounds& rounds_;
    const Tell tell_;
    Connection* connection_ = nullptr;
    std::map<RequestId, Open> open_;  ///< not told yet
    std::deque<Asked> waiting_;
    /// Others wait behind it, as it may have to be sent again. 0: they don't.
    RequestId first_ = 0;
    std::set<std::string> known_;  ///< identities, to this session
};

}  // namespace quorate::ensemble
