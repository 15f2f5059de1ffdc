// Changes of a running member's registry that are too many for one transaction. They are collected
// first, then sent in as few as hold them, in their order. A dry run says what they would do
// instead.
#pragma once

#include <cstddef>
#include <string>
#include <utility>
#include <vector>

#include "apps/query/query_options.h"
#include "quorate/inspector.h"

namespace quorate::apps {

class ManyChanges {
public:
    ManyChanges(Inspector& inspector, const InspectCommandOptions& options)
        : inspector_(inspector), options_(options) {}

    /// With the parents that are missing.
    void create(const std::string& path, const std::string& data);
    void set(const std::string& path, const std::string& data);
    void remove(const std::string& path);
    /// Ends at the first that fails, and says how many were made before it.
    Result<> send();

private:
    struct Batch {
        Transaction parts;
        std::size_t count = 0;  ///< of them
        std::size_t bytes = 0;  ///< of their paths and data
    };
    /// Where one more goes.
    Transaction& next(const char* deed, const std::string& path, std::size_t data_bytes);
    void say_all() const;

    Inspector& inspector_;
    const InspectCommandOptions& options_;
    std::vector<Batch> batches_;
    std::size_t count_ = 0;                                   ///< in all of them
    std::vector<std::pair<const char*, std::string>> would_;  ///< dry run: the deeds, and to whom
};

}  // namespace quorate::apps
