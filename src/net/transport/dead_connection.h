// Detects dead TCP connections, on which the remote host no longer acknowledges anything. TCP alone
// would keep retransmitting with exponential backoff for minutes.
//
// A connection to a stopped or slow process is not dead: the remote kernel still responds, and the
// data will eventually be read. These functions are thread-safe and never block.
#pragma once

namespace quorate::net {

/// Returns true if the connection is established but its retransmissions or probes go unanswered.
bool is_dead_connection(int socket);
/// Returns whether a retransmission timeout has expired since the last acknowledgement.
bool is_retransmitting(int socket);

/// Shuts the connection down, and makes closing it discard unsent data. That data could otherwise
/// arrive much later, after frames that were sent over the next connection.
void abort_connection(int socket);

}  // namespace quorate::net
