// Descriptor owns a file descriptor and closes it on destruction. The descriptor is never 0, 1 or 2
// (standard_descriptors.h). A child process closes it during fork() (close_on_fork.h). In the child
// the Descriptor is then empty, so it never uses or closes a number that the child has reused.
//
//   const Descriptor event([] { return eventfd(0, EFD_CLOEXEC); });
#pragma once

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>

#include "io/close_on_fork.h"
#include "io/standard_descriptors.h"
#include "support/descriptor.h"

namespace quorate::io {

/// The library's policy for support::BasicDescriptor: a forked child closes the descriptor.
/// BasicDescriptor holds a Guard to delay fork() while it opens a descriptor and adds it to
/// CloseOnFork. A caller that opens the descriptor itself and passes in the number must hold its
/// own ForkDelay. Otherwise, a child forked between those two steps keeps the descriptor.
class ClosedOnFork {
public:
    using Guard = ForkDelay;
    static int adopt(int fd) {
        fd = above_standard(fd);
        if (fd >= 0) CloseOnFork::add(fd);
        return fd;
    }
    static void forget(int fd) { CloseOnFork::remove(fd); }
    bool is_stale() const { return fork_.in_child(); }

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
        hold_standard_descriptors();  // so that later opens get numbers above 2
        // Replace `fd` atomically with /dev/null. If the number were briefly free, another
        // library's thread could take it.
        const int nothing = open("/dev/null", O_PATH | O_CLOEXEC);
        if (nothing < 0 || dup3(nothing, fd, O_CLOEXEC) < 0) {
            close(fd);  // `fd` must not keep referring to the opened file
            hold_standard_descriptors();
        }
        if (nothing > STDERR_FILENO) close(nothing);
        return moved;
    }

    ForkWatch fork_;
};

using Descriptor = support::BasicDescriptor<ClosedOnFork>;

}  // namespace quorate::io
