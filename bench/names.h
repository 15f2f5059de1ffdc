// The names of the benchmarks, for tab completion in programs that do not link the benchmarks.
#pragma once

#include <string_view>

namespace quorate::bench {

inline constexpr std::string_view names[] = {"send-leader-echo",
                                             "broadcast",
                                             "ordered-commit",
                                             "ordered-throughput",
                                             "ordered-durable",
                                             "with-keys",
                                             "python",
                                             "features",
                                             "poll-round",
                                             "control-loop",
                                             "action-lateness",
                                             "action-spread",
                                             "failover-kill",
                                             "failover-hang",
                                             "standby",
                                             "network",
                                             "election-cold",
                                             "idle",
                                             "members",
                                             "join-leave",
                                             "raft-core",
                                             "catch-up",
                                             "submit",
                                             "state-transfer",
                                             "mirror",
                                             "budget",
                                             "registry-set",
                                             "registry-get",
                                             "registry-transaction",
                                             "registry-watch",
                                             "registry-million",
                                             "registry-zookeeper",
                                             "serve",
                                             "registry-lock",
                                             "registry-presence",
                                             "wal-append",
                                             "recovery"};

}  // namespace quorate::bench
