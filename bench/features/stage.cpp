#include "bench/features/stage.h"

#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <ctime>
#include <exception>
#include <thread>

namespace quorate::bench::features {

namespace {

std::int64_t read_ns(clockid_t clock) {
    timespec time{};
    clock_gettime(clock, &time);
    return std::int64_t{time.tv_sec} * 1'000'000'000 + time.tv_nsec;
}

void watch_descriptor(int epoll, int descriptor, Coordinator* owner) {
    epoll_event event{.events = EPOLLIN, .data = {.ptr = owner}};
    require(epoll_ctl(epoll, EPOLL_CTL_ADD, descriptor, &event) == 0, "enough file descriptors");
}

bool has_voters(const Group& group, std::size_t count) {
    return group.leader() &&
           std::cmp_equal(std::ranges::count_if(group.members(), &MemberInfo::voter), count);
}

}  // namespace

void require(bool condition, const char* expected) {
    if (!condition) throw Failed(std::string("expected ") + expected);
}

Stage::Stage(const Profile& its_profile, const Sizes& its_sizes)
    : profile(its_profile),
      sizes(its_sizes),
      payload(sizes.payload, 'x'),
      epoll_(epoll_create1(EPOLL_CLOEXEC)),
      wake_(eventfd(0, EFD_CLOEXEC)) {
    watch_descriptor(epoll_, wake_, nullptr);
    // 30 members have about 2,000 sockets, and the usual soft limit is 1,024.
    rlimit files{};
    getrlimit(RLIMIT_NOFILE, &files);
    files.rlim_cur = files.rlim_max;
    setrlimit(RLIMIT_NOFILE, &files);
}

Stage::~Stage() {
    close(wake_);
    close(epoll_);
}

Coordinator& Stage::add_coordinator() {
    CoordinatorOptions options{.component = "peer-" + std::to_string(peers_.size()),
                               .beacon = "",
                               .clock = ActionClock::monotonic,
                               .log = {.levels = {}},
                               .autoreply = true};
    if (!peers_.empty()) options.seeds = {seed()};
    Coordinator& added = coordinators_.emplace_back(options);
    watch_descriptor(epoll_, added.descriptor(), &added);
    return added;
}

Group& Stage::join(Coordinator& coordinator) const {
    const JoinResult joined = coordinator.join_group(
        "bench", "features",
        {.size = static_cast<std::uint32_t>(sizes.members), .timing = profile.timing});
    if (!joined) throw Failed(joined.error().message);
    Group& group = joined;
    group.on_vote_request([&group](const VoteRequest& vote) { group.send_vote(vote.poll, true); });
    return group;
}

void Stage::found() {
    while (peers_.size() + 1 < sizes.members) {
        peers_.push_back(&join(add_coordinator()));
        until([this] { return !seed().empty(); });
    }
    for (const Group* peer : peers_) until([&] { return has_voters(*peer, peers_.size()); });
    fill("/nodes", sizes.nodes, payload);
}

Group& Stage::join() {
    if (coordinators_.size() == peers_.size()) add_coordinator();
    subject_ = &join(subject_coordinator());
    until([this] { return has_voters(*subject_, sizes.members); });
    await(subject_->sync(done()));
    return *subject_;
}

Group& Stage::leader() {
    Group* holder = nullptr;
    until([&] {
        const auto peer = std::ranges::find_if(peers_, &Group::am_leader);
        holder = peer != peers_.end() ? *peer : subject_;
        return holder != nullptr && holder->am_leader();
    });
    return *holder;
}

void Stage::lead(Group& member) {
    Group& former = leader();
    if (&former != &member) await(former.transfer_leadership(member.id(), done()));
    until([&] { return member.am_leader(); });
}

void Stage::await_subject() {
    until([this] { return has_voters(first_peer(), sizes.members); });
}

void Stage::fill(const std::string& parent, std::size_t count, const std::string& data,
                 const NodeOptions& options) {
    Registry& registry = first_peer().registry();
    await(registry.create(parent, "", {}, done()));
    const std::size_t at_once = std::max<std::size_t>(1, 500'000 / (data.size() + 1000));
    for (std::size_t i = 0; i < count;) {
        Transaction creations;
        for (const std::size_t end = std::min(count, i + at_once); i < end; ++i) {
            creations.create(parent + '/' + std::to_string(i), data, options);
        }
        await(registry.commit(std::move(creations), done()));
    }
}

void Stage::dispatch(std::chrono::milliseconds timeout) {
    epoll_event ready[64];
    const int count =
        epoll_wait(epoll_, ready, std::size(ready), static_cast<int>(timeout.count()));
    for (int i = 0; i < count; ++i) {
        if (auto* coordinator = static_cast<Coordinator*>(ready[i].data.ptr))
            coordinator->dispatch();
    }
}

void Stage::until(const std::function<bool()>& condition) {
    const auto deadline = std::chrono::steady_clock::now() + wait_limit;
    while (!error_ && !condition()) {
        require(std::chrono::steady_clock::now() < deadline, "the group to respond within 30 s");
        // Some conditions, such as a member's seat, change without an event.
        dispatch(std::chrono::milliseconds(10));
    }
    if (error_) throw Failed(error_->message);
}

void Stage::pause(std::chrono::milliseconds time) {
    const auto end = std::chrono::steady_clock::now() + time;
    while (time.count() > 0) {
        dispatch(time);
        time = std::chrono::ceil<std::chrono::milliseconds>(end - std::chrono::steady_clock::now());
    }
}

Completion Stage::done() {
    ++outstanding_;
    return [this](const RequestDone& outcome) {
        --outstanding_;
        if (outcome.error) error_ = outcome.error;
    };
}

void Stage::await(const Request& request) {
    if (!request) throw Failed(request.error().message);
    until([this] { return outstanding_ == 0; });
}

void Stage::beside(const std::function<void()>& blocking) {
    std::exception_ptr thrown;
    std::atomic<bool> has_returned = false;
    std::thread thread([&] {
        try {
            blocking();
        } catch (...) {
            thrown = std::current_exception();
        }
        has_returned = true;
        eventfd_write(wake_, 1);
    });
    while (!has_returned) dispatch(wait_limit);
    thread.join();
    eventfd_t count = 0;
    eventfd_read(wake_, &count);
    if (thrown) std::rethrow_exception(thrown);
}

std::int64_t Stage::cpu_ns() const {
    std::int64_t total = read_ns(CLOCK_PROCESS_CPUTIME_ID);
    if (clockid_t clock{}; child_ && clock_getcpuclockid(child_->pid(), &clock) == 0) {
        total += read_ns(clock);
    }
    rusage ended{};
    getrusage(RUSAGE_CHILDREN, &ended);
    for (const timeval& time : {ended.ru_utime, ended.ru_stime}) {
        total += std::int64_t{time.tv_sec} * 1'000'000'000 + std::int64_t{time.tv_usec} * 1000;
    }
    return total;
}

}  // namespace quorate::bench::features
