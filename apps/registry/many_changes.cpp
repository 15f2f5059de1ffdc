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

Transaction& ManyChanges::next(const char* deed, const std::string& path, std::size_t data_bytes) {
    constexpr std::size_t parts_together = 500;
    constexpr std::size_t bytes_together = std::size_t{256} << 10;
    if (options_.dry_run) would_.emplace_back(deed, path);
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
        say_all();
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

void ManyChanges::say_all() const {
    for (const auto& [deed, path] : would_) {
        if (options_.json) {
            std::cout << json_line({{"would", deed}, {"path", path}});
        } else {
            std::cout << "would " << deed << ' ' << path << '\n';
        }
    }
}

}  // namespace quorate::apps
