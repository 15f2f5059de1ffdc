#include "apps/registry/many_changes.h"

#include <iostream>

#include "apps/query/query_output.h"

namespace quorate::apps {

void ManyChanges::create(const std::string& path, const std::string& data) {
    next("make", path, data.size()).create(path, data, {.make_parents = true});
}

void ManyChanges::set(const std::string& path, const std::string& data) {
    next("change", path, data.size()).set(path, data);
}

void ManyChanges::remove(const std::string& path) {
    next("remove", path, 0).remove(path);
}

Transaction& ManyChanges::next(const char* operation, const std::string& path,
                               std::size_t data_bytes) {
    constexpr std::size_t parts_together = 500;
    constexpr std::size_t bytes_together = std::size_t{256} << 10;
    if (options_.dry_run) would_.emplace_back(operation, path);
    const std::size_t bytes = path.size() + data_bytes;
    if (batches_.empty() || batches_.back().count == parts_together ||
        batches_.back().bytes + bytes > bytes_together) {
        batches_.emplace_back();
    }
    Batch& last = batches_.back();
    ++last.count;
    last.bytes += bytes;
    ++count_;
    return last.parts;
}

Result<> ManyChanges::send() {
    if (options_.dry_run) {
        print_dry_run();
        return Done{};
    }
    std::size_t made = 0;
    for (const Batch& batch : batches_) {
        const auto done = inspector_.change(batch.parts);
        if (done && !done->error) {
            made += batch.count;
            continue;
        }
        Error why = done ? *done->error : done.error();
        if (batches_.size() > 1) {
            why.message += "; " + std::to_string(made) + " of " + std::to_string(count_) +
                           " changes were applied before this error";
        }
        return why;
    }
    return Done{};
}

void ManyChanges::print_dry_run() const {
    for (const auto& [operation, path] : would_) {
        if (options_.json) {
            std::cout << json_line({{"would", operation}, {"path", path}});
        } else {
            std::cout << "would " << operation << ' ' << path << '\n';
        }
    }
}

}  // namespace quorate::apps
