// Tells the log why clients were refused, without letting them fill it: the same sentence once a
// minute, and ten sentences a minute in all. How many refusals were left out follows at its end.
//
//   refusals.tell("10.0.0.7", "its login has failed", now);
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
    using Write = std::function<void(const std::string& sentence)>;
    /// Empty: nobody is told.
    explicit Refusals(Write write) : write_(std::move(write)) {}

    /// `why` holds nothing that a client has said: the log is no place for strangers' words.
    void tell(std::string_view address, std::string_view why, base::Nanos now);
    void turn(base::Nanos now);
    base::Nanos due() const { return left_out_ > 0 ? minute_ends_ : base::never; }

private:
    Write write_;
    base::Nanos minute_ends_ = base::never;  ///< it began with the first of `told_`
    std::vector<std::string> told_;
    std::uint64_t left_out_ = 0;
};

}  // namespace quorate::zookeeper
