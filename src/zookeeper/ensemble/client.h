// A component's client of an ensemble: one thread that keeps a session, the copy of the tree, and
// what is asked for.
//
//   Client client(address, 10s, {.published = published_, .wake = …, .tell = …});
//   if (auto started = client.start(); !started) return started.error();
//   client.ask({.request = 1, .change = Change(1, parts)});      // any thread
//
// A session is confirmed by a sync, which the leader answers: so the servers have heard the
// component since it asked. It is shown as confirmed for half of its timeout from then on. The
// other half is for how long a server takes to tell the leader whom it hears, which is half a tick.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <thread>

#include "base/time.h"
#include "group/thread/published.h"
#include "zookeeper/ensemble/access_list.h"
#include "zookeeper/ensemble/address.h"
#include "zookeeper/ensemble/connection.h"
#include "zookeeper/ensemble/inbox.h"
#include "zookeeper/ensemble/requests.h"
#include "zookeeper/ensemble/rounds.h"

namespace quorate::ensemble {

class Client {
public:
    /// What the component has of it. The functions are called on the client's thread.
    struct Front {
        group::Published& published;
        std::function<void()> wake;  ///< has the component dispatch
        std::function<void(const RequestDone&)> tell;
    };

    Client(Address address, base::Nanos timeout, Front front);
    /// Ends the session, and waits for that.
    ~Client();
    Result<> start();

    // ---- any thread ----
    void ask(Asked asked);
    void leave();
    /// Wakes the component then, whatever happens.
    void wake_in(base::Nanos pause);

private:
    void run();
    void on_time();
    base::Nanos deadline() const;
    void connect();
    void end_session();
    void hear(Connection::State state);
    void make_root();
    void confirm();
    void confirmed(base::Nanos asked_at);
    void show_quorum(bool quorum);
    void tell_of_news();

    const Address address_;
    const base::Nanos timeout_;
    const Front front_;
    const OwnUser own_;
    Inbox inbox_;
    std::thread thread_;

    // the thread's own:
    Rounds rounds_;
    Requests requests_;
    std::unique_ptr<Connection> connection_;
    bool connected_ = false;
    bool begun_ = false;  ///< the session
    bool open_ = false;   ///< requests are sent
    bool over_ = false;   ///< the session, which is still to be ended here
    bool left_ = false;
    bool ends_ = false;
    // CLOCK_MONOTONIC:
    base::Nanos connect_at_ = base::never;
    base::Nanos root_at_ = base::long_ago;  ///< it is not made again before
    base::Nanos confirm_at_ = base::never;
    base::Nanos unconfirmed_at_ = base::never;
    base::Nanos wake_at_ = base::never;
};

}  // namespace quorate::ensemble
