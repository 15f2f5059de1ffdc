// Publish/subscribe messaging. A subscription is a prefix, and matches every topic that starts with
// that prefix.
//
//   news.subscribe(command);
//   news.publish(command);            // sent to the members that may have subscribed
//   news.arrived(from, message);
//
// A subscriber grants its filter to publishers, and revokes the grants when its subscriptions
// change (docs/internals/members.md, Topic filters). TopicFilters is the publisher's side.
#pragma once

#include <deque>
#include <set>
#include <string>
#include <vector>

#include "group/core/staged_copy.h"
#include "group/messages/messages.h"

namespace quorate::group {

class PubSub : Services {
public:
    PubSub(const Services& services, Messages& messages)
        : Services(services), messages_(messages) {}

    /// Adds or removes a subscription. The request completes only after each filter that was
    /// granted before it has expired, or its holder has confirmed the revocation or is dead.
    void subscribe(const io::Subscribe& command);
    /// Sends the command's topic and data to the group. `staged` is either null or a copy of
    /// the command's data with header_bytes() of space in front.
    void publish(io::Publish& command, StagedCopy* staged = nullptr);
    /// Returns the size of the topic and its terminator, which precede the data on the wire.
    static std::size_t header_bytes(const io::Publish& command) { return command.topic.size() + 1; }
    void arrived(MemberId from, const wire::AppMessage& message);

    /// Responds to a publisher's query with the present subscriptions.
    void grant(MemberId to, std::uint32_t query);
    void confirmed(MemberId from, std::uint64_t number);
    /// Repeats the unconfirmed revocations, and drops those whose grant has expired.
    void on_heartbeat();
    /// Completes all waiting requests. Call it when the member stops: the subscriptions are
    /// retained, and no filter of this process applies to the one that joins again.
    void stop();

private:
    struct Revocation {
        MemberId holder;
        std::uint64_t number = 0;
        Nanos expires_at{};  ///< when the revoked grant would have ended
        Nanos sent_at{};
    };
    struct Waiting {
        RequestId request = 0;
        std::uint64_t number = 0;  ///< It waits for the revocations up to this number.
    };

    bool wants(std::string_view topic) const;
    void revoke_grants();
    void send(Revocation& revocation);
    void complete_requests();

    Messages& messages_;
    std::set<std::string, std::less<>>& topics_ = context_.options.retained->topics;
    /// When each publisher's grant of the present subscriptions expires.
    base::RecyclingMap<MemberId, Nanos> grants_;
    std::vector<Revocation> revocations_;  ///< unconfirmed, in the order of their numbers
    std::deque<Waiting> waiting_;
    std::uint64_t changes_ = 0;
};

}  // namespace quorate::group
