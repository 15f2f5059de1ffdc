// A fixture that runs a page's commands on three hosts, which are network namespaces.
#pragma once

#include <gtest/gtest.h>

#include <array>
#include <chrono>
#include <filesystem>
#include <functional>
#include <memory>
#include <regex>
#include <string>

#include "network.h"
#include "page.h"
#include "process.h"

namespace quorate::tutorial {

class ThreeHosts : public testing::Test {
protected:
    static constexpr std::size_t hosts = 3;

    void SetUp() override {
        if (const auto why = netns::Network::why_not()) GTEST_SKIP() << *why;
        network_ = std::make_unique<netns::Network>(hosts);
        std::string name = (std::filesystem::temp_directory_path() / "quorate-XXXXXX").string();
        ASSERT_NE(mkdtemp(name.data()), nullptr);
        home_ = name;
    }
    void TearDown() override {
        members_ = {};
        if (!home_.empty()) std::filesystem::remove_all(home_);
    }

    /// Runs `commands` on `host`, with the test's addresses in place of the page's.
    std::unique_ptr<blackbox::Process> type(std::size_t host, std::string commands) const {
        for (std::size_t other = 0; other < hosts; ++other) {
            commands = std::regex_replace(commands,
                                          std::regex("10\\.0\\.0\\." + std::to_string(other + 1)),
                                          network_->address(other));
        }
        const std::string set_up =
            "cd " + home_.string() +
            "; PATH=" + std::filesystem::path(QUORATE_EXECUTABLE).parent_path().string() +
            ":$PATH\n";
        return std::make_unique<blackbox::Process>(
            blackbox::Process::Program{.path = "/usr/bin/env",
                                       .arguments = {"ip", "netns", "exec", network_->space(host),
                                                     "sh", "-c", set_up + commands}});
    }

    /// Polls the running members in turn. Returns the host of the first one for which `condition`
    /// is true, or `hosts` after the deadline.
    std::size_t await_member(const std::function<bool(blackbox::Process&)>& condition) const {
        const auto deadline = std::chrono::steady_clock::now() + blackbox::patience;
        for (std::size_t host = 0; std::chrono::steady_clock::now() < deadline;
             host = (host + 1) % hosts) {
            const auto& member = members_.at(host);
            if (member && condition(*member)) return host;
        }
        return hosts;
    }

    std::unique_ptr<netns::Network> network_;
    std::filesystem::path home_;
    std::array<std::unique_ptr<blackbox::Process>, hosts> members_;
};

inline std::string commands_in(const Block& block) {
    std::string commands;
    for (const std::string& line : block.lines) commands += line + '\n';
    return commands;
}

}  // namespace quorate::tutorial
