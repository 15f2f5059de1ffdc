// A file descriptor with one owner, who closes it. It is never 0, 1 or 2 (standard_descriptors.h).
// A child of fork() closes it at once (close_on_fork.h); there the owner is empty, so it never uses
// or closes a number that the child has reused.
//
//   const Descriptor event([] { return eventfd(0, EFD_CLOEXEC); });
#pragma once

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <concepts>
#include <utility>

#include "io/close_on_fork.h"
#include "io/standard_descriptors.h"

namespace quorate::io {

class Descriptor {
public:
    Descriptor() = default;
    /// Calls `open`, which returns a new descriptor or -1, such that no fork() comes between the
    /// call and the registration. After a failure the object is empty, and errno has the reason.
    template <std::invocable Open>
    explicit Descriptor(const Open& open) {
        const ForkDelay until_registered;
        fd_ = above_standard(open());
        if (fd_ >= 0) CloseOnFork::add(fd_);
    }
    /// Adopts `fd`. A child that was forked since `fd` was opened keeps it, unless the caller holds
    /// a ForkDelay.
    explicit Descriptor(int fd) : Descriptor([fd] { return fd; }) {}
    ~Descriptor() {
        if (get() < 0) return;
        const ForkDelay until_closed;
        close(release());
    }
    Descriptor(Descriptor&& other) noexcept
        : fd_(std::exchange(other.fd_, -1)), fork_(other.fork_) {}
    Descriptor& operator=(Descriptor&& other) noexcept {
        std::swap(fd_, other.fd_);
        std::swap(fork_, other.fork_);
        return *this;
    }

    int get() const { return fork_.in_child() ? -1 : fd_; }
    /// The caller closes it, and children inherit it.
    int release() {
        const int fd = get();
        if (fd >= 0) CloseOnFork::remove(fd);
        fd_ = -1;
        return fd;
    }
    explicit operator bool() const { return get() >= 0; }

private:
    static int above_standard(int fd) {
        if (fd < 0 || fd > STDERR_FILENO) return fd;
        const int moved = fcntl(fd, F_DUPFD_CLOEXEC, STDERR_FILENO + 1);
        if (moved < 0) {
            const int why = errno;
            close(fd);
            errno = why;
            return moved;
        }
        hold_standard_descriptors();  // the others, so that the next one is above them
        // In one step: a number that is free for a moment may go to another library's thread.
        const int nothing = open("/dev/null", O_PATH | O_CLOEXEC);
        if (nothing < 0 || dup3(nothing, fd, O_CLOEXEC) < 0) {
            close(fd);  // it must not stay what was opened
            hold_standard_descriptors();
        }
        if (nothing > STDERR_FILENO) close(nothing);
        return moved;
    }

    int fd_ = -1;
    ForkWatch fork_;
};

}  // namespace quorate::io
