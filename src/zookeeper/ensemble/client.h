// A component's client for a ZooKeeper ensemble. Its thread maintains the session and the local
// copy of the tree, and executes the component's requests.
//
//   Client client(address, 10s, {.published = published_, .wake = …, .report_outcome = …});
//   if (auto started = client.start(); !started) return started.error();
//   client.ask({.request = 1, .change = Change(1, parts)});      // any thread
//
// The client confirms its session with a sync request. The leader answers a sync, so a response
// proves that the ensemble heard from the client after the request was sent. The session then
// counts as confirmed for half the session timeout from that send time. The other half is a safety
// margin, because a server reports client activity to the leader up to half a tick late.
#pragma once

#include <functional>
#include <memory>
#include <optional>

#include "base/time.h"
#include "group/thread/published.h"
#include "io/thread.h"
#include "zookeeper/ensemble/access_list.h"
#include "zookeeper/ensemble/address.h"
#include "zookeeper/ensemble/connection.h"
#include "zookeeper/ensemble/inbox.h"
#include "zookeeper/ensemble/requests.h"
#include "zookeeper/ensemble/rounds.h"

namespace quorate::ensemble {

class Client {
public:
    /// The client's interface to the component. The callbacks run on the client's thread.
    struct ComponentInterface {
        group::Published& published;
        std::function<void()> wake;  ///< Wakes the component so that it dispatches events.
        std::function<void(const RequestDone&)> report_outcome;
    };

    Client(Address address, base::Nanos timeout, ComponentInterface front);
    /// Closes the session and waits for the client's thread to exit.
    ~Client();
    Result<> start();

    // ---- any thread ----
    void ask(QueuedRequest asked);
    void leave();
    /// Wakes the component after `pause`, even if there are no new events.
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
    void wake_watchers();

    const Address address_;
    const base::Nanos timeout_;
    const ComponentInterface front_;
    const OwnUser own_;
    Inbox inbox_;
    io::Thread thread_;

    // Accessed only by the client's thread:
    Rounds rounds_;
    Requests requests_;
    std::unique_ptr<Connection> connection_;
    bool connected_ = false;
    /// True once this session has started to create the chroot znode and read the whole tree. A
    /// reconnect then only resumes reading.
    bool begun_ = false;
    bool open_ = false;  ///< True if the connection has completed a sync and accepts requests.
    bool over_ = false;  ///< True if the session is lost and end_session() has yet to run.
    bool left_ = false;
    bool ends_ = false;
    // Deadlines on CLOCK_MONOTONIC:
    base::Nanos connect_at_ = base::never;
    /// The earliest time at which to try creating the chroot znode again.
    base::Nanos root_at_ = base::long_ago;
    base::Nanos confirm_at_ = base::never;
    base::Nanos unconfirmed_at_ = base::never;
    base::Nanos wake_at_ = base::never;
};

}  // namespace quorate::ensemble
