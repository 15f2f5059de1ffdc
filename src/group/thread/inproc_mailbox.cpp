#include "group/thread/inproc_mailbox.h"

#include <algorithm>
#include <memory>
#include <mutex>
#include <type_traits>
#include <utility>

#include "base/shared_array.h"
#include "group/budget/terms_check.h"
#include "quorate/bytes.h"
#include "registry/changes.h"

namespace quorate::group {

namespace {
/// Requests that may be made where all others are outstanding.
constexpr std::size_t for_leaving = 8;
/// More waits for the next turn: each byte is copied, and signs of life have to go out.
constexpr std::size_t bytes_a_turn = 512 * 1024;

std::size_t bytes_of(const io::Command& command) {
    return std::visit(
        [](const auto& each) {
            std::size_t bytes = 0;
            if constexpr (requires { each.data.size(); }) bytes = each.data.size();
            if constexpr (requires { each.parts; }) {
                for (const registry::Part& part : each.parts) bytes += registry::bytes_of(part);
            }
            return bytes;
        },
        command);
}

/// Copies the bytes that the component's side lends only until the outcome: an event or a frame may
/// refer to them for longer. An ordered message is encoded before its outcome and needs no copy.
void take_ownership(io::Command& command, std::string_view topic) {
    std::visit(
        [topic]<class Kind>(Kind& each) {
            if constexpr (requires { each.topic; }) {
                if (!topic.empty()) each.topic = topic;
            }
            if constexpr (requires { each.data; } && !std::is_same_v<Kind, io::SendOrdered>) {
                const std::size_t bytes = each.data.size();
                if (!each.data.owner() && bytes > 0 && bytes <= preallocated_message_bytes) {
                    each.data = base::copy_of(each.data.view());
                }
            }
        },
        command);
}
}  // namespace

InprocMailbox::InprocMailbox(InprocEnds ends, std::size_t max_requests,
                             const io::EventLimits& event_limits, Published& published,
                             WakeFlag& events_wait, io::Clock& clock, Descriptors descriptors)
    : ends_(std::move(ends)),
      wake_(descriptors),
      events_wait_(events_wait),
      published_(published),
      clock_(clock),
      requests_(max_requests + for_leaving),
      commands_(requests_.size()),
      budget_(event_limits) {}

InprocMailbox::~InprocMailbox() {
    io::Inputs asked;
    take(asked, 0);
    for (EventBatch* const batch : ended_batches_) published_.returned_batches().add(batch);
    {
        EventQueue unread(published_.returned_batches());
        io::Mutex unshared;
        receive(unread, unshared, all_events);
    }
    published_.returned_batches().free_all();
}

// ---- the component's side ----

void InprocMailbox::push(io::Command&& command, std::string_view topic) {
    const bool presses = !std::holds_alternative<io::SendOrdered>(command) &&
                         !std::holds_alternative<io::SendTransaction>(command);
    commands_[next_place_] = std::move(command);
    enqueue({.bytes = topic}, presses);
}

void InprocMailbox::push(io::SendOrdered&& message, std::string_view topic) {
    if (message.request == 0 || message.data.owner() || message.is_numbered)
        return push(io::Command(std::move(message)), topic);
    enqueue({message.request, message.data.view(), message.as_leader, message.for_machine}, false);
}

void InprocMailbox::enqueue(const QueuedRequest& request, bool presses) {
    QueuedRequest& place = requests_[next_place_] = request;
    if (++next_place_ == requests_.size()) next_place_ = 0;
    std::uint64_t before = asked_.load(std::memory_order_acquire);
    while (before % one_sleeper != 0) {
        if (asked_.compare_exchange_weak(before, before + 1, std::memory_order_acq_rel,
                                         std::memory_order_acquire)) {
            return wake_for(before + 1, presses);
        }
    }
    // The worker has taken all, and only this thread adds any: the next one takes a message.
    send_down(&place);
    wake_for(asked_.fetch_add(1, std::memory_order_acq_rel) + 1, presses);
}

void InprocMailbox::push(std::unique_ptr<io::ClientRequests> requests) {
    send_down(requests.release());
    wake_for(0, true);
}

void InprocMailbox::send_down(const Asked& asked) {
    ends_.component->send(asked);
    asked_messages_.fetch_add(1, std::memory_order_release);
}

void InprocMailbox::wake_for(std::uint64_t asked, bool presses) {
    if (presses) {
        presses_.store(true, std::memory_order_release);
        // No mere load: either the worker sees that it presses, or this that the worker sleeps.
        asked = asked_.fetch_add(0, std::memory_order_acq_rel);
    }
    const std::uint64_t enough = asked / one_sleeper;
    if (enough == 0 || (!presses && asked % one_sleeper < enough)) return;
    asked_.fetch_and(one_sleeper - 1, std::memory_order_acq_rel);
    wake_.raise();
}

void InprocMailbox::collect(EventQueue& into, io::Mutex& senders_lock, std::size_t enough) {
    events_wait_.lower();
    receive(into, senders_lock, enough);
}

void InprocMailbox::receive(EventQueue& into, io::Mutex& senders_lock, std::size_t enough) {
    // Read before told_: the message that announces a run is sent before the run is counted.
    bool more = batches_.load(std::memory_order_acquire) > 0;
    for (std::size_t left = told_.load(std::memory_order_acquire); left > 0; --left) {
        const Told told = [&] {
            const std::lock_guard turn(senders_lock);
            return ends_.component->receive<Told>();
        }();
        told_.fetch_sub(1, std::memory_order_relaxed);
        if (auto* const news = std::get_if<io::ClientNews*>(&told)) {
            const std::unique_ptr<io::ClientNews> owned(*news);
            published_.clients().add(std::move(*owned));
        } else {
            next_batch_ = std::get<EventBatch*>(told);
        }
    }
    while (more && into.size() < enough) {
        EventBatch* const batch = next_batch_;
        more = batches_.fetch_sub(1, std::memory_order_acq_rel) > 1;
        if (more) next_batch_ = batch->posted_next;
        into.push_back(batch);
    }
}

void InprocMailbox::taken(const Event& event) {
    budget_.remove(event);
}

// ---- the worker's side ----

bool InprocMailbox::may_sleep(std::size_t enough) {
    const std::uint64_t before = asked_.fetch_add(enough * one_sleeper, std::memory_order_acq_rel);
    if (before < enough && !presses()) return true;
    asked_.fetch_and(one_sleeper - 1, std::memory_order_acq_rel);
    return false;
}

void InprocMailbox::woke_up() {
    asked_.fetch_and(one_sleeper - 1, std::memory_order_acq_rel);
    wake_.lower();
}

void InprocMailbox::take(io::Inputs& into, std::size_t limit) {
    if (presses()) presses_.exchange(false, std::memory_order_acq_rel);
    const std::size_t most = std::min(waiting(), limit);
    // Behind the look at how many wait: so the message that tells of them is here.
    for (std::size_t left = asked_messages_.load(std::memory_order_acquire); left > 0; --left) {
        const Asked asked = ends_.worker->receive<Asked>();
        asked_messages_.fetch_sub(1, std::memory_order_relaxed);
        if (auto* const requests = std::get_if<io::ClientRequests*>(&asked)) {
            const std::unique_ptr<io::ClientRequests> owned(*requests);
            into.clients.push_back(std::move(*owned));
        } else {
            next_request_ = std::get<QueuedRequest*>(asked);
        }
    }
    std::size_t count = 0;
    for (std::size_t bytes = 0; count < most && bytes < bytes_a_turn; ++count) {
        const QueuedRequest& next = *next_request_;
        if (next.message != 0) {
            bytes += next.bytes.size();
            into.add(io::SendOrdered{next.message, Payload(next.bytes, nullptr), next.as_leader,
                                     next.for_machine});
        } else {
            io::Command& command = commands_[static_cast<std::size_t>(&next - requests_.data())];
            bytes += bytes_of(command);
            into.add(std::move(command));
            take_ownership(into.commands.back(), next.bytes);
        }
        next_request_ = next_request_ == &requests_.back() ? &requests_.front() : next_request_ + 1;
    }
    if (count > 0) asked_.fetch_sub(count, std::memory_order_release);
}

void InprocMailbox::send_up(const Told& told) {
    ends_.worker->send(told);
    told_.fetch_add(1, std::memory_order_release);
}

bool InprocMailbox::accept(Event& event) {
    // The component learns that it has left when nothing of the worker is left either: see
    // finish().
    if (std::holds_alternative<Left>(event)) return true;
    if (!budget_.try_add(event)) return false;
    if (const auto* done = std::get_if<RequestDone>(&event); done && done->index != 0) {
        ++decided_;
    }
    if (batch_.empty()) batch_.reserve(former_batch_);
    batch_.push_back(std::move(event));
    return true;
}

bool InprocMailbox::accept_run(io::MessageRun& run) {
    if (!budget_.try_add_run(run)) return false;
    decided_ += run.outcomes();
    former_batch_ = batch_.size();
    ended_batches_.push_back(EventBatch::make(std::exchange(batch_, {}), std::move(run)));
    return true;
}

void InprocMailbox::post_batch(EventBatch* batch) {
    EventBatch* const previous = std::exchange(last_batch_, batch);
    std::size_t run = batches_.load(std::memory_order_acquire);
    // The component may end the run at any moment, but only this thread frees `previous`.
    if (run > 0) previous->posted_next = batch;
    while (run > 0) {
        if (batches_.compare_exchange_weak(run, run + 1, std::memory_order_acq_rel,
                                           std::memory_order_acquire)) {
            return;
        }
    }
    send_up(batch);
    batches_.fetch_add(1, std::memory_order_release);
}

std::size_t InprocMailbox::flush() {
    for (EventBatch* const batch : ended_batches_) post_batch(batch);
    wakes_component_ |= !ended_batches_.empty();
    ended_batches_.clear();
    if (!batch_.empty()) {
        former_batch_ = batch_.size();
        post_batch(EventBatch::make(std::exchange(batch_, {})));
        wakes_component_ = true;
    }
    if (std::exchange(wakes_component_, false)) events_wait_.raise();
    published_.returned_batches().free_all();
    return std::exchange(decided_, 0);
}

/// Whoever is woken may find several changes at once.
void InprocMailbox::publish_registry(const registry::Tree& tree) {
    if (published_.show_registry(tree)) tell_of_news();
}

void InprocMailbox::publish_registry_state(io::RegistryState state) {
    published_.set_registry_state(state);
    if (published_.is_watched()) tell_of_news();
}

/// That it runs on is no news. The clock behind the showing: who found the former end passed finds
/// the new one, or is woken.
void InprocMailbox::publish_session(std::uint64_t session, base::Nanos until,
                                    base::Nanos last_until) {
    PublishedSession& shown = published_.session();
    const base::Nanos former = std::min(shown.until(session), shown.last_until(session));
    shown.show(session, until, last_until);
    const bool runs_on = until != base::long_ago && clock_.elapsed() < former;
    if (!runs_on && published_.is_watched()) tell_of_news();
}

void InprocMailbox::publish(const GroupStatus& status) {
    published_.set_status(status);
    if (!status.timing) return;
    const bool is_resized =
        published_.session().set_group(status.size, budget::time_to_recover(*status.timing));
    if (is_resized && published_.is_watched()) tell_of_news();
}

void InprocMailbox::publish_revoked_locks(std::uint64_t up_to) {
    if (published_.session().set_revoked(up_to) && published_.is_watched()) tell_of_news();
}

void InprocMailbox::tell_clients(io::ClientNews news, const registry::Tree& tree) {
    published_.clients().publish(std::move(news), tree, [this](io::ClientNews&& sent) {
        send_up(std::make_unique<io::ClientNews>(std::move(sent)).release());
    });
    events_wait_.raise();
}

void InprocMailbox::tell_of_news() {
    published_.set_news();
    events_wait_.raise();
}

/// Every heartbeat or so: the time for those who wanted to look again.
void InprocMailbox::publish_metrics(const GroupMetrics& metrics) {
    published_.set_metrics(metrics,
                           {.commands_waiting = waiting(), .events_waiting = budget_.waiting()});
    published_.replication().release_views();
    if (published_.take_look_later()) tell_of_news();
}

void InprocMailbox::finish(std::uint64_t lost) {
    published_.set_lease(base::long_ago);
    published_.session().show(0, base::long_ago);
    published_.replication().end_sync();
    GroupStatus gone;
    gone.id = published_.status()->id;
    published_.set_status(gone);
    if (lost > 0) post(EventsLost{lost});
    batch_.emplace_back(Left{});
    flush();
}

}  // namespace quorate::group
