// The sd_notify messages of a member that runs as a service. The test receives them in place of
// systemd.
#include <gtest/gtest.h>
#include <poll.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <cstddef>
#include <cstring>
#include <fstream>
#include <sstream>

#include "group_of_members.h"
#include "keys.h"

namespace quorate::blackbox {
namespace {

class ManagerOfTheTest {
public:
    /// Binds to `address`, in the format of NOTIFY_SOCKET: a path, or @ and an abstract name.
    explicit ManagerOfTheTest(std::string address) : address_(std::move(address)) {
        socket_ = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
        sockaddr_un at{};
        at.sun_family = AF_UNIX;
        std::memcpy(at.sun_path, address_.data(), address_.size());
        if (address_.front() == '@') at.sun_path[0] = '\0';
        const auto size = static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + address_.size());
        EXPECT_EQ(bind(socket_, reinterpret_cast<sockaddr*>(&at), size), 0) << address_;
    }
    ~ManagerOfTheTest() { close(socket_); }
    ManagerOfTheTest(const ManagerOfTheTest&) = delete;
    ManagerOfTheTest& operator=(const ManagerOfTheTest&) = delete;

    /// Returns a command that runs quorate with NOTIFY_SOCKET set to this socket. `environment`
    /// holds additional variables, as NAME=VALUE.
    Process::Program start(const Arguments& arguments, Arguments environment = {}) const {
        environment.push_back("NOTIFY_SOCKET=" + address_);
        environment.emplace_back(QUORATE_EXECUTABLE);
        environment.insert(environment.end(), arguments.begin(), arguments.end());
        return {.path = "/usr/bin/env", .arguments = std::move(environment)};
    }

    /// Waits for a notification that contains `part`, and appends all notifications to told().
    /// Returns false on timeout.
    bool await(const std::string& part) {
        pollfd fd{socket_, POLLIN, 0};
        while (poll(&fd, 1, static_cast<int>(patience.count())) > 0) {
            char bytes[4096];
            const ssize_t size = recv(socket_, bytes, sizeof bytes, MSG_TRUNC);
            if (size < 0) return false;
            if (static_cast<std::size_t>(size) > sizeof bytes) continue;  // too long for systemd
            const std::string state(bytes, static_cast<std::size_t>(size));
            told_ += state;
            if (state.find(part) != std::string::npos) return true;
        }
        return false;
    }
    bool was_told(const std::string& part) const { return told_.find(part) != std::string::npos; }
    const std::string& told() const { return told_; }

private:
    const std::string address_;
    int socket_ = -1;
    std::string told_;
};

/// Returns an abstract socket address that is unique to this test process.
std::string own_address() {
    return "@quorate-test-" + std::to_string(getpid());
}

TEST(Service, is_ready_after_joining_and_reports_the_leader) {
    const Keys folder;
    ManagerOfTheTest manager(folder.file("notify"));
    Process service(manager.start(member_arguments("service", {"--size", "2"})));
    const std::string endpoint = service.await_event("started").value("endpoint", "");
    ASSERT_TRUE(manager.await("STATUS=searching for the other members of test.A\n"))
        << manager.told();
    const Member other("other", {"--size", "2", "--seed", endpoint});
    EXPECT_FALSE(manager.was_told("READY=1")) << "alone it is in no group";
    ASSERT_TRUE(manager.await("READY=1\n")) << manager.told();
    const Json leader = service.await_event("leader_elected");
    const std::string name = leader.value("name", "");
    ASSERT_TRUE(manager.was_told("leader " + name + ", 2 members") ||
                manager.await("STATUS=test.A: leader " + name + ", 2 members\n"))
        << manager.told();
}

TEST(Service, is_ready_only_after_joining_all_its_groups) {
    const Keys folder;
    const std::string config = folder.file("relay-7.conf");
    std::ofstream(config) << "name = relay-7\nbeacon = off\njson = true\n[test.A]\nsize = 1\n"
                             "[test.B]\nsize = 2\n";
    ManagerOfTheTest manager(folder.file("notify"));
    Process service(manager.start({"member", "--config", config}, {"WATCHDOG_USEC=400000"}));
    const std::string endpoint =
        service
            .await([](const Json& json) {
                return json["event"] == "started" && json["group"] == "test.B";
            })
            .value("endpoint", "");
    ASSERT_TRUE(manager.await(
        "STATUS=test.A: leader relay-7, 1 member; searching for the other members of test.B\n"));
    EXPECT_TRUE(manager.await("WATCHDOG=1\n"));
    EXPECT_FALSE(manager.was_told("READY=1")) << manager.told();
    const Process other(
        {"member", "--group", "test.B", "--size", "2", "--beacon", "off", "--seed", endpoint});
    EXPECT_TRUE(manager.await("READY=1\n")) << manager.told();
}

TEST(Service, truncates_a_long_status_at_a_character_boundary) {
    const Keys folder;
    const std::string config = folder.file("relay-7.conf");
    std::string name;
    for (int i = 0; i < 60; ++i) name += "€";
    std::ofstream file(config);
    file << "name = " << name << "\nbeacon = off\nsize = 1\n";
    for (int i = 0; i < 24; ++i) file << "[test.G" << i << "]\n";
    file.close();
    ManagerOfTheTest manager(folder.file("notify"));
    Process service(manager.start({"member", "--config", config}));
    std::string status;
    while (status.size() < 4000 && manager.await("STATUS=")) {
        status = manager.told().substr(manager.told().rfind("STATUS="));
    }
    EXPECT_GE(status.size(), 4000u) << manager.told();
    EXPECT_NO_THROW((void)Json(status).dump()) << "it is UTF-8";
    EXPECT_TRUE(manager.was_told("READY=1\n") || manager.await("READY=1\n"));
}

TEST(Service, sends_stopping_on_leave_and_on_sigterm) {
    for (const bool told : {false, true}) {
        ManagerOfTheTest manager(own_address());
        Process service(manager.start(member_arguments("service", {"--size", "1"})));
        ASSERT_TRUE(manager.await("READY=1\n")) << manager.told();
        EXPECT_FALSE(manager.was_told("STOPPING=1"));
        told ? service.write_line("leave") : service.send_signal(SIGTERM);
        EXPECT_TRUE(manager.await("STOPPING=1\n")) << manager.told();
        EXPECT_EQ(service.await_exit(), 0);
    }
}

TEST(Service, sends_watchdog_keepalives_if_enabled) {
    ManagerOfTheTest manager(own_address());
    Process service(
        manager.start(member_arguments("service", {"--size", "1"}), {"WATCHDOG_USEC=400000"}));
    for (int i = 0; i < 3; ++i) EXPECT_TRUE(manager.await("WATCHDOG=1\n")) << manager.told();
}

TEST(Service, sends_no_keepalives_if_watchdog_pid_is_another_process) {
    ManagerOfTheTest manager(own_address());
    Process service(manager.start(member_arguments("service", {"--size", "1"}),
                                  {"WATCHDOG_USEC=1000", "WATCHDOG_PID=1"}));
    ASSERT_TRUE(manager.await("READY=1\n"));
    service.send_signal(SIGTERM);
    ASSERT_TRUE(manager.await("STOPPING=1\n"));
    EXPECT_FALSE(manager.was_told("WATCHDOG=1")) << manager.told();
}

TEST(Service, reports_a_missing_notify_socket_and_keeps_running) {
    Process service(Process::Program{
        .path = "/usr/bin/env",
        .arguments = {"NOTIFY_SOCKET=/nonexistent/notify", QUORATE_EXECUTABLE, "member", "--group",
                      "test.A", "--size", "1", "--beacon", "off", "--json"}});
    EXPECT_FALSE(service.await_event("leader_elected").is_null());
    EXPECT_TRUE(service.await_error("/nonexistent/notify"));
}

/// Returns the arguments of the unit file's ExecStart, with `config` as the configuration file.
Arguments command_of_the_unit(const std::string& config) {
    std::ifstream unit(QUORATE_UNIT);
    for (std::string line; std::getline(unit, line);) {
        if (!line.starts_with("ExecStart=quorate ")) continue;
        std::istringstream words(line.substr(line.find(' ')));
        Arguments arguments;
        for (std::string word; words >> word;) {
            arguments.push_back(word == "/etc/quorate/%i.conf" ? config : word);
        }
        return arguments;
    }
    return {};
}

TEST(Service, runs_the_unit_files_command_with_stdin_closed) {
    const Keys folder;
    const std::string config = folder.file("relay-7.conf");
    std::ofstream(config) << "group = test.A\nname = relay-7\nsize = 1\nbeacon = off\n";
    ManagerOfTheTest manager(own_address());
    Process service(manager.start(command_of_the_unit(config)));
    service.close_input();
    ASSERT_TRUE(manager.await("leader relay-7, 1 member\n")) << manager.told() << service.errors();
    service.send_signal(SIGTERM);
    EXPECT_EQ(service.await_exit(), 0);
}

}  // namespace
}  // namespace quorate::blackbox
