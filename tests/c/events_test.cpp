// Tests the conversion of every C++ event to a C event. src/c/events.h matches fields by name, so a
// renamed field could be dropped silently.
#include "c/events.h"

#include <gtest/gtest.h>

#include <sstream>

namespace quorate::c {
namespace {

void print_fields(void* stream, const quorate_event* event) {
    EXPECT_EQ(event->struct_size, sizeof *event);
    const auto add = [&](const char* name, auto value) {
        if (value != decltype(value){}) *static_cast<std::ostream*>(stream) << name << value << ' ';
    };
    add("error=", event->error);
    add("member=", event->member.low);
    add("id=", event->id.low);
    add("epoch=", event->token.epoch);
    add("term=", event->token.term);
    add("name=", std::string_view(event->name));
    add("text=", std::string_view(event->text));
    add("topic=", std::string_view(event->topic, event->topic_size));
    add("data=", std::string_view(static_cast<const char*>(event->data), event->size));
    add("request=", event->request);
    add("index=", event->index);
    add("count=", event->count);
    add("sent=", event->sent_ns);
    add("received=", event->received_ns);
    add("at=", event->scheduled_ns);
    add("outcome=", event->outcome);
    add("yes=", event->yes_votes);
    add("no=", event->no_votes);
    add("absent=", event->absent);
    add("held=", event->held);
    add("from_leader=", event->from_leader);
    add("lost=", event->lost);
    add("carries=", event->carries_state);
}

/// Expects that exactly `fields` are set in the C event.
template <class E>
void expect(const E& event, const std::string& fields) {
    std::ostringstream printed;
    handler<1, E>(print_fields, static_cast<std::ostream*>(&printed))(event);
    EXPECT_EQ(printed.str(), fields.empty() ? "" : fields + ' ');
}

TEST(CEvents, SetExactlyTheDocumentedFields) {
    const MemberId member{0, 8};
    const PollId poll{0, 9};
    const Payload data{"d"};
    const Duration at{7};
    const std::vector<MemberInfo> roster(2);
    expect(Started{member, "n", "e"}, "member=8 name=n text=e");
    expect(Joined{{}, roster}, "count=2");
    expect(Refused{"r"}, "text=r");
    expect(Left{}, "");
    expect(Evicted{{1, 1}}, "");
    expect(GroupReset{{}, member, true}, "member=8 carries=1");
    expect(StateRestored{1, roster}, "index=1 count=2");
    expect(Split{{1, 1}, {2, 2}}, "");
    expect(MemberJoined{member, "n"}, "member=8 name=n");
    expect(MemberLeft{member, "n", Departure::lost}, "member=8 name=n lost=1");
    expect(MemberChanged{member, "n", {}}, "member=8 name=n");
    expect(Seats{5, 4, 1}, "count=1");
    expect(QuorumLost{3, 1}, "count=1");
    expect(QuorumRegained{3, 2}, "count=2");
    expect(LeaderElected{member, "n", 2, 1, {}}, "member=8 epoch=1 term=2 name=n");
    expect(LeaderLost{member, 2, 1}, "member=8 epoch=1 term=2");
    expect(LeaseChanged{true, 1, 2}, "epoch=1 term=2 held=1");
    expect(Message{member, data, true, 3, 4, 5, true, 1, 2},
           "member=8 epoch=1 term=2 data=d index=3 sent=4 received=5 from_leader=1");
    expect(MessageToLeader{member, data, 4, 5}, "member=8 data=d sent=4 received=5");
    expect(MessageToMember{member, true, 1, 2, data, 4, 5},
           "member=8 epoch=1 term=2 data=d sent=4 received=5 from_leader=1");
    expect(News{member, "t", data, 4, 5}, "member=8 topic=t data=d sent=4 received=5");
    expect(Question{{0, 9}, member, data}, "member=8 id=9 data=d");
    expect(MessagesLost{member, 3}, "member=8 count=3");
    expect(EventsLost{3}, "count=3");
    expect(VoteRequest{poll, "t", {}, Subject::action, {}, member, at},
           "member=8 id=9 topic=t at=7");
    expect(VoteResult{poll, Outcome::lost, 1, 2, 3, 4, {}, "t", 5, Error{ErrorCode::left, "m"}},
           "error=16 id=9 text=m topic=t request=5 index=4 count=3 outcome=4 yes=1 no=2");
    expect(VoteResult{.poll = poll, .outcome = Outcome::no, .absent = 2},
           "id=9 outcome=2 absent=2");
    expect(ActionDue{poll, "t", at}, "id=9 topic=t at=7");
    expect(ActionMissed{poll, "t", at, "r"}, "id=9 text=r topic=t at=7");
    expect(ActionCancelled{poll, "t", at}, "id=9 topic=t at=7");
    expect(RequestDone{1, {}, 2, poll, data}, "id=9 data=d request=1 index=2");
    expect(Replay{3}, "index=3");
    expect(DiskChanged{DiskState::full, "s"}, "error=30 text=s");
    expect(DiskChanged{DiskState::usable, "s"}, "text=s");
    expect(SecurityNotice{"s"}, "text=s");
}

TEST(CEnumerators, HaveTheValuesOfTheirCppCounterparts) {
    std::string names;
    for (int code = QUORATE_NO_LEADER; code <= QUORATE_REPLY_LOST; ++code)
        names.append(to_string(static_cast<ErrorCode>(code - QUORATE_NO_LEADER))).append(" ");
    EXPECT_EQ(names,
              "no_leader no_quorum unknown_outcome not_coordinated not_leader unknown_member "
              "unknown_poll already_voted too_late too_large would_block clock_unsynchronised "
              "bad_argument refused cannot_bind left lost internal no_answer not_permitted timeout "
              "no_node node_exists not_empty bad_version no_access session_lost ephemeral_parent "
              "rolled_back unusable_data machine_failed diverged reply_lost ");
    EXPECT_EQ(static_cast<int>(Role::observer), QUORATE_ROLE_OBSERVER);
    EXPECT_EQ(static_cast<int>(Role::witness), QUORATE_ROLE_WITNESS);
    EXPECT_EQ(static_cast<int>(Voting::consensus), QUORATE_VOTING_CONSENSUS);
    EXPECT_EQ(static_cast<int>(Outcome::timeout) + QUORATE_OUTCOME_YES, QUORATE_OUTCOME_TIMEOUT);
}

}  // namespace
}  // namespace quorate::c
