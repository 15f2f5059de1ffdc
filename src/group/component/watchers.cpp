#include "group/component/watchers.h"

#include <algorithm>

namespace quorate::group {

void Watchers::add(const std::shared_ptr<Watcher>& watcher) {
    if (watcher->key_ != 0) return;
    if (all_.size() >= erase_at_) erase_destroyed();
    watcher->key_ = ++last_key_;
    all_.emplace_hint(all_.end(), last_key_, watcher);
}

void Watchers::erase_destroyed() {
    for (auto each = all_.begin(); each != all_.end();) {
        if (!each->second.expired()) {
            ++each;
            continue;
        }
        unwatch(each->first);
        each = all_.erase(each);
    }
    erase_at_ = 2 * all_.size() + 16;
}

void Watchers::watch(const std::shared_ptr<Watcher>& watcher, std::span<const std::string> paths) {
    add(watcher);
    const Key key = watcher->key_;
    const auto known = watched_.find(key);
    if (known != watched_.end() && std::ranges::equal(known->second.paths, paths)) return;
    unwatch(key);
    if (paths.empty()) return;
    watched_.emplace(key, Watched{watcher, {paths.begin(), paths.end()}});
    for (const std::string& path : paths) index_.add(path, key);
}

void Watchers::unwatch(Key key) {
    const auto known = watched_.find(key);
    if (known == watched_.end()) return;
    for (const std::string& path : known->second.paths) index_.remove(path, key);
    watched_.erase(known);
}

bool Watchers::empty() {
    while (!all_.empty() && all_.begin()->second.expired()) {
        unwatch(all_.begin()->first);
        all_.erase(all_.begin());
    }
    if (all_.empty()) {
        // The caller begins no round, which would otherwise free the queue's destroyed watchers.
        due_.clear();
        next_ = 0;
    }
    return all_.empty();
}

void Watchers::list_paths(std::vector<std::string_view>& paths, std::size_t most) {
    for (auto next = watched_.begin(); next != watched_.end() && paths.size() <= most;) {
        const auto& [key, watched] = *next++;
        if (watched.watcher.expired()) {
            unwatch(key);
        } else {
            paths.insert(paths.end(), watched.paths.begin(), watched.paths.end());
        }
    }
}

bool Watchers::schedule(const std::shared_ptr<Watcher>& watcher) {
    if (watcher->is_due_) return false;
    add(watcher);
    due_.push_back({watcher->key_, watcher});
    watcher->is_due_ = true;
    return true;
}

void Watchers::schedule_all() {
    erase_destroyed();
    for (const auto& [key, each] : all_) {
        if (const auto watcher = each.lock()) schedule(watcher);
    }
}

void Watchers::schedule_changed(const registry::Tree& before, const registry::Tree& after) {
    index_.for_each_changed(before, after, [this](Key key) {
        const auto watcher = watched_.at(key).watcher.lock();
        if (!watcher) return;
        watcher->has_change_ = true;
        schedule(watcher);
    });
}

void Watchers::set_timer(const std::shared_ptr<Watcher>& watcher, base::Nanos at) {
    if (at >= watcher->timer_) return;
    add(watcher);
    cancel_timer(*watcher);
    timers_.emplace(std::pair(at, watcher->key_), watcher);
    watcher->timer_ = at;
}

void Watchers::cancel_timer(Watcher& watcher) {
    timers_.erase({std::exchange(watcher.timer_, base::never), watcher.key_});
}

void Watchers::schedule_timed(base::Nanos now) {
    while (!timers_.empty() && timers_.begin()->first.first <= now) {
        const auto watcher = timers_.begin()->second.lock();
        timers_.erase(timers_.begin());
        if (!watcher) continue;
        watcher->timer_ = base::never;
        schedule(watcher);
    }
}

bool Watchers::has_timers() {
    while (!timers_.empty() && timers_.begin()->second.expired()) timers_.erase(timers_.begin());
    return !timers_.empty();
}

std::size_t Watchers::begin_round() {
    due_.erase(due_.begin(), due_.begin() + static_cast<std::ptrdiff_t>(std::exchange(next_, 0)));
    return due_.size();
}

void Watchers::sort_due() {
    if (begin_round() > 1) std::ranges::sort(due_, {}, &Due::key);
}

std::shared_ptr<Watcher> Watchers::take_first() {
    if (!has_due()) return nullptr;
    std::shared_ptr<Watcher> watcher = due_[next_++].watcher.lock();
    if (!watcher) return nullptr;
    watcher->is_due_ = false;
    cancel_timer(*watcher);
    return watcher;
}

}  // namespace quorate::group
