// Holds the JSON object that is served at /data. The object is assembled from parts that are
// updated independently. Its text is cached, so a browser's request costs only a copy. Thread-safe.
#pragma once

#include <atomic>
#include <map>
#include <memory>
#include <mutex>
#include <string>

#include "apps/common/event_output.h"

namespace quorate::apps::page {

class Board {
public:
    /// Replaces the named part. `fields` must be a non-empty object whose keys occur in no other
    /// part.
    void show(const std::string& part, const Json& fields);

    struct Shown {
        std::string text;
        std::string tag;  ///< the HTTP ETag: a hash of `text`, so it is valid across restarts
    };
    /// Returns the current JSON text with its ETag.
    std::shared_ptr<const Shown> read();
    bool was_read() const { return was_read_; }

private:
    std::mutex mutex_;
    /// Each part's JSON without the outer braces. Guarded by mutex_.
    std::map<std::string, std::string> parts_;
    /// The cached result of read(); null after a part has changed. Guarded by mutex_.
    std::shared_ptr<const Shown> shown_;
    std::atomic<bool> was_read_ = false;
};

}  // namespace quorate::apps::page
