// Logs why clients were rejected, with a rate limit so that clients cannot flood the log. Each
// minute it logs at most ten messages and no duplicates. At the end of the minute it logs the
// number of suppressed messages.
//
//   refusals.log("10.0.0.7", "authentication failed", now);
//   refusals.turn(now);                     // at refusals.due()
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/time.h"

namespace quorate::zookeeper {

class Refusals {
public:
    using Write = std::function<void(const std::string& message)>;
    /// An empty `write` disables logging.
    explicit Refusals(Write write) : write_(std::move(write)) {}

    /// Logs a rejection unless the rate limit suppresses it. `why` must not contain text from the
    /// client, because untrusted input must stay out of the log.
    void log(std::string_view address, std::string_view why, base::Nanos now);
    void turn(base::Nanos now);
    base::Nanos due() const { return left_out_ > 0 ? minute_ends_ : base::never; }

private:
    Write write_;
    /// The end of the current rate-limit period, one minute after its first message was logged. It
    /// is `base::never` while `logged_` is empty.
    base::Nanos minute_ends_ = base::never;
    std::vector<std::string> logged_;
    std::uint64_t left_out_ = 0;
};

}  // namespace quorate::zookeeper
