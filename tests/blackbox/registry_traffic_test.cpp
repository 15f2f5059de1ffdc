// The bytes that `quorate registry` moves follow its output, whatever else the registry stores.
#include <gtest/gtest.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>

#include "group_of_members.h"

namespace quorate::blackbox {
namespace {

/// Stores /big and its three children, each with `node_bytes` of data.
class RegistryTraffic : public testing::Test {
protected:
    static constexpr std::size_t node_bytes = 500'000;

    void SetUp() override {
        std::error_code error;
        const std::string outer = "/proc/" + std::to_string(getppid()) + "/ns/net";
        if (std::filesystem::equivalent("/proc/self/ns/net", outer, error) || error) {
            GTEST_SKIP() << "counting bytes needs a network namespace, and therefore root";
        }
        for (const std::string path : {"/big", "/big/a", "/big/b", "/big/c"}) {
            ASSERT_EQ(group_[0].ask("create " + path + ' ' + data_)["ok"], true);
        }
    }

    static std::uint64_t loopback_bytes() {
        std::ifstream devices("/proc/self/net/dev");
        std::uint64_t bytes = 0;
        for (std::string word; devices >> word && word != "lo:";) continue;
        EXPECT_TRUE(devices >> bytes);
        return bytes;
    }

    /// Returns the command's output, and expects that it has not moved the data of any big node.
    std::string run_cheaply(Arguments words, const std::string& input = "") {
        words.insert(words.begin(), {"registry", "--connect", group_[0].endpoint});
        const std::uint64_t before = loopback_bytes();
        const Ended ended = run(words, input);
        EXPECT_EQ(ended.status, 0) << ended.errors;
        EXPECT_LT(loopback_bytes() - before, node_bytes) << words[3];
        return ended.output;
    }

    const std::string data_ = std::string(node_bytes, 'x');
    GroupOfMembers group_{1};
};

TEST_F(RegistryTraffic, LsStatTreeAndRmFetchOnlyTheDataThatTheyPrint) {
    EXPECT_EQ(run_cheaply({"ls", "/big"}), "a\nb\nc\n");
    EXPECT_NE(run_cheaply({"stat", "/big"}).find("bytes       500000\n"), std::string::npos);
    EXPECT_EQ(run_cheaply({"tree", "/big/a"}), "/big/a  " + data_.substr(0, 60) + '\n');
    EXPECT_EQ(run_cheaply({"rm", "--recursive", "/big"}), "");
    EXPECT_EQ(run_cheaply({"tree"}), "/\n");
}

TEST_F(RegistryTraffic, TreeShowsTheFullSizeOfBinaryDataAndNoSplitCharacter) {
    const std::string binary = R"({"base64": ")" + std::string(400, '/') + "\"}";
    const std::string start(59, 'a');
    run_cheaply({"create", "--parents", "/small/binary", binary});
    run_cheaply({"create", "/small/text", start + "\xC3\xA9"});
    EXPECT_EQ(run_cheaply({"tree", "/small"}),
              "/small\n/small/binary  300 bytes\n/small/text  " + start + '\n');
}

TEST_F(RegistryTraffic, ImportFetchesOnlyTheDataThatItCompares) {
    std::string scattered;
    for (int i = 0; i < 200; ++i) {
        scattered += R"({"path": "/)" + std::to_string(i % 2) + '/' + std::to_string(i) + "\"}\n";
    }
    EXPECT_EQ(run_cheaply({"import"}, scattered), "200 nodes created or changed\n");
    EXPECT_EQ(run_cheaply({"import"}, scattered), "0 nodes created or changed\n");
    // The new data of /big/a is a prefix of its old data.
    const std::string listed = R"({"path": "/big"}
{"path": "/big/a", "data": "xx"}
{"path": "/big/b", "data": ""})";
    EXPECT_EQ(run_cheaply({"import", "--trim"}, listed), "2 nodes created or changed, 1 removed\n");
    EXPECT_EQ(run_cheaply({"get", "/big/a"}), "xx\n");
}

TEST_F(RegistryTraffic, WatchFetchesTheNodesDataOnceAndNoneOfItsChildrens) {
    const std::uint64_t before = loopback_bytes();
    Process watcher({"registry", "watch", "/big", "-o", "json", "--connect", group_[0].endpoint});
    const Json first = watcher.await_event("node");
    EXPECT_EQ(first["data"], data_);
    EXPECT_EQ(first["children"], Json::array({"a", "b", "c"}));
    EXPECT_EQ(group_[0].ask("set /big small")["ok"], true);
    EXPECT_EQ(watcher.await_event("node")["data"], "small");
    EXPECT_LT(loopback_bytes() - before, 2 * node_bytes);
}

TEST_F(RegistryTraffic, QuorateWatchFetchesOnlyTheDataOfModifiedNodes) {
    const std::uint64_t before = loopback_bytes();
    Process watcher({"watch", "--json", "--connect", group_[0].endpoint});
    EXPECT_FALSE(watcher.await_event("watching").is_null());
    // Repeat the write, because changes before the watcher's first poll are not reported.
    Json changed;
    for (int i = 0; changed.is_null() && i < 20; ++i) {
        EXPECT_EQ(group_[0].ask("set /big/a small")["ok"], true);
        changed = watcher.await_event("node", Duration(1000));
    }
    EXPECT_EQ(changed["data"], "small");
    EXPECT_LT(loopback_bytes() - before, node_bytes);
}

}  // namespace
}  // namespace quorate::blackbox
