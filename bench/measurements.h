// One function a measurement, each in a file of its own; listed in registry.cpp.
#pragma once

#include "bench/bench.h"

namespace quorate::bench {

void measure_send_leader_echo(const Profile& profile, const Report& report);
void measure_broadcast(const Profile& profile, const Report& report);
void measure_ordered_commit(const Profile& profile, const Report& report);
void measure_ordered_throughput(const Profile& profile, const Report& report);
void measure_ordered_durable(const Profile& profile, const Report& report);
void measure_with_keys(const Profile& profile, const Report& report);
void measure_python(const Profile& profile, const Report& report);
void measure_poll_round(const Profile& profile, const Report& report);
void measure_control_loop(const Profile& profile, const Report& report);
void measure_failover_kill(const Profile& profile, const Report& report);
void measure_failover_hang(const Profile& profile, const Report& report);
void measure_standby(const Profile& profile, const Report& report);
/// A part of measure_standby().
void measure_standby_pair(const Profile& profile, const Report& report);
void measure_election_cold(const Profile& profile, const Report& report);
void measure_idle(const Profile& profile, const Report& report);
void measure_members(const Profile& profile, const Report& report);
void measure_join_leave(const Profile& profile, const Report& report);
void measure_raft_core(const Profile& profile, const Report& report);
void measure_action_lateness(const Profile& profile, const Report& report);
void measure_action_spread(const Profile& profile, const Report& report);
void measure_catch_up(const Profile& profile, const Report& report);
void measure_submit(const Profile& profile, const Report& report);
void measure_state_transfer(const Profile& profile, const Report& report);
/// These two are parts of measure_state_transfer().
void measure_thin_links(const Profile& profile, const Report& report);
void measure_checkpoints(const Profile& profile, const Report& report);
void measure_budget(const Profile& profile, const Report& report);
void measure_mirror(const Profile& profile, const Report& report);
void measure_registry_set(const Profile& profile, const Report& report);
void measure_registry_get(const Profile& profile, const Report& report);
void measure_registry_transaction(const Profile& profile, const Report& report);
void measure_registry_watch(const Profile& profile, const Report& report);
void measure_registry_million(const Profile& profile, const Report& report);
void measure_registry_zookeeper(const Profile& profile, const Report& report);
void measure_serve(const Profile& profile, const Report& report);
void measure_registry_lock(const Profile& profile, const Report& report);
void measure_registry_presence(const Profile& profile, const Report& report);
void measure_wal_append(const Profile& profile, const Report& report);
void measure_recovery(const Profile& profile, const Report& report);

}  // namespace quorate::bench
