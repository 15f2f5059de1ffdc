// Reserves descriptors 0, 1 and 2 if the host program has closed them, as daemons do. Otherwise the
// next file or socket would get one of those numbers and receive the program's printed output.
//
//   io::hold_standard_descriptors();                // before another library opens descriptors
//   void* const context = zmq_ctx_new();
//
// Descriptor (descriptor.h) does this automatically for Quorate's own descriptors. Thread-safe;
// normally costs two system calls.
#pragma once

#include <fcntl.h>
#include <unistd.h>

namespace quorate::io {

/// Opens a placeholder on each standard descriptor that is closed. Reading or writing a placeholder
/// still fails with EBADF, and the program may replace it. The placeholders stay open, because
/// other libraries' threads can open descriptors at any time.
inline void hold_standard_descriptors() {
    int fd = STDIN_FILENO;
    while (fd >= STDIN_FILENO && fd <= STDERR_FILENO) fd = open("/dev/null", O_PATH | O_CLOEXEC);
    if (fd > STDERR_FILENO) close(fd);
}

}  // namespace quorate::io
