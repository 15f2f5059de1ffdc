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
        Arguments all{"--size", "3", "--data-dir", directory(i)};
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
    /// Waits until `member` reports may_fail = 1, which implies that all members have stored the
    /// membership.
    static void await_one_to_spare(Member& member) {
        const auto until = std::chrono::steady_clock::now() + patience;
        for (Json status = member.status(); status["may_fail"] != 1; status = member.status()) {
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

    const std::filesystem::path folder_ =
        std::filesystem::temp_directory_path() / ("quorate-durable-" + std::to_string(getpid()) +
                                                  "-" + std::to_string(std::random_device()()));
    std::vector<std::unique_ptr<Member>> members_{3};
};

}  // namespace quorate::blackbox
