// An AsyncFile that uses a short-lived thread for each write, which suits rare writes.
#pragma once

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <atomic>
#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <system_error>
#include <utility>

#include "support/async_file.h"

namespace quorate::support {

/// Returns `data_dir` unless it is empty, and otherwise the first directory of systemd's variable
/// STATE_DIRECTORY, or an empty string.
inline std::string state_directory(const std::string& data_dir) {
    if (!data_dir.empty()) return data_dir;
    const char* const value = std::getenv("STATE_DIRECTORY");  // NOLINT(concurrency-mt-unsafe)
    const std::string_view all = value == nullptr ? "" : value;
    return std::string(all.substr(0, all.find(':')));
}

/// `Thread` is like std::thread, and `Descriptor` is a BasicDescriptor.
template <class Thread, class Descriptor>
class ThreadedFile final : public AsyncFile {
public:
    /// Starts a thread, or throws std::system_error.
    using Start = Thread (*)(std::function<void()>);

    /// Blocks while it reads the file.
    ThreadedFile(const std::string& directory, const std::string& name, Start start)
        : directory_(absolute(directory)), path_(directory_ + '/' + name), start_(start) {
        struct stat found {};
        if (stat(path_.c_str(), &found) != 0 && errno != EIO) return;
        std::string& content = initial_content_.emplace();
        constexpr off_t max_bytes = 1 << 20;
        if (!S_ISREG(found.st_mode) || found.st_size > max_bytes) return;
        const Descriptor file([this] { return open(path_.c_str(), O_RDONLY | O_CLOEXEC); });
        content.resize(static_cast<std::size_t>(found.st_size));
        if (read(file.get(), content.data(), content.size()) != found.st_size) content.clear();
    }
    /// Waits for a write in progress.
    ~ThreadedFile() override { join(); }

    const std::string& path() const override { return path_; }
    const std::optional<std::string>& initial_content() const override { return initial_content_; }

    void write(std::string content) override {
        outcome_ = in_progress;
        try {
            thread_ = start_([this, bytes = std::move(content)] { outcome_ = replace(bytes); });
        } catch (const std::system_error& error) {
            outcome_ = error.code().value();
        }
    }
    std::optional<int> outcome() override {
        if (outcome_ == in_progress) return std::nullopt;
        join();
        return outcome_.load();
    }

private:
    static constexpr int in_progress = -1;

    /// The working directory may change before a write.
    static std::string absolute(const std::string& path) {
        std::error_code failed;
        const std::filesystem::path result = std::filesystem::absolute(path, failed);
        return failed ? path : result.string();
    }

    void join() {
        if (thread_.joinable()) thread_.join();
    }

    /// Returns 0 or an errno value.
    int replace(std::string_view bytes) const {
        // The name is unique, because several processes may share the directory.
        std::string temporary = path_ + ".XXXXXX";
        const Descriptor file([&] { return mkostemp(temporary.data(), O_CLOEXEC); });
        if (!file) return errno;
        while (!bytes.empty()) {
            const ssize_t count = ::write(file.get(), bytes.data(), bytes.size());
            if (count <= 0) break;
            bytes.remove_prefix(static_cast<std::size_t>(count));
        }
        if (!bytes.empty() || fsync(file.get()) != 0 ||
            std::rename(temporary.c_str(), path_.c_str()) != 0) {
            const int error = errno != 0 ? errno : EIO;
            unlink(temporary.c_str());
            return error;
        }
        const Descriptor directory(
            [this] { return open(directory_.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC); });
        // Some file systems cannot sync a directory.
        return directory && (fsync(directory.get()) == 0 || errno == EINVAL) ? 0 : errno;
    }

    const std::string directory_;
    const std::string path_;
    const Start start_;
    std::optional<std::string> initial_content_;
    std::atomic<int> outcome_{0};
    Thread thread_;
};

}  // namespace quorate::support
