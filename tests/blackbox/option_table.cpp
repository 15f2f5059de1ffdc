// Checks every row of support/option_table.h against the library's range checks, the command line
// and configuration files.
#include <gtest/gtest.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <regex>
#include <set>

#include "apps/common/command_line.h"
#include "apps/common/manual.h"
#include "apps/common/option_words.h"
#include "apps/common/table_options.h"
#include "apps/member/member_options.h"
#include "support/enum_names.h"
#include "tests/unit/option_samples.h"

namespace quorate::apps {
namespace {

using namespace std::chrono_literals;
using support::Option;
using support::option_table;

class OptionTable : public testing::Test {
protected:
    OptionTable() { std::filesystem::create_directories(folder); }
    ~OptionTable() override { std::filesystem::remove_all(folder); }

    std::string save(const std::string& content) const {
        std::ofstream(folder + "/conf") << content;
        return folder + "/conf";
    }
    /// Sets one option, and returns the value of its field or the error message.
    std::string set(const Option& option, const std::string& text, bool in_file) const {
        const std::string name(option.name);
        auto map = read_command_line({}, described);
        GroupSpec spec;
        MemberOptions member;
        member.security = {.secret_key = secret, .authorized_keys = "/keys"};
        try {
            if (in_file) {
                ConfigFile(save(name + " = " + text), described).store(map, described);
            } else if (described.find(name, false).semantic()->max_tokens() > 0) {
                map = read_command_line({"--" + name + "=" + text}, described);
            } else if (text == "true") {
                map = read_command_line({"--" + name}, described);
            }
            take_table_options({map}, spec, member);
        } catch (const Unusable& unusable) {
            return unusable.sentence;
        }
        return samples::value_of(option, spec, member);
    }

    const std::string folder = testing::TempDir() + "quorate-options-" + std::to_string(getpid());
    const std::string secret = generate_keys()->secret_key;
    const boost::program_options::options_description described =
        member_manual().options.together();
};

bool has_range(const Option& option) {
    return option.range.max != support::OptionRange::unbounded;
}

TEST_F(OptionTable, NamesFollowFromTheField) {
    const std::set<std::string_view> irregular{"seed",          "profile",         "log",
                                               "key",           "rt-policy",       "rt-priority",
                                               "worker_policy", "worker_priority", "worker_cpu",
                                               "action_policy", "action_priority", "action_cpu"};
    std::set<std::string_view> c_names, names;
    for (const Option& option : option_table) {
        const std::string_view field = option.field.name.substr(option.field.name.rfind(':') + 1);
        const std::regex regular(support::plain_option_name(field) + "(-(ns|us|ms|ppm|file))?");
        for (const std::string_view name : {option.c, option.name}) {
            if (name.empty() || irregular.contains(name)) continue;
            EXPECT_TRUE(std::regex_match(support::plain_option_name(name), regular)) << name;
        }
        EXPECT_TRUE(option.c.empty() || c_names.insert(option.c).second) << option.c;
        EXPECT_TRUE(option.name.empty() || names.insert(option.name).second) << option.name;
        EXPECT_EQ(option.holds<Duration>() || option.holds<std::optional<Duration>>(),
                  option.c.ends_with("_ns"))
            << field;
    }
}

TEST_F(OptionTable, TheChoicesOfAnEnumAreItsEnumerators) {
    GroupSpec spec;
    MemberOptions member;
    for (const Option& option : option_table) {
        const auto compare = [&]<class T>(T* /*field*/) {
            if constexpr (std::is_enum_v<T>) {
                const auto& names = support::enum_names<T>;
                EXPECT_EQ(support::split_at('|', option.choices),
                          std::vector<std::string>(names.begin(), names.end()));
            }
        };
        std::visit(compare, option.field.in({&spec, &member}));
    }
}

TEST_F(OptionTable, TheLibraryRejectsEveryValueOutsideARange) {
    for (const Option& option : option_table) {
        if (!has_range(option)) continue;
        for (const std::int64_t number : {option.range.min - 1, option.range.max + 1}) {
            GroupSpec spec;
            MemberOptions member;
            support::store_number(option.field.in({&spec, &member}), number);
            // An empty optional is valid, and a uint8_t cannot hold a number outside 0 to 255.
            const bool is_unset = number == -1 && option.holds<std::optional<Duration>>();
            if (number == option.special || is_unset || option.name == "priority") continue;
            const auto problem = find_problem(spec) ? find_problem(spec) : find_problem(member);
            ASSERT_TRUE(problem) << option.field.name << ' ' << number;
            EXPECT_TRUE(problem->message.starts_with(option.field.name)) << problem->message;
        }
    }
}

TEST_F(OptionTable, TheCommandLineAndAFileStoreEveryOptionInItsField) {
    for (const Option& option : option_table) {
        if (option.section.empty()) continue;
        for (const samples::Sample& sample : samples::valid_samples(option)) {
            for (const bool in_file : {false, true})
                EXPECT_EQ(set(option, sample.text, in_file), sample.stored) << option.name;
        }
    }
}

TEST_F(OptionTable, TheCommandLineAndAFileLoadTheSecrets) {
    const KeyPair keys = *generate_keys();
    ASSERT_TRUE(save_keys(keys, folder + "/key"));
    ASSERT_TRUE(save_token(folder + "/token"));
    for (const bool in_file : {false, true}) {
        EXPECT_EQ(set(*support::find_option("key"), folder + "/key", in_file), keys.secret_key);
        EXPECT_EQ(set(*support::find_option("token-file"), folder + "/token", in_file),
                  *load_token(folder + "/token"));
    }
}

TEST_F(OptionTable, AnInvalidNumberIsRejectedWithTheNameAndTheRange) {
    for (const Option& option : option_table) {
        if (option.section.empty() || !has_range(option)) continue;
        const std::string above = std::to_string(option.range.max / option.scale() + 1);
        const std::string below = std::to_string((option.range.min - 1) / option.scale());
        for (const std::string& text :
             std::vector<std::string>{above, option.range.min > 0 ? below : "-1", "1x", "1.5", "K",
                                      "17179869185G", "18446744073709551617"}) {
            const std::string message = set(option, text, false);
            EXPECT_TRUE(message.starts_with("--" + std::string(option.name) + " must be"))
                << option.name << ' ' << text << ": " << message;
            EXPECT_PRED_FORMAT2(testing::IsSubstring, support::range_text(option), message);
        }
    }
}

TEST_F(OptionTable, HelpShowsTheLibrarysDefaults) {
    for (const auto& [name, value] : read_command_line({}, described)) {
        const Option* option = support::find_option(name);
        if (option == nullptr || option->holds<bool>()) continue;
        EXPECT_EQ(set(*option, value.as<std::string>(), false), samples::value_of(*option, {}, {}))
            << name;
    }
}

TEST_F(OptionTable, MessagesNameTheOptionInPlaceOfTheField) {
    for (const Option& option : option_table) {
        if (option.section.empty()) continue;
        EXPECT_EQ(translate_option_names(std::string(option.field.name) + " (1)"),
                  "--" + std::string(option.name) + " (1)");
    }
    EXPECT_EQ(translate_option_names("Role::witness, InspectorOptions::seeds, Relay::seeds"),
              "--role witness, --seed, Relay::seeds");
}

/// The names are an interface, so these lines must stay valid.
constexpr const char* released_options = R"(
name = relay-7
json = true
hold = true
metrics = 10.0.0.7:9464
log = raft=debug,net=info
group = feeder.A
kind = coordinated
size = 5
pair = false
max-voters = 5
role = member
priority = 1
tie-breaker = true
application = grid
drop-stale-leader-messages = false
keep-state-on-reset = false
join-only = true
registry-needs-key = true
component-timeout = 500
vote = ask
listen = tcp://0.0.0.0:5600
advertise = tcp://relay-7.plant.example:5600
also-advertise = tcp://10.1.0.7:5600
dscp = 46
trust-refusals = false
seed = tcp://10.0.0.8:5600
beacon = 239.192.7.7:17670
beacon-interface = eth1
beacon-hops = 2
trust-network = true
data-dir = /var/lib/quorate/relay-7
auto-repair = true
replay-from = 4711
profile = wan
heartbeat-ms = 300
election-min-ms = 1200
election-max-ms = 2400
peer-timeout-ms = 6000
clock-drift-ppm = 1000
refound-after-ms = never
clock = realtime
clock-error-us = 50
rt-policy = rr
rt-priority = 40
cpus = 2-3
lock-memory = true
mailbox-commands = 256
mailbox-events = 4096
mailbox-bytes = 4M
message-bytes = 256K
link-messages = 1024
link-bytes = 4M
uncommitted-bytes = 2M
kept-entries = 10000
kept-bytes = 4M
open-polls = 64
peers = 64
)";

TEST_F(OptionTable, ReleasedNamesKeepTheirUnits) {
    const auto parsed = parse_member_options({"--config", save(released_options)});
    const auto* bad = std::get_if<BadUsage>(&parsed);
    ASSERT_EQ(bad, nullptr) << bad->sentence;
    const GroupOptions& group = std::get<MemberCommandOptions>(parsed).groups.at(0);
    EXPECT_EQ(group.spec, (GroupSpec{.size = 5,
                                     .max_voters = 5,
                                     .timing = {300ms, 1200ms, 2400ms, 6000ms},
                                     .refound_after = std::nullopt,
                                     .durable = true}));
    const MemberOptions& member = group.member;
    EXPECT_EQ(member.component_timeout, 500ms);
    EXPECT_EQ(member.clock_error, 50us);
    EXPECT_EQ(member.clock_drift, 0.001);
    EXPECT_EQ(member.message_bytes, 256U << 10);
    EXPECT_EQ(member.kept_bytes, 4U << 20);
    const ThreadOptions threads{.policy = Scheduling::rr, .priority = 40, .cpus = {2, 3}};
    EXPECT_EQ(member.real_time, (RealTime{threads, threads, true}));
}

}  // namespace
}  // namespace quorate::apps
