// Implements Mirror on an io::MirrorChannel. group/messages/mirrors.h transfers the blocks.
#include "quorate/mirror.h"

#include <algorithm>
#include <mutex>
#include <utility>

#include "base/text.h"
#include "group/component/group_impl.h"
#include "support/safe_text.h"

namespace quorate {

class QUORATE_HIDDEN Mirror::Impl {
public:
    Impl(Group::Impl& group, const std::string& name, std::size_t capacity,
         const MirrorOptions& options)
        : link_(group.link()), clock_(group.host_clock()) {
        if (!base::is_identifier(name)) {
            rejection_ = Error{ErrorCode::bad_argument,
                               "invalid mirror name \"" + support::excerpt(name) +
                                   "\": expected 1 to 64 letters, digits, '_' or '-'"};
        } else if (capacity < 1 || capacity > max_mirror_bytes) {
            rejection_ = Error{ErrorCode::bad_argument, "invalid mirror capacity " +
                                                            std::to_string(capacity) +
                                                            ": expected 1 byte to 1 MiB"};
        } else if (channel_ = group.open_mirror(name, capacity, options.required_for_lease);
                   !channel_) {
            rejection_ = Error{ErrorCode::bad_argument,
                               "this member already has a mirror named \"" + name +
                                   "\": destroy that Mirror first, or use another name"};
        }
    }
    ~Impl() {
        Group::Impl* const group = link_->get();
        if (group != nullptr && channel_) group->close_mirror(channel_);
    }
    Impl(const Impl&) = delete;
    Impl& operator=(const Impl&) = delete;

    bool publish(std::span<const std::byte> state) {
        Group::Impl* const group = link_->get();
        if (group == nullptr || !channel_) return false;
        if (state.size() > channel_->capacity) {
            channel_->rejected_bytes.store(state.size());
            return false;
        }
        {
            // Read the token under the lock, so that concurrent publishers store ascending
            // versions.
            const std::lock_guard lock(publish_mutex_);
            const std::optional<FencingToken> token = group->fencing_token();
            if (!token) return false;
            channel_->own.store(
                {{*token, channel_->last_sequence() + 1}, clock_.uptime(), state.size()},
                state.data());
        }
        channel_->rejected_bytes.store(0, std::memory_order_relaxed);
        group->wake_worker();
        return true;
    }

    /// Describes the newest block, and copies it to `into` if it fits.
    std::optional<MirrorInfo> newest(std::span<std::byte> into) const {
        link_->count_call();
        const std::optional<io::BlockHeader> block =
            channel_ ? channel_->newest(into) : std::nullopt;
        if (!block) return std::nullopt;
        return MirrorInfo{static_cast<std::size_t>(block->size), block->version.token,
                          block->version.sequence,
                          std::max(clock_.uptime() - block->published, Duration::zero())};
    }

    bool is_current() const {
        return link_->get() != nullptr && channel_ && channel_->current.load();
    }

    std::optional<Error> problem() const {
        if (rejection_) return rejection_;
        const Group::Impl* const group = link_->get();
        if (group == nullptr) return link_->error();
        if (auto why = group->find_why_never("mirror")) return why;
        const std::size_t bytes = channel_->rejected_bytes.load();
        if (bytes == 0) return std::nullopt;
        return Error{ErrorCode::too_large, "a block of " + std::to_string(bytes) +
                                               " bytes exceeds the capacity of mirror \"" +
                                               channel_->name + "\" (" +
                                               std::to_string(channel_->capacity) +
                                               " bytes): use a larger capacity on all members"};
    }

private:
    const std::shared_ptr<const Group::Impl::Link> link_;
    const HostClock clock_;
    std::shared_ptr<io::MirrorChannel> channel_;  ///< null if an argument was invalid
    std::optional<Error> rejection_;
    io::Mutex publish_mutex_;
};

Mirror::Mirror(Group& group, std::string name, std::size_t capacity, MirrorOptions options)
    : impl_(std::make_unique<Impl>(group.impl(), name, capacity, options)) {}
Mirror::Mirror(Mirror&&) noexcept = default;
Mirror& Mirror::operator=(Mirror&&) noexcept = default;
Mirror::~Mirror() = default;

bool Mirror::publish(std::span<const std::byte> state) {
    return impl_ && impl_->publish(state);
}

std::optional<MirrorInfo> Mirror::read(std::span<std::byte> into) const {
    const std::optional<MirrorInfo> block = impl_ ? impl_->newest(into) : std::nullopt;
    return block && block->size <= into.size() ? block : std::nullopt;
}

std::optional<MirrorInfo> Mirror::info() const {
    return impl_ ? impl_->newest({}) : std::nullopt;
}

bool Mirror::is_current() const {
    return impl_ && impl_->is_current();
}

std::optional<Error> Mirror::problem() const {
    if (!impl_) return Error{ErrorCode::bad_argument, "this Mirror has been moved from"};
    return impl_->problem();
}

}  // namespace quorate
