#include "testing/worker.h"

#include <algorithm>
#include <array>
#include <cstring>
#include <deque>
#include <utility>

#include "base/escaping_sink.h"
#include "storage/startup.h"
#include "testing/sim/packet_transport.h"
#include "testing/simulation.h"

namespace quorate::kit {

namespace {

using namespace std::chrono_literals;

/// The id of requests that the cluster makes itself. No component makes that many requests.
constexpr RequestId cluster_request = RequestId{1} << 39;

/// Returns whether `done` reports a write to the log, or the opening of a poll.
bool is_commit(const RequestDone& done) {
    return done.ok() && (done.index != 0 || done.poll != PollId{});
}

/// One end of an inproc socket that needs no thread and no descriptor.
class MemorySocket final : public group::InprocSocket {
public:
    using Queue = std::deque<std::array<char, most_bytes>>;
    MemorySocket(std::shared_ptr<Queue> incoming, std::shared_ptr<Queue> outgoing)
        : incoming_(std::move(incoming)), outgoing_(std::move(outgoing)) {}

    static group::InprocEnds connect() {
        const auto up = std::make_shared<Queue>();
        const auto down = std::make_shared<Queue>();
        return {std::make_unique<MemorySocket>(up, down), std::make_unique<MemorySocket>(down, up)};
    }

private:
    void send_bytes(const void* data, std::size_t size) override {
        std::memcpy(outgoing_->emplace_back().data(), data, size);
    }
    void receive_bytes(void* data, std::size_t size) override {
        QUORATE_CHECK(!incoming_->empty(), "a message must be waiting when the socket is read");
        std::memcpy(data, incoming_->front().data(), size);
        incoming_->pop_front();
    }

    const std::shared_ptr<Queue> incoming_;
    const std::shared_ptr<Queue> outgoing_;
};

}  // namespace

Worker::Mailbox::Mailbox(Worker& worker, const group::ComponentSide& component)
    : InprocMailbox(MemorySocket::connect(), worker.options_.mailbox_commands,
                    {worker.options_.mailbox_events, worker.options_.mailbox_bytes},
                    component.published, component.events_wait, worker.clock_,
                    group::Descriptors::none),
      worker_(worker) {}

bool Worker::Mailbox::accept(Event& event) {
    const auto* done = std::get_if<RequestDone>(&event);
    if (done != nullptr && done->request == cluster_request) return true;
    if (done != nullptr && worker_.syncs_.erase(done->request) == 0 && is_commit(*done))
        worker_.process_.report_commit();
    worker_.record(worker_.narrator_.describe(event));
    return InprocMailbox::accept(event);
}

bool Worker::Mailbox::accept_run(io::MessageRun& run) {
    if (run.outcomes() > 0) worker_.process_.report_commit();
    return InprocMailbox::accept_run(run);
}

Worker::Worker(Process& process, const group::LoopOptions& options,
               const group::ComponentSide& component)
    : process_(process),
      simulation_(process.simulation()),
      clock_(*process.host().clock),
      group_(options.group),
      options_(options.member),
      component_(component),
      life_(simulation_.add_worker(*this)),
      mailbox_(*this, component),
      transport_(sim::make_transport(simulation_.network(), life_,
                                     simulation_.endpoint_of(process.host(), group_),
                                     [this] { return process_.is_paused(); })),
      alarm_(simulation_.scheduler(), clock_, alarm_hooks()) {}

Worker::~Worker() {
    stop(false);
}

Result<> Worker::start(group::LoopOptions options) {
    io::LogStore::Stored stored;
    if (!options_.data_dir.empty()) {
        auto opened = open_disk();
        if (!opened) return opened.error();
        stored = std::move(*opened);
    }
    options.member.listen = options.member.advertise = transport_->endpoint();
    options.member.also_advertise = simulation_.network().further_endpoints(transport_->endpoint());
    options.member.seeds.clear();
    options.member.security = {};
    // Tests cause faults on purpose, so their warnings belong in the timeline.
    if (!options.member.log.sink) {
        options.member.log.sink = [this](const LogLine& line) {
            record(std::string(to_string(line.level)) + ": " + line.text);
        };
    }
    options.member.log.sink = base::escaping_sink(std::move(options.member.log.sink));
    simulation_.network().listen(life_, process_.host().node, transport_->endpoint(),
                                 options_.link_messages, simulation_.number_of(group_));
    loop_ = std::make_unique<group::GroupLoop>(std::move(options), clock_, *transport_, mailbox_,
                                               alarm_, disk_.get(), std::move(stored));
    mailbox_.publish(loop_->status());
    wake();
    return Done{};
}

Result<io::LogStore::Stored> Worker::open_disk() {
    base::Random& random = simulation_.random();
    Host::Directory& directory = process_.host().directories[options_.data_dir];
    if (directory.group.empty()) {
        directory.group = group_;
        directory.owner = random.id<MemberId>();
    } else if (directory.group != group_) {
        return Error{ErrorCode::unusable_data, "cannot use the data directory " +
                                                   options_.data_dir + " for the group " + group_ +
                                                   ": it belongs to the group " + directory.group};
    }
    auto found = storage::load_at_startup(directory.folder, directory.owner, options_);
    if (!found) return found.error();
    sim::SimDiskSettings settings;
    settings.limits.entries_for_replays = options_.kept_entries;
    settings.limits.log_bytes_for_replays = 2 * std::uint64_t{options_.kept_bytes};
    settings.stalls = false;
    disk_ = std::make_unique<sim::SimDisk>(
        simulation_.scheduler(), directory.folder, directory.owner, random.next(),
        std::move(found->log_state),
        [this](io::Written written) {
            inputs_.written.push_back(std::move(written));
            wake();
        },
        settings);
    found->stored.run = disk_->run();
    found->stored.tokens = disk_->lineage().tokens;
    return std::move(found->stored);
}

void Worker::stop(bool silently) {
    simulation_.remove_worker(life_);
    process_.remove(*this);
    if (loop_) simulation_.network().vanish(life_, silently);
    loop_.reset();
    disk_.reset();
    alarm_.cancel_all();
}

bool Worker::holds_lease() const {
    return clock_.elapsed() < component_.published.lease_until() &&
           !component_.published.replication().blocks_lease();
}

// ---- timed actions ----

group::ActionTime Worker::action_clock(ActionClock which) const {
    return {which, {options_.clock_error, component_.published.group_time(), clock_}};
}

sim::SimAlarm::Hooks Worker::alarm_hooks() {
    return {.stopped = [this] { return process_.is_paused(); },
            .woke = [this](const io::AlarmSetting& setting,
                           const io::ActionWoke& woke) { run_action(setting, woke); },
            .time =
                [this](const io::AlarmSetting& setting) {
                    return action_clock(setting.clock).read_for(setting);
                },
            .error =
                [this](const io::AlarmSetting& setting) {
                    return action_clock(setting.clock).error_for(setting);
                }};
}

void Worker::run_action(const io::AlarmSetting& setting, const io::ActionWoke& woke) {
    auto& report = std::get<io::ActionWoke>(inputs_.commands.emplace_back(woke));
    if (component_.actuator.is_set()) report.window.reset();
    wake();
    if (woke.found != io::ActionWoke::Found::in_time) return;
    const ScopedValue running(process_.running_actuators, process_.running_actuators + 1);
    const auto no_waiting = simulation_.forbid_waiting("an actuator");
    component_.actuator.run({setting.poll, setting.topic, setting.at + setting.origin,
                             woke.actual + setting.origin, setting.tolerance});
}

// ---- loop iterations ----

void Worker::receive(io::TransportEvent event) {
    inputs_.arrived.push_back(std::move(event));
    wake();
}

void Worker::transfer_leadership(MemberId to) {
    inputs_.commands.emplace_back(io::TransferLeadership{cluster_request, to});
    wake();
}

void Worker::wake() {
    if (process_.is_paused()) return;
    schedule_turn(simulation_.now() + simulation_.random().between(5us, 50us));
}

void Worker::wake_if_asked() {
    if (!mailbox_.wake().is_raised()) return;
    mailbox_.wake().lower();
    wake();
}

void Worker::schedule_turn(Nanos when) {
    if (when >= next_turn_) return;
    next_turn_ = when;
    simulation_.scheduler().at(when, [&simulation = simulation_, life = life_] {
        Worker* const worker = simulation.worker(life);
        // Otherwise the member has ended, or an earlier iteration has replaced this one.
        if (worker != nullptr && worker->next_turn_ == simulation.now()) worker->turn();
    });
}

void Worker::turn() {
    next_turn_ = base::never;
    if (process_.is_paused()) return;
    const auto in_protocol = simulation_.enter_protocol();
    transport_->begin_turn(loop_->timing());
    mailbox_.woke_up();
    mailbox_.take(inputs_, loop_->has_backlog() ? 0 : io::max_inputs_per_turn);
    for (const io::TransportEvent& event : inputs_.arrived) simulation_.network().taken(event);
    for (const io::Command& command : inputs_.commands) {
        record(narrator_.describe(command));
        if (const auto* sync = std::get_if<io::Sync>(&command)) syncs_.insert(sync->request);
    }
    loop_->turn(inputs_);
    inputs_.clear();
    mailbox_.flush();
    if (loop_->finished()) {
        const std::uint64_t lost = loop_->untold_losses();
        if (disk_) disk_->flush();
        transport_->finish();
        stop(false);
        mailbox_.finish(lost);
        return;
    }
    if (!mailbox_.may_sleep()) wake();
    schedule_turn(std::max(clock_.when_monotonic(loop_->next_deadline()), simulation_.now() + 1us));
}

void Worker::record(const std::string& text) {
    if (text.empty()) return;
    simulation_.timeline().add(process_.host().name(),
                               simulation_.groups().size() > 1 ? group_ + ": " + text : text);
}

}  // namespace quorate::kit
