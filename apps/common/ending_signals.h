// The signals that end a subcommand which has something to finish first.
#pragma once

#include <initializer_list>

namespace quorate::apps {

/// A descriptor that these signals are read from (signalfd(2)), so that they interrupt nothing; -1
/// if the machine has none to give. SIGHUP stays ignored where it was: nohup(1) starts programs so.
/// From now on a reader that went away, a file that may not grow and a terminal that belongs to
/// another job are errors of read() and write(), and neither end nor stop this process. Before any
/// thread starts, so that all of them inherit it. As PID 1, the descriptor also gets SIGQUIT,
/// SIGPWR and SIGRTMIN+3, and the kernel reaps all children.
int take_over_signals(std::initializer_list<int> ending);
/// Takes one signal from such a descriptor, and returns its number, or 0 if none is pending.
int read_signal(int descriptor);

}  // namespace quorate::apps
