// Whether a TCP connection is cut: nothing gets through, and nobody answers. TCP itself would wait
// twice as long before each new try, for minutes.
//
// One whose other side is stopped, or reads slowly, is not: its kernel answers, and what is on it
// will be read. Any thread; never blocks.
#pragma once

namespace quorate::net {

bool is_cut(int socket);

/// Closes it for both sides, without what waits in it: that would otherwise come much later, behind
/// what the next connection brings.
void break_off(int socket);

}  // namespace quorate::net
