// Implements OpenedRegistry. It dispatches outcomes on the component's thread as Group does
// (group_events.cpp), but with an ensemble::Client in place of the group's worker thread.
#include <chrono>
#include <deque>
#include <map>
#include <mutex>
#include <utility>

#include "base/hidden.h"
#include "group/component/registry_impl.h"
#include "group/thread/published.h"
#include "group/thread/system_clock.h"
#include "group/thread/wake_up.h"
#include "io/fork_watch.h"
#include "io/machine_refusals.h"
#include "io/mutex.h"
#include "quorate/ensemble.h"
#include "quorate/spec.h"
#include "zookeeper/ensemble/client.h"
#include "zookeeper/ensemble/random_id.h"

namespace quorate {

namespace {

/// The request timeout. When it expires, the request completes with its outcome if that is known,
/// and with an error otherwise.
constexpr base::Nanos longest_request = std::chrono::seconds(5);
/// The delay before the component is woken after it has called Published::look_later().
constexpr base::Nanos soon = std::chrono::milliseconds(50);
/// ZooKeeper's default request limit (jute.maxbuffer). A transaction's size is estimated as the
/// size of its operations plus `bytes_beside_a_part` for each.
constexpr std::size_t most_bytes = 0xfffff;
constexpr std::size_t bytes_beside_a_part = 128;

}  // namespace

class QUORATE_HIDDEN OpenedRegistry::Impl {
public:
    Impl(ensemble::Address address, const OpenOptions& options)
        : client_(std::make_unique<ensemble::Client>(
              std::move(address), options.session_timeout,
              ensemble::Client::ComponentInterface{
                  .published = published_,
                  .wake = [this] { wake(); },
                  .report_outcome = [this](const RequestDone& done) { arrive(done); }})) {
        GroupStatus status;
        status.id = ensemble::random_id();
        published_.set_status(status);
    }
    ~Impl() {
        if (in_child()) io::leave_to_parent(std::move(client_));
    }

    Result<> start() {
        if (!events_wait_.ready()) return io::no_descriptors("the ZooKeeper client");
        return client_->start();
    }
    bool in_child() const { return fork_.in_child(); }
    Registry& registry() { return registry_.handle(); }
    int descriptor() const { return events_wait_.get(); }

    Request ask(std::vector<registry::Part> parts, std::vector<std::string> identities,
                Completion done);
    /// Issues a sync. Once all earlier commits are readable, the request completes with the error
    /// `then`, or successfully if `then` is empty.
    Request issue_sync(std::optional<Error> then, Completion done);
    Request retry(RequestId request, Completion done);
    void leave();

    std::size_t dispatch(Duration timeout);
    Result<RequestDone> await(const Request& request, Duration timeout);

private:
    Request issue(ensemble::QueuedRequest asked, Completion done);
    void wake() {
        if (in_child()) return;  // a forked child shares the descriptor with its parent
        published_.set_news();
        events_wait_.raise();
    }
    void arrive(const RequestDone& done);
    void collect();
    std::size_t dispatch_all();
    std::optional<Completion> end_request(RequestId request);
    void show_pending();
    struct ShowAtEnd {  ///< Calls show_pending() on scope exit, even if a handler throws.
        Impl& impl;
        ~ShowAtEnd() { impl.show_pending(); }
    };

    const io::ForkWatch fork_;
    group::Published published_;
    group::WakeFlag events_wait_;

    io::Mutex mutex_;
    // The next four fields are guarded by `mutex_`:
    RequestId last_request_ = 0;
    std::map<RequestId, Completion> outstanding_;
    std::deque<RequestDone> arrived_;
    bool left_ = false;

    // The next two fields are accessed only by the component's thread:
    std::deque<RequestDone> pending_;
    bool dispatching_ = false;
    RegistryAlone::Impl registry_{
        {.published = published_,
         .ask =
             [this](std::vector<registry::Part> parts, Completion done) {
                 return ask(std::move(parts), registry_.identities(), std::move(done));
             },
         .retry = [this](RequestId of, Completion done) { return retry(of, std::move(done)); },
         .wake = [this] { wake(); },
         .never = [] { return std::optional<Error>(); },
         .is_defunct = [this] { return in_child(); }}};
    /// Declared last so that it is destroyed before the members that its callbacks use.
    std::unique_ptr<ensemble::Client> client_;
};

Request OpenedRegistry::Impl::ask(std::vector<registry::Part> parts,
                                  std::vector<std::string> identities, Completion done) {
    if (auto problem = registry::find_problem_in(parts)) return *problem;
    for (const std::string& each : identities) {
        if (ensemble::is_identity(each) && each.size() <= registry::max_identity_bytes) continue;
        return Error{ErrorCode::bad_argument,
                     "invalid identity for an ensemble: expected digest:USER:PASSWORD, at most " +
                         std::to_string(registry::max_identity_bytes) + " bytes"};
    }
    std::size_t bytes = 0;
    for (const registry::Part& part : parts) {
        bytes += registry::bytes_of(part) + bytes_beside_a_part;
    }
    if (bytes > most_bytes) {
        return Error{ErrorCode::too_large,
                     "transaction of " + std::to_string(bytes) +
                         " bytes (including estimated overhead) exceeds the ensemble limit of " +
                         std::to_string(most_bytes) + " bytes"};
    }
    ensemble::QueuedRequest asked;
    asked.change.emplace(RequestId{0}, std::move(parts));
    asked.identities = std::move(identities);
    return issue(std::move(asked), std::move(done));
}

Request OpenedRegistry::Impl::issue_sync(std::optional<Error> then, Completion done) {
    ensemble::QueuedRequest asked;
    asked.then = std::move(then);
    return issue(std::move(asked), std::move(done));
}

/// ZooKeeper does not deduplicate requests, so a retry would be unsafe. Instead, this syncs and
/// then fails with too_late, after which the registry shows whether the request was applied.
Request OpenedRegistry::Impl::retry(RequestId request, Completion done) {
    if (!in_child()) {
        const std::scoped_lock lock(mutex_);
        if (outstanding_.contains(request)) {
            return Error{ErrorCode::bad_argument, "cannot retry request " +
                                                      std::to_string(request) +
                                                      ": its outcome has not been delivered yet"};
        }
    }
    return issue_sync(
        Error{ErrorCode::too_late,
              "cannot retry a request on an ensemble: read the registry, which now shows "
              "whether the request was applied"},
        std::move(done));
}

Request OpenedRegistry::Impl::issue(ensemble::QueuedRequest asked, Completion done) {
    if (in_child()) {
        return Error{ErrorCode::left,
                     "cannot use a registry that was opened before fork(): call open_registry() in "
                     "the child process"};
    }
    const std::scoped_lock lock(mutex_);
    if (left_) {
        return Error{ErrorCode::left,
                     "this registry's session was closed by leave(): call open_registry() again"};
    }
    if (outstanding_.size() >= MemberOptions{}.mailbox_commands) {
        return Error{ErrorCode::would_block,
                     std::to_string(outstanding_.size()) +
                         " requests are outstanding, which is the limit: call dispatch() "
                         "until some of them have completed, then try again"};
    }
    asked.request = ++last_request_;
    if (asked.change) asked.change->number(asked.request);
    asked.deadline = io::read_monotonic() + longest_request;
    outstanding_.emplace(asked.request, std::move(done));
    const RequestId request = asked.request;
    client_->ask(std::move(asked));
    return request;
}

void OpenedRegistry::Impl::leave() {
    if (in_child()) return;
    {
        const std::scoped_lock lock(mutex_);
        left_ = true;
    }
    client_->leave();
}

/// Queues an outcome for dispatch. Runs on the client's thread.
void OpenedRegistry::Impl::arrive(const RequestDone& done) {
    {
        const std::scoped_lock lock(mutex_);
        arrived_.push_back(done);
    }
    events_wait_.raise();
}

void OpenedRegistry::Impl::collect() {
    events_wait_.lower();
    const std::scoped_lock lock(mutex_);
    pending_.insert(pending_.end(), std::make_move_iterator(arrived_.begin()),
                    std::make_move_iterator(arrived_.end()));
    arrived_.clear();
}

/// Makes the descriptor readable if events remain undispatched. Also schedules a delayed wake-up if
/// the registry has requested one with Published::look_later().
void OpenedRegistry::Impl::show_pending() {
    if (published_.take_look_later()) client_->wake_in(soon);
    if (!pending_.empty() || published_.has_news()) events_wait_.raise();
}

std::optional<Completion> OpenedRegistry::Impl::end_request(RequestId request) {
    const std::scoped_lock lock(mutex_);
    auto node = outstanding_.extract(request);
    if (node.empty()) return std::nullopt;
    return std::move(node.mapped());
}

std::size_t OpenedRegistry::Impl::dispatch_all() {
    const ShowAtEnd show_at_end{*this};
    collect();
    std::size_t handled = registry_.dispatch();
    // Handle only the outcomes that are pending now, and not those that the handlers add.
    for (std::size_t left = pending_.size(); left > 0 && !pending_.empty(); --left) {
        const RequestDone done = std::move(pending_.front());
        pending_.pop_front();
        const std::optional<Completion> completion = end_request(done.request);
        ++handled;
        if (completion && *completion) (*completion)(done);
    }
    return handled;
}

std::size_t OpenedRegistry::Impl::dispatch(Duration timeout) {
    if (in_child() || std::exchange(dispatching_, true)) return 0;
    const struct ClearAtEnd {
        bool& flag;
        ~ClearAtEnd() { flag = false; }
    } clear_at_end{dispatching_};
    std::size_t handled = dispatch_all();
    const base::Nanos now = io::read_monotonic();
    const base::Nanos deadline = timeout >= base::never - now ? base::never : now + timeout;
    while (handled == 0 && timeout > Duration::zero()) {
        pollfd ready{events_wait_.get(), POLLIN, 0};
        const group::Woken woken = group::wait_until({&ready, 1}, deadline);
        handled = dispatch_all();
        if (woken != group::Woken::ready) break;
    }
    return handled;
}

Result<RequestDone> OpenedRegistry::Impl::await(const Request& request, Duration timeout) {
    if (!request) return request.error();
    {
        const std::scoped_lock lock(mutex_);
        if (!outstanding_.contains(*request)) {
            return Error{ErrorCode::bad_argument,
                         "cannot wait for this request: its outcome has already been delivered, or "
                         "it belongs to another registry"};
        }
    }
    const base::Nanos deadline =
        io::read_monotonic() + std::min<base::Nanos>(timeout, std::chrono::hours(24));
    const ShowAtEnd show_at_end{*this};
    while (true) {
        collect();
        for (auto each = pending_.begin(); each != pending_.end(); ++each) {
            if (each->request != *request) continue;
            RequestDone done = std::move(*each);
            pending_.erase(each);
            end_request(done.request);
            registry_.follow();
            if (done.error) return *done.error;
            return done;
        }
        pollfd more{events_wait_.get(), POLLIN, 0};
        if (group::wait_until({&more, 1}, deadline) == group::Woken::timeout) {
            return Error{ErrorCode::unknown_outcome,
                         "timed out waiting for the request: to receive its outcome, call await() "
                         "again or call dispatch()"};
        }
    }
}

OpenedRegistry::OpenedRegistry(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
OpenedRegistry::OpenedRegistry(OpenedRegistry&&) noexcept = default;
OpenedRegistry& OpenedRegistry::operator=(OpenedRegistry&&) noexcept = default;
OpenedRegistry::~OpenedRegistry() = default;

Registry& OpenedRegistry::registry() const {
    return impl_->registry();
}
std::size_t OpenedRegistry::dispatch(Duration timeout) {
    return impl_->dispatch(timeout);
}
Result<RequestDone> OpenedRegistry::await(const Request& request, Duration timeout) {
    return impl_->await(request, timeout);
}
Request OpenedRegistry::sync(Completion done) {
    return impl_->issue_sync({}, std::move(done));
}
int OpenedRegistry::descriptor() const {
    return impl_->descriptor();
}
void OpenedRegistry::leave() {
    impl_->leave();
}

Result<OpenedRegistry> open_registry(const std::string& where, const OpenOptions& options) {
    const auto address = ensemble::read_address(where);
    if (!address) return address.error();
    constexpr Duration shortest = std::chrono::milliseconds(100);
    constexpr Duration longest = std::chrono::hours(24);
    if (options.session_timeout < shortest || options.session_timeout > longest) {
        const auto given_ms = options.session_timeout / std::chrono::milliseconds(1);
        return Error{ErrorCode::bad_argument, "session_timeout must be from 100 ms to 24 h, not " +
                                                  std::to_string(given_ms) + " ms"};
    }
    auto impl = std::make_unique<OpenedRegistry::Impl>(*address, options);
    if (auto started = impl->start(); !started) return started.error();
    return OpenedRegistry(std::move(impl));
}

}  // namespace quorate
