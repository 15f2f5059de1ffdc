// Publish/subscribe messaging. A subscription is a prefix, and matches every topic that starts with
// that prefix.
//
//   news.subscribe(command);
//   news.publish(command);            // sent to the members that may have subscribed
//   news.arrived(from, message);
#pragma once

#include <set>
#include <string>

#include "group/core/staged_copy.h"
#include "group/messages/filter_grants.h"
#include "group/messages/messages.h"

namespace quorate::group {

class PubSub {
public:
    PubSub(Context& context, Messages& messages, FilterGrants& grants)
        : context_(context), messages_(messages), grants_(grants) {}

    /// Adds or removes a subscription. The request completes once no publisher uses an older
    /// filter.
    void subscribe(const io::Subscribe& command);
    /// Sends the command's topic and data to the group. `staged` is either null or a copy of
    /// the command's data with header_bytes() of space in front.
    void publish(io::Publish& command, StagedCopy* staged = nullptr);
    /// Returns the size of the topic and its terminator, which precede the data on the wire.
    static std::size_t header_bytes(const io::Publish& command) { return command.topic.size() + 1; }
    void arrived(MemberId from, const wire::AppMessage& message);

private:
    bool wants(std::string_view topic) const;

    Context& context_;
    Messages& messages_;
    FilterGrants& grants_;
    std::set<std::string, std::less<>>& topics_ = context_.options.retained->topics;
};

}  // namespace quorate::group
