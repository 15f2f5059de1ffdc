// What the page shows: one JSON object, put together from parts that change at their own times. A
// browser costs no more than a copy of its text. Any thread.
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
    /// Replaces a part. `fields` is an object that isn't empty, and no other part has one of them.
    void show(const std::string& part, const Json& fields);

    struct Shown {
        std::string text;
        std::string tag;  ///< differs where the texts differ, also between two boards
    };
    std::shared_ptr<const Shown> read();
    bool was_read() const { return was_read_; }

private:
    std::mutex mutex_;
    std::map<std::string, std::string> parts_;  ///< without their braces; guarded by mutex_
    std::shared_ptr<const Shown> shown_;        ///< null: a part has changed; guarded by mutex_
    std::atomic<bool> was_read_ = false;
};

}  // namespace quorate::apps::page
