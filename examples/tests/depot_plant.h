// A simulated charging depot: twelve chargers on one feed, their cars and meters, and the checks of
// the current and the bills. It does not depend on the program that controls the chargers.
#pragma once

#include <quorate/testing.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <random>
#include <string>
#include <utility>
#include <vector>

namespace depot_plant {

using namespace std::chrono_literals;

inline constexpr std::size_t charger_count = 12;
inline constexpr std::uint64_t feed_amperes = 400;
inline constexpr std::uint64_t floor_amperes = 6;
/// Each charger follows a command after a delay of its own, of at most this time.
inline constexpr quorate::Duration longest_delay = 300ms;
/// A charger is at its floor this long after its last command.
inline constexpr quorate::Duration command_timeout = 1s;

/// The amounts that a program has billed, by the charger's name. A missing name means 0.
using Bills = std::map<std::string, std::uint64_t>;

class Plant;

/// A charger and its meter. Faults of the controller's host affect neither.
class Charger {
public:
    Charger(Plant& plant, std::string name, std::uint64_t seed)
        : plant_(plant), name_(std::move(name)), random_(seed) {}

    const std::string& name() const { return name_; }
    /// Returns the amperes that the connected car could draw, or 0 if there is no car.
    std::uint64_t wanted() const { return wanted_; }
    /// Returns the amperes that flow now.
    std::uint64_t current() const { return std::min(wanted_, limit_); }
    /// Sets the limit. The controller must repeat the command within `command_timeout`.
    void command(std::uint64_t amperes);
    /// Returns the charge of each finished session, in millicoulombs. Record number N is at index
    /// N - 1. Records never change.
    const std::vector<std::uint64_t>& records() const { return records_; }

private:
    friend class Plant;

    quorate::Duration random_time(std::chrono::milliseconds low, std::chrono::milliseconds high) {
        const auto range = static_cast<std::uint64_t>((high - low).count());
        return low + std::chrono::milliseconds(random_() % (range + 1));
    }
    void await_car();
    void watch_commands();
    /// Meters the charge so far, and then changes the current.
    void change(std::uint64_t wanted, std::uint64_t limit);

    Plant& plant_;
    const std::string name_;
    std::mt19937_64 random_;
    const quorate::Duration delay_ =
        random_time(50ms, std::chrono::floor<std::chrono::milliseconds>(longest_delay));
    std::uint64_t wanted_ = 0;
    std::uint64_t limit_ = floor_amperes;
    std::optional<std::uint64_t> commanded_;  ///< the last command, until it times out
    quorate::Duration commanded_at_{};
    std::uint64_t charge_ = 0;  ///< of the current session, up to `metered_at_`
    quorate::Duration metered_at_{};
    std::vector<std::uint64_t> records_;
};

/// Cars want 16 to 80 A and stay for 2 to 8 s, so together they usually want more than the feed.
class Plant {
public:
    explicit Plant(std::uint64_t seed) : cluster{{.seed = seed}} {
        std::mt19937_64 random(cluster.seed());
        for (std::size_t i = 1; i <= charger_count; ++i)
            chargers.emplace_back(*this, "c" + std::to_string(i), random()).await_car();
    }

    /// Admits no more cars. The connected ones finish their sessions.
    void close() { is_open_ = false; }
    /// Changes the limit that the current is checked against from now on.
    void set_feed(std::uint64_t amperes) {
        feed_ = amperes;
        check_current();
    }

    // ---- the current, which is checked at each change ----

    std::uint64_t current() const { return sum_of(&Charger::current); }
    std::uint64_t wanted() const { return sum_of(&Charger::wanted); }
    /// Returns whether the current has ever exceeded the feed. The timeline shows each overload.
    bool was_overloaded() const { return was_overloaded_; }
    /// Returns the duration of the longest overload so far, or 0 if there was none.
    quorate::Duration longest_overload() const {
        if (!overloaded_since_) return longest_overload_;
        return std::max(longest_overload_, cluster.now() - *overloaded_since_);
    }

    // ---- the bills ----

    /// Describes an amount that is not the sum of its charger's first records, as after a repeated
    /// or skipped bill. Returns an empty string if there is none, even if `bills` lag behind.
    std::string find_wrong_bill(const Bills& bills) const {
        for (const auto& [name, amount] : bills) {
            const auto charger = std::ranges::find(chargers, name, &Charger::name);
            if (charger == chargers.end()) return "billed the unknown charger " + name;
            std::uint64_t sum = 0;
            for (const std::uint64_t record : charger->records()) sum += sum < amount ? record : 0;
            if (sum == amount) continue;
            return "billed " + std::to_string(amount) + " mC for " + name +
                   ", whose records add up to " + std::to_string(sum) + " mC";
        }
        return {};
    }
    /// Returns whether all cars have left after close(), and `bills` contain each record once.
    bool is_settled(const Bills& bills) const {
        const auto is_billed = [&](const Charger& charger) {
            std::uint64_t sum = 0;
            for (const std::uint64_t record : charger.records()) sum += record;
            return sum == (bills.contains(charger.name()) ? bills.at(charger.name()) : 0);
        };
        return !is_open_ && wanted() == 0 && std::ranges::all_of(chargers, is_billed);
    }

    std::deque<Charger> chargers;

private:
    friend class Charger;

    std::uint64_t sum_of(std::uint64_t (Charger::*amperes)() const) const {
        std::uint64_t sum = 0;
        for (const Charger& charger : chargers) sum += (charger.*amperes)();
        return sum;
    }
    void check_current() {
        longest_overload_ = longest_overload();
        if (current() <= feed_) {
            overloaded_since_.reset();
        } else if (!overloaded_since_) {
            overloaded_since_ = cluster.now();
            was_overloaded_ = true;
            cluster.note("the chargers draw " + std::to_string(current()) + " A of " +
                         std::to_string(feed_) + " A");
        }
    }

    bool is_open_ = true;
    std::uint64_t feed_ = feed_amperes;
    bool was_overloaded_ = false;
    std::optional<quorate::Duration> overloaded_since_;
    quorate::Duration longest_overload_{};

public:
    quorate::testing::Cluster cluster;  ///< last, because its components refer to the chargers
};

inline void Charger::command(std::uint64_t amperes) {
    commanded_at_ = plant_.cluster.now();
    const std::optional<std::uint64_t> previous = std::exchange(commanded_, amperes);
    if (!previous) watch_commands();
    if (previous != amperes)
        plant_.cluster.after(delay_, [this, amperes] { change(wanted_, amperes); });
}

inline void Charger::watch_commands() {
    const quorate::Duration left = commanded_at_ + command_timeout - plant_.cluster.now();
    if (left > 0s) {
        plant_.cluster.after(left, [this] { watch_commands(); });
    } else {
        commanded_.reset();
        change(wanted_, floor_amperes);
    }
}

inline void Charger::await_car() {
    plant_.cluster.after(random_time(100ms, 2s), [this] {
        if (!plant_.is_open_) return;
        change(16 + random_() % 65, limit_);
        plant_.cluster.after(random_time(2s, 8s), [this] {
            change(0, limit_);
            records_.push_back(std::exchange(charge_, 0));
            await_car();
        });
    });
}

inline void Charger::change(std::uint64_t wanted, std::uint64_t limit) {
    const quorate::Duration now = plant_.cluster.now();
    charge_ += current() * static_cast<std::uint64_t>((now - metered_at_) / 1ms);
    metered_at_ = now;
    wanted_ = wanted;
    limit_ = limit;
    plant_.check_current();
}

}  // namespace depot_plant
