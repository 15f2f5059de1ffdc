// Reads this process's threads and open descriptors from /proc.
#pragma once

#include <fcntl.h>

#include <chrono>
#include <filesystem>
#include <fstream>
#include <functional>
#include <set>
#include <string>
#include <thread>
#include <vector>

namespace quorate::testing {

/// Returns the ids of all current threads.
inline std::set<int> threads_of_this_process() {
    std::set<int> all;
    for (const auto& task : std::filesystem::directory_iterator("/proc/self/task")) {
        all.insert(std::stoi(task.path().filename()));
    }
    return all;
}

/// Returns the value of `field` in /proc/self/task/THREAD/status, or "" if the thread has ended.
inline std::string field_of_thread(int thread, const std::string& field) {
    std::ifstream status("/proc/self/task/" + std::to_string(thread) + "/status");
    for (std::string line; std::getline(status, line);) {
        if (!line.starts_with(field + ":")) continue;
        return line.substr(line.find_first_not_of(" \t", field.size() + 1));
    }
    return {};
}

inline std::size_t threads_named(const std::string& name) {
    std::size_t count = 0;
    for (const int thread : threads_of_this_process()) {
        count += field_of_thread(thread, "Name") == name ? 1 : 0;
    }
    return count;
}

/// Polls `condition` until it is true. Returns false after 30 s.
inline bool eventually(const std::function<bool()>& condition) {
    const auto end = std::chrono::steady_clock::now() + std::chrono::seconds(30);
    while (!condition()) {
        if (std::chrono::steady_clock::now() > end) return false;
        std::this_thread::yield();
    }
    return true;
}

inline std::set<int> descriptors_of_this_process() {
    std::vector<int> listed;
    for (const auto& fd : std::filesystem::directory_iterator("/proc/self/fd")) {
        listed.push_back(std::stoi(fd.path().filename()));
    }
    std::set<int> open;  // excludes the directory iterator's own descriptor
    for (const int fd : listed) {
        if (fcntl(fd, F_GETFD) != -1) open.insert(fd);
    }
    return open;
}

}  // namespace quorate::testing
