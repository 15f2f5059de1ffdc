// An owned file descriptor. A policy decides what a child of fork() does with it: the executable
// passes descriptors to its children, and the library does not (io/descriptor.h).
#pragma once

#include <unistd.h>

#include <concepts>
#include <utility>

namespace quorate::support {

/// The policy for a descriptor that a child of fork() inherits and owns, as usual in POSIX.
struct InheritedOnFork {
    /// Held while a descriptor is opened and adopted, or released and closed.
    struct Guard {};
    /// Takes ownership of a newly opened descriptor, or receives -1 if opening failed. Returns the
    /// descriptor to store.
    static int adopt(int fd) { return fd; }
    /// Called when ownership of `fd` ends.
    static void forget(int /*fd*/) {}
    /// Returns true if the stored number no longer refers to the adopted descriptor.
    bool is_stale() const { return false; }
};

/// Closes its file descriptor on destruction. Move-only.
template <class Policy = InheritedOnFork>
class BasicDescriptor {
public:
    BasicDescriptor() = default;
    /// Calls `open`, which returns a new descriptor or -1, under the policy's guard. After a
    /// failure the object is empty, and errno has the reason.
    template <std::invocable Open>
    explicit BasicDescriptor(const Open& open) {
        [[maybe_unused]] const typename Policy::Guard until_adopted{};
        fd_ = Policy::adopt(open());
    }
    /// Adopts `fd`, which was opened outside the policy's guard.
    explicit BasicDescriptor(int fd) : BasicDescriptor([fd] { return fd; }) {}
    ~BasicDescriptor() {
        if (get() < 0) return;
        [[maybe_unused]] const typename Policy::Guard until_closed{};
        close(release());
    }
    BasicDescriptor(BasicDescriptor&& other) noexcept
        : fd_(std::exchange(other.fd_, -1)), policy_(other.policy_) {}
    BasicDescriptor& operator=(BasicDescriptor&& other) noexcept {
        std::swap(fd_, other.fd_);
        std::swap(policy_, other.policy_);
        return *this;
    }

    /// Returns the descriptor, or -1 if the object is empty.
    int get() const { return policy_.is_stale() ? -1 : fd_; }
    /// Returns the descriptor and gives up ownership. The caller must close the descriptor, and a
    /// child of fork() inherits it regardless of the policy.
    int release() {
        const int fd = get();
        if (fd >= 0) Policy::forget(fd);
        fd_ = -1;
        return fd;
    }
    explicit operator bool() const { return get() >= 0; }

private:
    int fd_ = -1;
    [[no_unique_address]] Policy policy_;
};

}  // namespace quorate::support
