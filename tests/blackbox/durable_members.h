// Three members with a data directory each, for tests that stop, kill and restart them.
#pragma once

#include <filesystem>
#include <fstream>
#include <random>
#include <thread>

#include "group_of_members.h"

namespace quorate::blackbox {

/// A group of three durable members. A member listens on a new port after each restart.
class Durable : public testing::Test {
protected:
    ~Durable() override {
        members_.clear();
        std::filesystem::remove_all(folder_);
    }
    Arguments options(std::size_t i, const Arguments& more = {}) const {
        Arguments all{"--size", std::to_string(members_.size()), "--data-dir", directory(i)};
        for (const auto& other : members_) {
            if (other) all.insert(all.end(), {"--seed", other->endpoint});
        }
        all.insert(all.end(), more.begin(), more.end());
        return all;
    }
    std::string directory(std::size_t i) const { return folder_ / ("m" + std::to_string(i)); }
    Member& start(std::size_t i, const Arguments& more = {}) {
        members_[i].reset();
        members_[i] = std::make_unique<Member>("m" + std::to_string(i), options(i, more));
        return *members_[i];
    }
    void start_all(const Arguments& more = {}) {
        for (auto& member : members_) member.reset();
        for (std::size_t i = 0; i < members_.size(); ++i) start(i, more);
    }
    /// Waits until `member` reports may_fail = `spare`. In a group of three, 1 implies that all
    /// members have stored the membership.
    static void await_one_to_spare(Member& member, int spare = 1) {
        const auto until = std::chrono::steady_clock::now() + patience;
        for (Json status = member.status(); status["may_fail"] != spare; status = member.status()) {
            ASSERT_TRUE(status.is_object()) << "it has ended";
            ASSERT_LT(std::chrono::steady_clock::now(), until);
            member.process.await_event("seats", Duration(100));
        }
    }
    void start_whole_group(const Arguments& more = {}) {
        start_all(more);
        await_one_to_spare(*members_[0]);
    }
    /// Waits until member `i` has written the entry at `index`, though perhaps not synced it. A
    /// commit needs only a majority, which may not include the member that reported the commit.
    void await_stored(std::size_t i, std::uint64_t index) const {
        const auto until = std::chrono::steady_clock::now() + patience;
        while (true) {
            const Ended found = run({"inspect", "--data-dir", directory(i), "--json"});
            if (found.status == 0 && Json::parse(found.output)["last_index"] >= index) return;
            ASSERT_LT(std::chrono::steady_clock::now(), until)
                << "member " << i << " has not stored entry " << index << ": " << found.output
                << found.errors;
            std::this_thread::sleep_for(Duration(10));
        }
    }
    /// Corrupts each log segment of member `i` at offset `byte`.
    void damage_log(std::size_t i, std::streamoff byte) const {
        for (const auto& file : std::filesystem::directory_iterator(directory(i))) {
            if (!file.path().filename().string().starts_with("log-")) continue;
            std::fstream log(file.path(), std::ios::in | std::ios::out | std::ios::binary);
            log.seekp(byte);
            log.write("damage", 6);
        }
    }
    /// Pauses all members before killing them, so that none can record another's failure.
    void kill_all() {
        for (auto& member : members_) member->process.send_signal(SIGSTOP);
        for (auto& member : members_) member->process.kill();
    }
    /// Sends an ordered message until one is committed, and returns its index.
    std::uint64_t say(Member& member, const std::string& text) {
        for (const auto until = std::chrono::steady_clock::now() + patience;
             std::chrono::steady_clock::now() < until;) {
            const Json reply = member.ask("send-ordered " + text);
            if (reply.is_null()) break;
            if (reply["ok"] == true) return reply["index"];
            // The failed message may still be delivered, so retry with a different text.
            member.process.await_event("leader_elected", Duration(300));
            return say(member, text + "'");
        }
        ADD_FAILURE() << "nothing is decided";
        return 0;
    }
    Json inspected(std::size_t i, int status = 0) const {
        const Ended ended = run({"inspect", "--data-dir", directory(i), "--json"});
        EXPECT_EQ(ended.status, status) << ended.errors;
        return Json::parse(ended.output, nullptr, false);
    }
    std::string mend(const std::string& how, std::size_t i, const Arguments& more = {}) const {
        Arguments arguments{how, "--data-dir", directory(i)};
        arguments.insert(arguments.end(), more.begin(), more.end());
        const Ended ended = run(arguments);
        EXPECT_EQ(ended.status, 0) << ended.errors;
        return ended.output;
    }
    void stop(std::size_t i) {
        members_[i]->process.send_signal(SIGTERM);
        EXPECT_EQ(members_[i]->process.await_exit(), 0);
    }
    /// Polls until the node at `path` holds `data`, because the member may lag. Returns the last
    /// value read.
    static Json await_data(Member& member, const std::string& path, const std::string& data) {
        Json reply;
        for (const auto until = std::chrono::steady_clock::now() + patience;
             std::chrono::steady_clock::now() < until && reply["data"] != data;) {
            if (member.ask("sync").is_null()) break;
            reply = member.ask("get " + path);
        }
        return reply["data"];
    }
    /// Creates the node `path`, retrying until the group has acknowledged it.
    static void put(Member& member, const std::string& path) {
        for (const auto until = std::chrono::steady_clock::now() + patience;;) {
            const Json reply = member.ask("create " + path + " kept");
            ASSERT_TRUE(reply.is_object()) << member.name << " has ended";
            if (reply["ok"] == true || reply["error"] == "node_exists") return;
            ASSERT_LT(std::chrono::steady_clock::now(), until) << reply;
            member.process.await_event("leader_elected", Duration(100));
        }
    }
    /// Starts the group, and waits until every member has stored the node /before.
    void start_with_data() {
        start_all();
        await_one_to_spare(*members_[0], static_cast<int>(members_.size() - 1) / 2);
        put(*members_[0], "/before");
        const std::uint64_t index = say(*members_[0], "stored");
        for (std::size_t i = 0; i < members_.size(); ++i) await_stored(i, index);
    }
    /// Expects that every member can write, has the nodes `kept` of put(), and lacks `discarded`.
    void expect_history(const Arguments& kept, const Arguments& discarded = {}) {
        for (const auto& member : members_) {
            if (!member) continue;
            SCOPED_TRACE(member->name);
            say(*member, "checking");
            for (const std::string& path : kept)
                EXPECT_EQ(await_data(*member, path, "kept"), "kept") << path;
            for (const std::string& path : discarded)
                EXPECT_EQ(member->ask("get " + path)["error"], "no_node") << path;
        }
    }
    static void expect_text(const std::string& text, const Arguments& parts) {
        for (const std::string& part : parts) EXPECT_NE(text.find(part), text.npos) << text;
    }
    /// Expects that member `i` exits with `status`, and that its message has all of `parts`.
    void expect_exit(std::size_t i, int status, const Arguments& parts) {
        ASSERT_EQ(members_[i]->process.await_exit(), status) << "member " << i;
        expect_text(members_[i]->process.errors(), parts);
        members_[i].reset();
    }
    /// Waits until `quorate status` prints `part` for `member`, and returns the whole output.
    static std::string await_advice(Member& member, const std::string& part) {
        std::string output;
        for (const auto until = std::chrono::steady_clock::now() + patience;
             output.find(part) == output.npos && std::chrono::steady_clock::now() < until;) {
            member.process.await_event("joined", Duration(50));
            output = run({"status", "--connect", member.endpoint}).output;
        }
        expect_text(output, {part});
        return output;
    }
    /// Follows the guide's recovery: stops all members, recovers member `kept`, and repairs the
    /// rest.
    void recover_from(std::size_t kept) {
        for (auto& member : members_) member.reset();
        mend("recover", kept, {"--yes"});
        start(kept);
        for (std::size_t i = 0; i < members_.size(); ++i) {
            if (i == kept) continue;
            if (std::filesystem::exists(directory(i))) mend("repair", i);
            start(i);
        }
    }

    const std::filesystem::path folder_ =
        std::filesystem::temp_directory_path() / ("quorate-durable-" + std::to_string(getpid()) +
                                                  "-" + std::to_string(std::random_device()()));
    std::vector<std::unique_ptr<Member>> members_{3};
};

}  // namespace quorate::blackbox
