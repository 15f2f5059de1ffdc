// Passes the latest version of a value, such as the registry's tree, from a group's worker to its
// component. Neither thread blocks. The component reads the value in place, and the worker frees
// old versions.
//
//   latest.show(tree);                        // worker: after each change
//
//   if (latest.follow()) …                    // component: switches to the latest version
//   latest.now().find("/config");             // unchanged until the next follow()
//   compare(latest.last_notified(), latest.now()); latest.mark_notified();
//
// Only one thread may write, and only one may read. The component can also be the writer.
#pragma once

#include <array>
#include <atomic>

namespace quorate::group {

template <class Value>
class SingleReaderValue {
public:
    // ---- the writer ----
    /// Publishes `value` in a slot that the reader is not using.
    void show(const Value& value) {
        unsigned free = 0;
        // The reader may move from a slot that was checked to one that was not, so that each slot
        // appears to be in use. The search then begins again.
        while (is_in_use(free)) free = (free + 1) % slots;
        values_[free] = value;
        newest_.store(free);
    }
    /// Empties the slots that the reader is not using, so that they keep no large value alive.
    void release_unused() {
        for (unsigned slot = 0; slot < values_.size(); ++slot) {
            if (!is_in_use(slot)) values_[slot] = Value{};
        }
    }
    /// Like release_unused(), for a Value whose copies share memory and whose empty state
    /// allocates.
    void share_newest() {
        for (unsigned slot = 0; slot < values_.size(); ++slot) {
            if (!is_in_use(slot)) values_[slot] = newest();
        }
    }
    /// Returns the last published value. The reference stays valid until the second show() after
    /// this call.
    const Value& newest() const { return values_[newest_.load()]; }

    // ---- the reader ----
    bool has_newer() const { return newest_.load() != now_.load(); }
    /// Switches now() to the latest value. Returns false if there is no newer value.
    bool follow() {
        unsigned newest = newest_.load();
        if (newest == now_.load()) return false;
        // Claim the slot, then verify that it is still the newest. If it is not, the worker may
        // have missed the claim and be overwriting the slot, so retry.
        do {
            newest = newest_.load();
            now_.store(newest);
        } while (newest_.load() != newest);
        return true;
    }
    /// Like follow(), but also calls `compare` with the former and the new value if it switches.
    template <class Compare>
    bool follow(Compare compare) {
        if (!has_newer()) return false;
        const unsigned former = now_.load();
        former_.store(former);
        follow();
        compare(values_[former], now());
        former_.store(slots);
        return true;
    }
    const Value& now() const { return values_[now_.load()]; }
    /// Returns the value that now() had at the last mark_notified(). The component compares it with
    /// now() to find the changes that it has yet to report.
    const Value& last_notified() const { return values_[notified_.load()]; }
    void mark_notified() {
        if (const unsigned slot = now_.load(); slot != notified_.load()) notified_.store(slot);
    }
    /// Switches to the latest value and returns it, for a reader that needs no last_notified().
    const Value& latest() {
        if (follow()) mark_notified();
        return now();
    }

private:
    bool is_in_use(unsigned slot) const {
        // Load now_ before the other two. The reader may copy now_ to one of them and then change
        // now_, so the opposite order could miss a slot that is in use.
        return slot == newest_.load() || slot == now_.load() || slot == former_.load() ||
               slot == notified_.load();
    }

    static constexpr unsigned slots = 5;  ///< up to four are in use while show() fills another
    std::array<Value, slots> values_;
    std::atomic<unsigned> newest_{0};
    std::atomic<unsigned> now_{0};       ///< the slot of now(); written by the component
    std::atomic<unsigned> notified_{0};  ///< the slot of last_notified(); written by the component
    std::atomic<unsigned> former_{slots};  ///< the slot that follow() compares; `slots` if none
};

}  // namespace quorate::group
