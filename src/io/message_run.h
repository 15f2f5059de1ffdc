// The events of an applied run of ordered messages (consensus/ordered_bytes.h). The worker posts
// them as one item, and the component's thread creates each event when it dispatches it.
#pragma once

#include <utility>

#include "consensus/ordered_bytes.h"
#include "quorate/events.h"

namespace quorate::io {

class MessageRun {
public:
    MessageRun() = default;
    /// `request` is the number of `first` if this member has sent the run, and otherwise 0. Each
    /// own message is preceded by the successful outcome of its request.
    MessageRun(Message first, consensus::RunTail tail, RequestId request)
        : first_(std::move(first)),
          data_(first_.data.view()),
          tail_(tail),
          request_(request),
          events_((tail.size() + 1) * (request != 0 ? 2 : 1)) {}

    /// These return what remains of the run.
    std::size_t events() const { return events_; }
    std::size_t messages() const { return events_ > 0 ? tail_.size() + 1 : 0; }
    std::size_t outcomes() const { return events_ - messages(); }
    std::size_t data_bytes() const { return data_.size() + tail_.data_bytes(); }

    /// Subtracts `offset` from the request numbers (EventOutbox::requests_before()).
    void renumber(RequestId offset) { request_ -= request_ != 0 ? offset : 0; }

    /// The next event, which must exist, is either outcome() or message().
    bool starts_with_outcome() const { return request_ != 0 && events_ % 2 == 0; }
    std::uint64_t index() const { return first_.index; }
    RequestId request() const { return request_; }
    RequestDone outcome() const { return {request_, {}, index(), {}}; }
    Message message() const {
        return {first_.from,
                {data_, first_.data.owner()},
                true,
                index(),
                first_.sent_ns,
                first_.received_ns,
                first_.from_leader,
                first_.epoch,
                first_.term,
                first_.age};
    }
    /// Turns `earlier`, an earlier message() of this run, into the current one.
    void update(Message& earlier) const {
        base::set_view(earlier.data, data_);
        earlier.index = index();
        earlier.age = first_.age;
    }
    void pop_front() {
        const bool is_outcome = starts_with_outcome();
        if (--events_ == 0 || is_outcome) return;
        data_ = tail_.pop_front();
        ++first_.index;
        if (request_ != 0) ++request_;
    }

    /// Returns the outcome of `request`, or nullopt unless that is among the remaining events.
    std::optional<RequestDone> find_outcome(RequestId request) const {
        const RequestId end = request_ + messages();
        if (request >= end || end - request > outcomes()) return std::nullopt;
        return RequestDone{request, {}, index() + (request - request_), {}};
    }

private:
    Message first_;  ///< The next message, except for its data. It keeps `data_` and `tail_` alive.
    std::string_view data_;
    consensus::RunTail tail_;
    RequestId request_ = 0;
    std::size_t events_ = 0;
};

}  // namespace quorate::io
