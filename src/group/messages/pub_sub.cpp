#include "group/messages/pub_sub.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "group/core/message_age.h"

namespace quorate::group {

namespace {
/// Separates the topic from the data on the wire. A topic cannot contain this character.
constexpr char end_of_topic = '\0';
}  // namespace

void PubSub::subscribe(const io::Subscribe& command) {
    if (command.wanted && topics_.size() >= wire::TopicFilter::max_prefixes) {
        return context_.failed(command.request, ErrorCode::too_large,
                               "too many subscriptions: the limit is 1024 topics per member");
    }
    if (command.wanted ? topics_.insert(command.topic).second : topics_.erase(command.topic) > 0)
        revoke_grants();
    waiting_.push_back({command.request, context_.numbers_before_run() + changes_});
    complete_requests();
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
        ++context_.drops[DropCause::garbage];
        return;
    }
    if (!wants(all.substr(0, end))) return;
    context_.outbox.post(News{from, std::string(all.substr(0, end)),
                              Payload(all.substr(end + 1), message.data.owner()), message.sent_ns,
                              context_.message_time(),
                              age_to_post(context_, message.sent_ns, message.stamp)});
}

bool PubSub::wants(std::string_view topic) const {
    for (auto after = topics_.upper_bound(topic); after != topics_.begin();
         after = topics_.upper_bound(topic)) {
        const std::string& nearest = *std::prev(after);
        if (topic.starts_with(nearest)) return true;
        // A matching prefix would sort before `nearest`, so it must be a prefix of that too.
        topic = {topic.begin(), std::ranges::mismatch(topic, nearest).in1};
    }
    return false;
}

// ---- the grants of the filter ----

void PubSub::grant(MemberId to, std::uint32_t query) {
    // The publisher's messages may be waiting for the response, so respond even if its Join has not
    // been applied here yet. A publisher without a response sends everything.
    const bool has_capacity =
        context_.life.is_joined() && grants_.size() < consensus::StateMachine::max_roster;
    if (!group_.has(to) && !has_capacity) return;
    wire::TopicFilter filter{wire::TopicFilter::Step::grant, query};
    for (const std::string& prefix : topics_) filter.hashes.push_back(hash_of_prefix(prefix));
    if (!sender_.send_to(to, std::move(filter))) return;
    // A grant is a promise, so it is timed by the clock that no time daemon slews.
    grants_[to] = context_.time.raw + topic_filter_lease;
    peers_.sent_to(to, context_.now());  // A large group would close the link between renewals.
}

void PubSub::revoke_grants() {
    // A late confirmation for an earlier run has a lower number than any of this run.
    const std::uint64_t number = context_.numbers_before_run() + ++changes_;
    for (const auto& [holder, expires_at] : grants_) {
        if (context_.time.raw < expires_at && !peers_.is_dead(holder))
            send(revocations_.emplace_back(Revocation{holder, number, expires_at}));
    }
    grants_.clear();
}

void PubSub::send(Revocation& revocation) {
    revocation.sent_at = context_.now();
    sender_.send_to(revocation.holder,
                    wire::TopicFilter{wire::TopicFilter::Step::revoke, revocation.number});
}

void PubSub::confirmed(MemberId from, std::uint64_t number) {
    std::erase_if(revocations_, [&](const Revocation& each) {
        return each.holder == from && each.number <= number;
    });
    complete_requests();
}

void PubSub::on_heartbeat() {
    const Nanos raw = context_.time.raw;
    std::erase_if(grants_, [raw](const auto& each) { return each.second <= raw; });
    std::erase_if(revocations_, [&](const Revocation& each) {
        return each.expires_at <= raw || peers_.is_dead(each.holder);
    });
    for (Revocation& each : revocations_) {
        if (each.sent_at + context_.timing().election_min <= context_.now()) send(each);
    }
    complete_requests();
}

void PubSub::stop() {
    revocations_.clear();
    complete_requests();
}

void PubSub::complete_requests() {
    while (!waiting_.empty() &&
           (revocations_.empty() || waiting_.front().number < revocations_.front().number)) {
        context_.done(waiting_.front().request);
        waiting_.pop_front();
    }
}

}  // namespace quorate::group
