// Reads the instructions that a test writes to a member program.
#pragma once

#include <poll.h>
#include <unistd.h>

#include <string>

namespace quorate::blackbox {

/// Returns the next line of standard input, an empty string if none begins within `timeout_ms`, or
/// "quit" at the end of input. A timeout of -1 waits indefinitely.
inline std::string read_input_line(int timeout_ms) {
    pollfd input{STDIN_FILENO, POLLIN, 0};
    if (poll(&input, 1, timeout_ms) <= 0) return "";
    std::string line;
    for (char byte = 0; read(STDIN_FILENO, &byte, 1) == 1; line += byte) {
        if (byte == '\n') return line;
    }
    return "quit";
}

}  // namespace quorate::blackbox
