// The threads and descriptors that a group uses, and the errors when the process runs out of them.
#include <gtest/gtest.h>

#include <algorithm>

#include "few_descriptors.h"
#include "members.h"
#include "no_threads_left.h"
#include "temporary_folder.h"
#include "temporary_keys.h"
#include "this_process.h"

namespace quorate::testing {
namespace {

/// Three components, each of which joins every group of the test.
class Components {
public:
    static constexpr std::size_t count = 3;

    explicit Components(const Security& security)
        : beacon_("127.255.255.255:" + std::to_string(20000 + getpid() % 20000)) {
        for (std::size_t i = 0; i < count; ++i) {
            all_.push_back(std::make_unique<Coordinator>(
                CoordinatorOptions{.component = "component-" + std::to_string(i),
                                   .beacon = beacon_,
                                   .security = security}));
        }
    }

    /// Joins one more group, and waits until all its members have exchanged a message.
    void join_another() {
        const std::string instance = std::to_string(++groups_);
        std::size_t heard = 0;
        std::size_t joined = 0;
        std::vector<Group*> group;
        for (const auto& component : all_) {
            group.push_back(&*component->join_group("room", instance, spec_of(count)));
            group.back()->on_joined([&](const Joined&) { ++joined; });
            group.back()->on_message([&](const Message&) { ++heard; });
        }
        ASSERT_TRUE(dispatch_until([&] {
            return joined == count && group[0]->size() == count && group[1]->size() == count &&
                   group[2]->size() == count;
        }));
        for (Group* member : group) ASSERT_TRUE(member->send("hello"));
        ASSERT_TRUE(dispatch_until([&] { return heard == count * count; }));
        for (Group* member : group) {
            member->on_joined({});
            member->on_message({});
        }
    }

    bool dispatch_until(const std::function<bool()>& condition) {
        return eventually([&] {
            for (const auto& component : all_) component->dispatch(std::chrono::milliseconds(1));
            return condition();
        });
    }

private:
    const std::string beacon_;
    std::vector<std::unique_ptr<Coordinator>> all_;
    int groups_ = 0;
};

struct Cost {
    std::size_t threads = 0;
    std::size_t descriptors = 0;
};

#ifdef __SANITIZE_THREAD__
constexpr bool threads_are_the_librarys = false;  // the sanitizer adds a thread
#else
constexpr bool threads_are_the_librarys = true;
#endif

/// Checks that a component uses no more threads and descriptors than the fixed cost `once`, plus
/// `each_group` for each group that it has joined.
void expect_costs(const Security& security, const Cost& once, const Cost& each_group) {
    const std::size_t threads = threads_of_this_process().size();
    const std::size_t descriptors = descriptors_of_this_process().size();
    Components components(security);
    for (std::size_t groups = 1; groups <= 5; ++groups) {
        components.join_another();
        const Cost most{Components::count * (once.threads + groups * each_group.threads),
                        Components::count * (once.descriptors + groups * each_group.descriptors)};
        Cost found;
        EXPECT_TRUE(components.dispatch_until([&] {
            found = {threads_of_this_process().size() - threads,
                     descriptors_of_this_process().size() - descriptors};
            return found.threads <= most.threads && found.descriptors <= most.descriptors;
        })) << groups
            << " groups: " << found.threads << " threads instead of " << most.threads << ", "
            << found.descriptors << " descriptors instead of " << most.descriptors;
    }
}

TEST(Costs, plaintext_groups_stay_within_their_thread_and_descriptor_budget) {
    if (!threads_are_the_librarys) GTEST_SKIP() << "the sanitizer's thread would count";
    expect_costs({}, {.threads = 2, .descriptors = 6}, {.threads = 1, .descriptors = 14});
}

TEST(Costs, encrypted_groups_stay_within_their_thread_and_descriptor_budget) {
    if (!threads_are_the_librarys) GTEST_SKIP() << "the sanitizer's thread would count";
    const TemporaryKeys keys;
    expect_costs(keys.security(), {.threads = 3, .descriptors = 7},
                 {.threads = 1, .descriptors = 14});
}

/// Returns true once libzmq's thread has started and is asleep.
bool reaper_is_idle() {
    return std::ranges::any_of(threads_of_this_process(), [](int thread) {
        return field_of_thread(thread, "Name") == "ZMQbg/Reaper" &&
               field_of_thread(thread, "State").starts_with('S');
    });
}

TEST(Costs, durability_adds_one_thread_and_three_descriptors) {
    const TemporaryFolder folder;
    const CoordinatorOptions component{.component = "alone", .beacon = ""};
    Coordinator coordinator{component};
    const auto cost_of = [&](const std::string& instance, const std::string& directory) {
        const std::size_t threads = threads_of_this_process().size();
        const std::size_t descriptors = descriptors_of_this_process().size();
        GroupSpec spec = spec_of(1);
        spec.durable = !directory.empty();
        MemberOptions options = component.member();
        options.data_dir = directory;
        const Group& group = coordinator.join_group("room", instance, spec, options);
        EXPECT_TRUE(eventually([&] {
            coordinator.dispatch(std::chrono::milliseconds(1));
            return group.am_leader();
        }));
        return Cost{threads_of_this_process().size() - threads,
                    descriptors_of_this_process().size() - descriptors};
    };
    // Discard the first measurement, during which a sanitizer starts its own thread.
    (void)cost_of("first", "");
    // The socket that starts libzmq is closed asynchronously, and must not count for a later group.
    ASSERT_TRUE(eventually(reaper_is_idle));
    const Cost without = cost_of("A", "");
    const std::size_t before = descriptors_of_this_process().size();
    EXPECT_EQ(cost_of("B", folder.path() / "data").threads, without.threads + 1);
    // The disk's thread briefly holds another descriptor while it writes a snapshot or preallocates
    // a file.
    EXPECT_TRUE(eventually(
        [&] { return descriptors_of_this_process().size() - before == without.descriptors + 3; }));
}

/// The error names RLIMIT_NOFILE, whichever step of the join runs out of descriptors. A group that
/// was joined earlier keeps working.
TEST(Costs, join_without_free_descriptors_fails_and_names_the_limit) {
#ifdef __SANITIZE_ADDRESS__
    GTEST_SKIP() << "the sanitizer takes descriptors itself, and an object for broken without one";
#endif
    Member first("first", spec_of(1));
    ASSERT_TRUE(await({&first}, [&] { return first.group.am_leader(); }));
    for (int more = 0; more <= 200; more += more < 60 ? 1 : 20) {
        const FewDescriptors few(more);
        Coordinator coordinator{{.component = "second", .beacon = ""}};
        std::optional<Error> refused;
        for (int i = 0; i < 200 && !refused; ++i) {
            const auto joined = coordinator.join_group("room", std::to_string(i), spec_of(1));
            if (!joined) refused = joined.error();
        }
        ASSERT_TRUE(refused);
        EXPECT_EQ(refused->code, ErrorCode::not_permitted) << refused->message;
        EXPECT_NE(refused->message.find("RLIMIT_NOFILE"), std::string::npos) << refused->message;
    }
    EXPECT_TRUE(await({&first}, [&] { return first.group.am_leader(); }));
}

TEST(Costs, join_without_a_free_thread_fails_and_names_the_limit) {
    Coordinator coordinator{{.component = "alone", .beacon = ""}};
    {
        const NoThreadsLeft none;
        const auto joined = coordinator.join_group("room", "A", spec_of(1));
        ASSERT_FALSE(joined);
        EXPECT_EQ(joined.error().code, ErrorCode::not_permitted);
        EXPECT_NE(joined.error().message.find("RLIMIT_NPROC"), std::string::npos);
    }
    EXPECT_TRUE(coordinator.join_group("room", "A", spec_of(1))) << "and it can be tried again";
}

}  // namespace
}  // namespace quorate::testing
