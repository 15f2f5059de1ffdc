// A member's standard streams: terminals, job control, and output that cannot be written.
#include <gtest/gtest.h>
#include <signal.h>

#include <filesystem>
#include <fstream>
#include <sstream>
#include <thread>

#include "group_of_members.h"
#include "loopback.h"
#include "terminal.h"

namespace quorate::blackbox {
namespace {

using std::chrono::milliseconds;

/// Returns the shell command for a member of a group of two that listens on `port`.
std::string first_of_two(std::uint16_t port, const std::string& more = "") {
    return std::string(QUORATE_EXECUTABLE) +
           " member --group test.A --name first --size 2 --beacon off --json --listen " +
           endpoint_at(port) + " " + more;
}

Arguments second_of_two(std::uint16_t port) {
    return {"--size", "2", "--seed", endpoint_at(port)};
}

Process::Program shell(const std::string& script) {
    return {.path = "/bin/sh", .arguments = {"-c", script}};
}

TEST(Terminal, member_prints_startup_hints) {
    Terminal terminal(QUORATE_EXECUTABLE " member --group test.A --size 5 --beacon off");
    ASSERT_TRUE(terminal.shows("started"));
    ASSERT_TRUE(terminal.shows("Waiting for other members: test.A needs 3 of its 5 members"));
    ASSERT_TRUE(terminal.shows("Type help"));
    terminal.type("help\n");
    EXPECT_TRUE(terminal.shows("request-vote"));
}

TEST(Terminal, background_member_is_not_stopped_by_typed_input) {
    const std::uint16_t port = free_port(SOCK_STREAM);
    Terminal terminal(first_of_two(port) + " & sleep 60");
    ASSERT_TRUE(terminal.shows("\"started\""));
    terminal.type("what is typed is not for it\n");
    Member second("second", second_of_two(port));
    EXPECT_FALSE(second.process.await_event("joined").is_null());
    EXPECT_TRUE(terminal.shows("\"leader_elected\""));
}

TEST(Terminal, member_reads_commands_after_moving_to_the_foreground) {
    Terminal terminal(first_of_two(free_port(SOCK_STREAM)) + " & read line; fg");
    ASSERT_TRUE(terminal.shows("\"started\""));
    terminal.type("for the shell\n");
    ASSERT_TRUE(terminal.shows("quorate member")) << "as the shell says what it brings up";
    terminal.type("status\n");
    EXPECT_TRUE(terminal.shows("\"command\":\"status\""));
    terminal.type("\x04");  // Ctrl-D: end of input
    EXPECT_TRUE(terminal.shows("\"left\""));
}

TEST(Terminal, hangup_makes_the_member_leave) {
    const std::uint16_t port = free_port(SOCK_STREAM);
    Terminal terminal("exec " + first_of_two(port, "--hold"));
    Member second("second", second_of_two(port));
    // An election needs both votes, so both members have joined.
    EXPECT_FALSE(second.process.await_event("leader_elected").is_null());
    terminal.hang_up();
    EXPECT_EQ(second.process.await_event("member_left").value("reason", ""), "left");
}

TEST(Terminal, unread_output_does_not_block_leaving) {
    const std::uint16_t port = free_port(SOCK_STREAM);
    const std::string flood = "yes status | head -n 100000 | ";
    Terminal terminal(flood + first_of_two(port) + " & read line; kill %1; wait");
    Member second("second", second_of_two(port));
    EXPECT_FALSE(second.process.await_event("joined").is_null());
    // Let the unread output fill the terminal's buffer.
    EXPECT_EQ(second.process.await_exit(milliseconds(1000)), std::nullopt);
    terminal.type("\n");
    EXPECT_EQ(second.process.await_event("member_left").value("reason", ""), "left");
}

TEST(Input, of_more_commands_than_the_pending_request_limit_is_fully_executed) {
    constexpr int lines = 10'000;  // written without waiting for replies, as from a file
    GroupOfMembers group(1);
    Member& member = group.leader();
    std::string commands;
    for (int i = 0; i < lines; ++i) commands += "send " + std::to_string(i) + "\n";
    std::thread file([&] { member.process.write(commands); });
    for (int replies = 0; replies < lines; ++replies) {
        const Json reply = member.process.await_event("reply");
        EXPECT_EQ(reply["ok"], true) << reply;
        if (reply.is_null()) break;
    }
    file.join();
}

TEST(Output, full_disk_is_reported_and_the_member_stays_in_the_group) {
    const std::uint16_t port = free_port(SOCK_STREAM);
    Process first(shell("exec " + first_of_two(port) + " > /dev/full"));
    Member second("second", second_of_two(port));
    EXPECT_FALSE(second.process.await_event("leader_elected").is_null());
    EXPECT_TRUE(first.await_error("cannot write to standard output (No space left on device)"))
        << first.errors();
    const Json sent = second.ask("send-ordered still two");
    EXPECT_EQ(sent["ok"], true) << sent;
    first.close_input();
    EXPECT_EQ(first.await_exit(), 0);
    EXPECT_EQ(second.process.await_event("member_left").value("reason", ""), "left");
}

TEST(Output, broken_pipe_is_reported_and_the_member_stays_in_the_group) {
    const std::uint16_t port = free_port(SOCK_STREAM);
    Process first(shell("exec " + first_of_two(port)));
    EXPECT_FALSE(first.await_event("started").is_null());
    first.close_output();
    Member second("second", second_of_two(port));
    EXPECT_FALSE(second.process.await_event("leader_elected").is_null());
    EXPECT_TRUE(first.await_error("cannot write to standard output (Broken pipe)"));
    const Json sent = second.ask("send-ordered still two");
    EXPECT_EQ(sent["ok"], true) << sent;
    first.close_input();
    EXPECT_EQ(first.await_exit(), 0);
}

std::string content_of(const std::string& file) {
    std::ostringstream content;
    content << std::ifstream(file).rdbuf();
    return content.str();
}

TEST(Output, keeps_lines_complete_and_counts_events_lost_to_a_full_disk) {
    const std::string file = testing::TempDir() + "quorate-full-" + std::to_string(getpid());
    // Limit the file to 50 KiB, about a hundred replies. Truncating it makes it writable again.
    Process member(
        shell("ulimit -f 100; exec " + first_of_two(free_port(SOCK_STREAM)) + " >> " + file));
    std::uint64_t commands = 200;
    for (std::uint64_t i = 0; i < commands; ++i) member.write_line("status");
    ASSERT_TRUE(member.await_error("cannot write to standard output (File too large)"))
        << member.errors();
    const std::string before = content_of(file);
    std::filesystem::resize_file(file, 0);
    for (bool again = false; !again && commands < 1000; ++commands) {
        member.write_line("status");
        again = member.await_error("is writable again", milliseconds(50));
    }
    member.close_input();
    EXPECT_EQ(member.await_exit(), 0);

    std::istringstream lines(before + content_of(file));
    std::uint64_t replies = 0;
    std::uint64_t lost = 0;
    for (std::string line; std::getline(lines, line);) {
        const Json json = Json::parse(line, nullptr, false);
        ASSERT_TRUE(json.is_object()) << line;
        if (json["event"] == "reply") ++replies;
        if (json["event"] == "events_lost") lost += json["count"].get<std::uint64_t>();
    }
    EXPECT_GT(lost, 0u);
    EXPECT_EQ(replies + lost, commands);
    std::filesystem::remove(file);
}

TEST(Member, ignores_sighup_under_nohup) {
    Process member(shell("trap '' HUP; exec " + first_of_two(free_port(SOCK_STREAM))));
    EXPECT_FALSE(member.await_event("started").is_null());
    member.send_signal(SIGHUP);
    member.write_line("status");
    EXPECT_FALSE(member.await_event("reply").is_null());
    EXPECT_EQ(member.await_exit(milliseconds(100)), std::nullopt);
}

}  // namespace
}  // namespace quorate::blackbox
