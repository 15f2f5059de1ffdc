// A loopback TCP proxy between a component and a server, with fault injection.
#pragma once

#include <arpa/inet.h>
#include <gtest/gtest.h>
#include <netinet/in.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <atomic>
#include <cstdint>
#include <string>
#include <thread>
#include <vector>

#include "../../blackbox/loopback.h"

namespace quorate::testing {

class Relay {
public:
    /// `server` is a comma-separated list of "127.0.0.1:PORT". Only the first entry is used.
    explicit Relay(const std::string& server)
        : server_port_(static_cast<std::uint16_t>(std::stoi(server.substr(server.find(':') + 1)))),
          listener_(socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)) {
        sockaddr_in own = blackbox::loopback_address(0);
        socklen_t size = sizeof own;
        EXPECT_EQ(bind(listener_, reinterpret_cast<sockaddr*>(&own), size), 0);
        EXPECT_EQ(listen(listener_, 16), 0);
        getsockname(listener_, reinterpret_cast<sockaddr*>(&own), &size);
        address_ = "127.0.0.1:" + std::to_string(ntohs(own.sin_port));
        thread_ = std::thread([this] { run(); });
    }
    ~Relay() {
        ends_ = true;
        thread_.join();
        close_all();
        close(listener_);
    }
    Relay(const Relay&) = delete;
    Relay& operator=(const Relay&) = delete;

    const std::string& address() const { return address_; }
    /// Closes all connections, including new ones, while `broken` is true.
    void breaks(bool broken) { broken_ = broken; }
    /// Holds back the server's responses. They are lost if the connection then closes.
    void loses_answers(bool loses) { loses_answers_ = loses; }

private:
    struct Pair {
        int client = -1;
        int server = -1;
    };
    void run() {
        while (!ends_) {
            std::vector<pollfd> all{{listener_, POLLIN, 0}};
            for (const Pair& pair : pairs_) {
                all.push_back({pair.client, POLLIN, 0});
                all.push_back({pair.server, static_cast<short>(loses_answers_ ? 0 : POLLIN), 0});
            }
            constexpr int until_a_flag_is_looked_at_ms = 5;
            poll(all.data(), all.size(), until_a_flag_is_looked_at_ms);
            const bool broken = broken_;  // read once: close_all() invalidates the indexes in `all`
            if (broken) close_all();
            if ((all[0].revents & POLLIN) != 0) take();
            if (broken) continue;
            for (std::size_t i = (all.size() - 1) / 2; i > 0; --i) {
                const Pair pair = pairs_[i - 1];
                const bool lives =
                    pass(all[2 * i - 1], pair.server) && pass(all[2 * i], pair.client);
                if (lives) continue;
                close(pair.client);
                close(pair.server);
                pairs_.erase(pairs_.begin() + static_cast<std::ptrdiff_t>(i) - 1);
            }
        }
    }
    void take() {
        const int client = accept4(listener_, nullptr, nullptr, SOCK_CLOEXEC);
        const int server = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
        const sockaddr_in address = blackbox::loopback_address(server_port_);
        const bool connected =
            !broken_ &&
            connect(server, reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0;
        if (connected) {
            pairs_.push_back({client, server});
        } else {
            close(client);
            close(server);
        }
    }
    static bool pass(const pollfd& from, int to) {
        if (from.revents == 0) return true;
        std::array<char, 1 << 16> bytes;
        const ssize_t count = recv(from.fd, bytes.data(), bytes.size(), 0);
        return count > 0 && send(to, bytes.data(), count, MSG_NOSIGNAL) == count;
    }
    void close_all() {
        for (const Pair& pair : pairs_) {
            close(pair.client);
            close(pair.server);
        }
        pairs_.clear();
    }

    const std::uint16_t server_port_;
    const int listener_;
    std::string address_;
    std::atomic<bool> ends_{false};
    std::atomic<bool> broken_{false};
    std::atomic<bool> loses_answers_{false};
    std::vector<Pair> pairs_;  ///< used only by thread_ while it runs
    std::thread thread_;
};

}  // namespace quorate::testing
