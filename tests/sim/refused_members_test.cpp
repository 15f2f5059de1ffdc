// A durable member exits if its group finds its data directory outdated, but never because of
// forged frames.
#include <gtest/gtest.h>

#include "tests/sim/small_world.h"
#include "wire/codec.h"

namespace quorate::sim {
namespace {

using namespace std::chrono_literals;

class RefusedMembers : public testing::Test, protected SmallWorld {
protected:
    RefusedMembers() : SmallWorld(group_of(3, true)) {
        world_.dismiss_referee();  // the invariant checkers assume that no frame is forged
        for (Node node = 0; node < 3; ++node) world_.start(node);
        run_for(5s);
    }
    void send(Node to, Node in_the_name_of, const raft::Message& message, std::uint64_t to_run) {
        Process* receiver = world_.process(to);
        if (receiver == nullptr || receiver->loop->machine() == nullptr) return;
        const MemberId sender = world_.process(in_the_name_of)->loop->id();
        const wire::Header header{base::RecyclingString(world_.group()),
                                  receiver->loop->machine()->founding().incarnation,
                                  sender,
                                  receiver->loop->id(),
                                  run_of_others,
                                  to_run};
        world_.network().inject(receiver->life, wire::encode({header, wire::RaftFrame{message}}));
    }
    /// Sends `to` a forged Append that conflicts with its committed entries.
    void contradict(Node to, Node in_the_name_of, raft::Term term) {
        raft::Append append;
        append.term = term;
        append.prev_index = 1'000'000;
        send(to, in_the_name_of, append, 1);
    }
    bool is_contradicted(Node node) {
        return world_.process(node)->loop->raft()->contradicted_since() != base::never;
    }

    static constexpr std::uint64_t run_of_others = 1;
};

TEST_F(RefusedMembers, no_member_exits_when_all_receive_forged_appends) {
    for (int i = 0; i < 50; ++i) {
        for (Node node = 0; node < 3; ++node) contradict(node, (node + 1) % 3, 1000);
        run_for(100ms);
        for (Node node = 0; node < 3; ++node) {
            ASSERT_NE(world_.process(node), nullptr) << "member " << node << ", round " << i;
        }
    }
    EXPECT_TRUE(is_contradicted(0));
    run_for(5s);
    EXPECT_TRUE(world_.leader()) << "the group goes on";
}

TEST_F(RefusedMembers, member_paused_after_one_forged_append_keeps_running) {
    const Node leader = world_.leader().value();
    const Node follower = (leader + 1) % 3;
    contradict(follower, leader, world_.process(leader)->loop->raft()->term() + 1);
    run_for(200us);
    ASSERT_TRUE(is_contradicted(follower));
    world_.pause(follower);
    run_for(700ms);
    world_.resume(follower);
    run_for(2s);
    EXPECT_NE(world_.process(follower), nullptr);
}

TEST_F(RefusedMembers, member_restored_from_an_old_backup_exits_despite_a_flood_of_appends) {
    const CutFolder::Copy copy = world_.folder(2).copy();
    for (int starts = 0; starts < 2; ++starts) {
        world_.kill(2);
        world_.start(2);
        run_for(3s);
    }
    world_.kill(2);
    world_.folder(2).put_back(copy);
    world_.start(2);
    // Send Appends at an interval shorter than a Hello's round trip.
    raft::Append told;
    told.term = 1;
    for (int i = 0; i < 20'000 && world_.process(2) != nullptr; ++i) {
        for (const Node other : {0, 1}) send(2, other, told, 3);
        run_for(100us);
    }
    EXPECT_EQ(world_.process(2), nullptr);
}

TEST_F(RefusedMembers,
       member_restored_from_an_old_backup_exits_even_if_the_backup_lists_its_only_peer_as_evicted) {
    const MemberId evicted = world_.process(0)->loop->id();
    world_.pause(0);
    run_for(5s);
    ASSERT_EQ(world_.process(2)->loop->machine()->find_member(evicted), nullptr);
    // Stop the member cleanly, so that the backup includes its applied index.
    world_.submit(*world_.process(2), io::LeaveGroup{0, true});
    run_for(3s);
    const CutFolder::Copy copy = world_.folder(2).copy();
    world_.resume(0);
    for (int starts = 0; starts < 2; ++starts) {
        world_.start(2);
        run_for(3s);
        world_.kill(2);
    }
    world_.kill(1);
    world_.folder(2).put_back(copy);
    world_.start(2);
    run_for(5s);
    EXPECT_EQ(world_.process(2), nullptr);
}

}  // namespace
}  // namespace quorate::sim
