#include "testing/timeline.h"

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <utility>

namespace quorate::kit {

namespace {

std::string quoted_topic(std::string_view topic) {
    constexpr std::size_t longest = 40;
    std::string text(topic.substr(0, longest));
    std::ranges::replace_if(
        text, [](char each) { return each < ' ' || each > '~'; }, '?');
    return '"' + text + (topic.size() > longest ? "...\"" : "\"");
}

}  // namespace

std::string format_time(Nanos time) {
    const bool short_time = std::chrono::abs(time) < std::chrono::seconds(1);
    char text[32];
    std::snprintf(text, sizeof text, short_time ? "%.4g ms" : "%.6g s",
                  static_cast<double>(time.count()) / (short_time ? 1e6 : 1e9));
    return text;
}

void Timeline::add(const std::string& host, std::string text) {
    if (!lines_.empty() && lines_.back().host == host && lines_.back().text == text) {
        ++lines_.back().repeats;
        return;
    }
    lines_.push_back({scheduler_.now(), host, std::move(text)});
    if (echo_) std::fputs(format(lines_.back()).c_str(), stderr);
    if (lines_.size() <= kept_lines) return;
    lines_.pop_front();
    ++dropped_;
}

std::string Timeline::format(const Line& line) {
    char start[128];
    std::snprintf(start, sizeof start, "%11s s  %-8s ", sim::seconds(line.time).c_str(),
                  line.host.empty() ? "*" : line.host.c_str());
    return start + line.text +
           (line.repeats > 1 ? " (" + std::to_string(line.repeats) + " times)\n" : "\n");
}

std::string Timeline::text(std::size_t most) const {
    const std::size_t first = lines_.size() - std::min(most, lines_.size());
    std::string all;
    if (const std::size_t omitted = dropped_ + first; omitted > 0) {
        all = "(" + std::to_string(omitted) + " earlier lines omitted)\n";
    }
    for (std::size_t i = first; i < lines_.size(); ++i) all += format(lines_[i]);
    return all;
}

struct MemberNarrator::Events {
    MemberNarrator& member;

    std::string operator()(const Started& event) const {
        member.self_ = event.id;
        return {};
    }
    std::string operator()(const GroupReset& event) const {
        member.self_ = event.id;
        return event.carries_state ? "reset its group, and carried over the group's state"
                                   : "reset its group, and lost the group's state";
    }
    std::string operator()(const Joined&) const { return "joined"; }
    std::string operator()(const Evicted&) const { return "learned that it was evicted"; }
    std::string operator()(const Refused& event) const { return "was refused: " + event.reason; }
    std::string operator()(const Left&) const { return "left"; }
    std::string operator()(const Split&) const { return "detected a split"; }
    std::string operator()(const QuorumLost&) const { return "lost the quorum"; }
    std::string operator()(const QuorumRegained&) const { return "regained the quorum"; }
    std::string operator()(const MemberLeft& event) const {
        return member.leads_ && event.reason == Departure::lost ? "evicted " + event.name : "";
    }

    std::string operator()(const LeaderElected& event) const {
        member.leads_ = event.leader == member.self_;
        if (!member.leads_) return {};
        return "was elected leader of term " + std::to_string(event.term) + " (" +
               std::string(to_string(event.trigger)) + ")";
    }
    std::string operator()(const LeaderLost&) const {
        return std::exchange(member.leads_, false) ? "stepped down" : "";
    }
    std::string operator()(const LeaseChanged& event) const {
        return event.held ? "holds the lease" : "no longer holds the lease";
    }

    std::string operator()(const VoteRequest& event) const {
        const Poll poll{quoted_topic(event.topic), event.requester == member.self_};
        member.open_polls_[event.poll] = poll;
        if (!poll.own) return {};
        return (event.subject == Subject::action ? "opened a vote on the action "
                                                 : "opened a vote on ") +
               poll.topic;
    }
    std::string operator()(const VoteResult& event) const {
        const auto poll = member.open_polls_.extract(event.poll);
        if (!poll || !(poll.mapped().own || member.leads_)) return {};
        return "got the result of " + poll.mapped().topic + ": " +
               std::string(to_string(event.outcome)) + " (" + std::to_string(event.yes_votes) +
               " yes and " + std::to_string(event.no_votes) + " no of " +
               std::to_string(event.electorate) + ")";
    }
    std::string operator()(const ActionDue& event) const {
        return "performed the action " + quoted_topic(event.topic);
    }
    std::string operator()(const ActionMissed& event) const {
        return "missed the action " + quoted_topic(event.topic) + ": " + event.reason;
    }
    std::string operator()(const RequestDone& event) const {
        return event.error ? "a request failed: " + std::string(to_string(event.error->code)) : "";
    }
    std::string operator()(const auto&) const { return {}; }
};

std::string MemberNarrator::describe(const Event& event) {
    return std::visit(Events{*this}, event);
}

std::string MemberNarrator::describe(const io::Command& command) const {
    const auto* vote = std::get_if<io::SendVote>(&command);
    if (vote == nullptr) return {};
    const auto poll = open_polls_.find(vote->poll);
    return (vote->yes ? "voted yes on " : "voted no on ") +
           (poll != open_polls_.end() ? poll->second.topic : "a poll that is not open");
}

}  // namespace quorate::kit
