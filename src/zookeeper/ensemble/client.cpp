#include "zookeeper/ensemble/client.h"

#include <algorithm>
#include <system_error>
#include <utility>

#include "group/thread/system_clock.h"
#include "io/machine_refusals.h"

namespace quorate::ensemble {

namespace {

/// The delay before another attempt to initialize the connection or to create the chroot znode.
constexpr base::Nanos pause_between_tries = std::chrono::seconds(1);

Error has_left_ensemble() {
    return {ErrorCode::left,
            "this registry's session was closed by leave(): call open_registry() again"};
}

}  // namespace

Client::Client(Address address, base::Nanos timeout, ComponentInterface front)
    : address_(std::move(address)),
      timeout_(timeout),
      front_(std::move(front)),
      // Without a chroot, hide /zookeeper, which holds server metadata and no application data.
      rounds_(address_.below.empty() ? "zookeeper" : "",
              [this](const registry::Tree& tree) {
                  if (front_.published.show_registry(tree)) front_.wake();
              }),
      requests_(rounds_, front_.report_outcome) {
    front_.published.set_registry_state(io::RegistryState::withheld);
}

Client::~Client() {
    if (!thread_.joinable()) return;
    inbox_.leave([this] { ends_ = true; });
    thread_.join();
}

Result<> Client::start() {
    try {
        thread_ = io::Thread(io::Stack::full, [this] { run(); });
    } catch (const std::system_error& refused) {
        return io::no_threads("the ZooKeeper client", refused.what());
    }
    return Done{};
}

void Client::ask(QueuedRequest asked) {
    inbox_.leave([this, asked = std::move(asked)] { requests_.ask(asked); });
}

void Client::leave() {
    inbox_.leave([this] { left_ = true; });
}

void Client::wake_in(base::Nanos pause) {
    inbox_.leave([this, at = io::read_monotonic() + pause] { wake_at_ = std::min(wake_at_, at); });
}

void Client::run() {
    connect();
    while (!ends_) {
        inbox_.work(deadline());
        rounds_.go_on();
        if (left_) {
            if (connection_) end_session();
            requests_.end(has_left_ensemble());
        }
        if (over_) {
            end_session();
            connect();
        }
        on_time();
    }
    end_session();
}

base::Nanos Client::deadline() const {
    const base::Nanos root_at = rounds_.lacks_root() && connected_ ? root_at_ : base::never;
    return std::min(
        {requests_.deadline(), connect_at_, root_at, confirm_at_, unconfirmed_at_, wake_at_});
}

void Client::on_time() {
    const base::Nanos now = io::read_monotonic();
    const auto is_due = [now](base::Nanos& at) {
        if (at > now) return false;
        at = base::never;
        return true;
    };
    requests_.expire(now);
    if (is_due(connect_at_)) connect();
    if (connected_ && rounds_.lacks_root() && root_at_ <= now) make_root();
    if (is_due(confirm_at_)) confirm();
    // No recent sync has confirmed that the session is alive. Wake the component, so that lock
    // holders see that they can no longer rely on their locks.
    if (is_due(unconfirmed_at_)) wake_watchers();
    if (is_due(wake_at_)) front_.wake();
}

void Client::connect() {
    if (left_) return;
    connection_ = std::make_unique<Connection>(
        address_, timeout_, inbox_, own_,
        Connection::Callbacks{
            [this](Connection::State state) { hear(state); },
            [this](Event event, const std::string& path) { rounds_.hear(event, path); }});
    if (connection_->ready()) return;
    connection_.reset();
    connect_at_ = io::read_monotonic() + pause_between_tries;
}

void Client::end_session() {
    over_ = begun_ = open_ = connected_ = false;
    confirm_at_ = unconfirmed_at_ = connect_at_ = base::never;
    // Invalidate the session first, so that no lock is reported as held from here on.
    front_.published.session().show(0, base::long_ago);
    show_quorum(false);
    wake_watchers();
    rounds_.end();
    requests_.forget_session();
    connection_.reset();
}

void Client::hear(Connection::State state) {
    const bool was_connected = connected_;
    connected_ = state == Connection::State::connected;
    if (connected_ && was_connected) return;
    if (connected_) {
        if (std::exchange(begun_, true)) {
            rounds_.resume();
        } else {
            make_root();
        }
        return confirm();
    }
    open_ = false;
    rounds_.pause();
    requests_.pause();
    show_quorum(false);
    wake_watchers();
    // Defer end_session(): it destroys the Connection, whose callback is running now.
    over_ |= state == Connection::State::over;
}

void Client::make_root() {
    root_at_ = io::read_monotonic() + pause_between_tries;
    connection_->make_root([this](const Answer& answer) {
        // If the connection broke, clear `begun_` so that the next connection calls make_root()
        // again.
        if (answer.error == ErrorCode::unknown_outcome) begun_ = false;
        if (begun_) rounds_.begin(*connection_);
    });
}

void Client::confirm() {
    if (!connected_) return;
    const base::Nanos asked_at = group::read_elapsed();
    connection_->sync([this, asked_at](const Answer& answer) {
        if (!answer.error) rounds_.when_shown([this, asked_at] { confirmed(asked_at); });
    });
}

void Client::confirmed(base::Nanos asked_at) {
    if (!connected_) return;
    const base::Nanos now = io::read_monotonic();
    const base::Nanos until = asked_at + connection_->timeout() / 2;
    confirm_at_ = now + connection_->timeout() / 6;
    unconfirmed_at_ = now + (until - group::read_elapsed());
    const std::uint64_t session = connection_->session();
    group::PublishedSession& shown = front_.published.session();
    const bool ran_on = group::read_elapsed() < shown.until(session);
    const bool opens = !std::exchange(open_, true);
    // Publish the quorum before the session, so that a reader that sees the session also sees the
    // quorum.
    if (opens) show_quorum(true);
    shown.show(session, until);
    front_.published.set_registry_state(io::RegistryState::caught_up);
    if (opens || !ran_on) wake_watchers();
    if (opens) requests_.begin(*connection_);
}

void Client::show_quorum(bool quorum) {
    GroupStatus status = *front_.published.status();
    status.quorum = quorum;
    front_.published.set_status(status);
}

void Client::wake_watchers() {
    if (front_.published.is_watched()) front_.wake();
}

}  // namespace quorate::ensemble
