// A fixture with a real data directory, copied from the sample of the current format.
#pragma once

#include <gtest/gtest.h>
#include <unistd.h>

#include <filesystem>
#include <map>

#include "storage/open_directory.h"
#include "storage/real_folder.h"
#include "storage/recovery.h"

namespace quorate::storage {

class SampleDirectory : public testing::Test {
protected:
    SampleDirectory() { copy_sample(); }
    ~SampleDirectory() override { std::filesystem::remove_all(root_); }

    /// Recreates the directory, and adds a manifest. The segments stay small, and quick to read.
    void copy_sample() const {
        std::filesystem::remove_all(root_);
        std::filesystem::create_directory(root_);
        std::filesystem::copy(std::filesystem::path(QUORATE_FORMATS) / "1", path_);
        const auto folder = RealFolder::lock(path_);
        const MemberId id = *owner_of(**folder);
        LogWriter writer(**folder, id, 1, recover(**folder, id, nullptr)->log_state,
                         {.file_bytes = 4096});
        ASSERT_TRUE(writer.begin());
    }
    Result<DataDirectory> open(bool auto_repair = false) const {
        base::Random random(++starts_);
        MemberOptions options;
        options.data_dir = path_;
        options.auto_repair = auto_repair;
        return open_data_directory("plant.A", options, random, [] {});
    }
    /// Returns the size of each file below the directory.
    std::map<std::string, std::uintmax_t> sizes() const {
        std::map<std::string, std::uintmax_t> all;
        for (const auto& file : std::filesystem::recursive_directory_iterator(path_))
            all[file.path().lexically_relative(path_)] = file.is_directory() ? 0 : file.file_size();
        return all;
    }
    /// Returns the path of the last file whose name starts with `prefix`.
    std::filesystem::path newest(const std::string& prefix) const {
        std::string last;
        for (const auto& [name, size] : sizes()) {
            if (name.starts_with(prefix)) last = name;
        }
        return path_ / last;
    }

    const std::filesystem::path root_ =
        std::filesystem::temp_directory_path() / ("quorate-sample-" + std::to_string(getpid()));
    const std::filesystem::path path_ = root_ / "data";
    mutable std::uint64_t starts_ = 0;
};

}  // namespace quorate::storage
