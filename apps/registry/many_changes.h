// Applies a list of registry changes that may be too long for one transaction. The changes are
// collected first and then sent in order, in batches of one transaction each. A dry run prints them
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

    /// Queues the creation of a node and of its missing parents.
    void create(const std::string& path, const std::string& data);
    void set(const std::string& path, const std::string& data);
    void remove(const std::string& path);
    /// Sends the batches and stops at the first failure. If there are several batches, the error
    /// states how many changes were already applied.
    Result<> send();

private:
    struct Batch {
        Transaction parts;
        std::size_t count = 0;  ///< the number of operations in `parts`
        std::size_t bytes = 0;  ///< the total size of their paths and data
    };
    /// Returns the transaction for the next change, and starts a new batch if the last batch is
    /// full.
    Transaction& next(const char* operation, const std::string& path, std::size_t data_bytes);
    void print_dry_run() const;

    Inspector& inspector_;
    const InspectCommandOptions& options_;
    std::vector<Batch> batches_;
    std::size_t count_ = 0;  ///< the number of changes in all batches
    /// The operation name and path of each change, for a dry run to print.
    std::vector<std::pair<const char*, std::string>> would_;
};

}  // namespace quorate::apps
