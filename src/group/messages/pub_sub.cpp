#include "group/messages/pub_sub.h"

#include <algorithm>
#include <utility>

namespace quorate::group {

namespace {
constexpr std::size_t max_topics = 1024;
/// Separates the topic from the data on the wire. A topic cannot contain this character.
constexpr char end_of_topic = '\0';
}  // namespace

void PubSub::subscribe(const io::Subscribe& command) {
    if (!command.wanted) {
        topics_.erase(command.topic);
    } else if (topics_.size() < max_topics) {
        topics_.insert(command.topic);
    } else {
        context_.failed(command.request, ErrorCode::too_large,
                        "too many subscriptions: the limit is 1024 topics per member");
        return;
    }
    context_.done(command.request);
}

void PubSub::publish(io::Publish& command, StagedCopy* staged) {
    std::string data = std::move(command.topic);
    data += end_of_topic;
    if (staged != nullptr) {
        data.copy(staged->header(), data.size());
    } else {
        data += command.data.view();
    }
    messages_.send({}, wire::AppMessage::Address::news, command.request,
                   staged != nullptr ? staged->whole() : Payload(std::move(data)),
                   command.leader_term);
}

void PubSub::arrived(MemberId from, const wire::AppMessage& message) {
    const std::string_view all = message.data.view();
    const std::size_t end = all.find(end_of_topic);
    if (end == all.npos) {
        ++context_.drops.garbage;
        return;
    }
    if (!wants(all.substr(0, end))) return;
    context_.outbox.post(News{from, std::string(all.substr(0, end)),
                              Payload(all.substr(end + 1), message.data.owner()), message.sent_ns,
                              context_.message_time()});
}

bool PubSub::wants(std::string_view topic) const {
    return std::any_of(topics_.begin(), topics_.end(),
                       [&](const std::string& wanted) { return topic.starts_with(wanted); });
}

}  // namespace quorate::group
