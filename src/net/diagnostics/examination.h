// The network's part of an examination (quorate/doctor.h). Blocks as doctor.h says; any thread.
#pragma once

#include <string>
#include <vector>

#include "quorate/doctor.h"

namespace quorate::net {

class BeaconCheck;
class TcpChecks;
class UdpCheck;

/// Looks at the keys and the address to listen on. Then it hears the beacon for a while, and
/// meanwhile tries TCP with whom it hears, and with the seeds.
std::vector<Finding> examine_network(const ExaminationOptions& options);

// Its parts:

/// Whether the beacon opens on its interface, what is sent on it is heard by a second socket, and
/// who else is heard.
void judge_beacon(const BeaconCheck& beacon_check, const ExaminationOptions& options,
                  std::vector<Finding>& findings);

/// Whether TCP gets out and in, also with long packets.
void judge_trials(const TcpChecks& checks, const ExaminationOptions& options,
                  std::vector<Finding>& findings);

/// Checks MemberOptions::also_advertise against this host's interfaces and the beacon.
void judge_further_networks(const MemberOptions& member, const BeaconCheck& beacon_check,
                            std::vector<Finding>& findings);
/// Reports whether this member's UDP port is free, and reachable from other doctor runs.
void judge_udp(const UdpCheck& udp, const TcpChecks& checks, std::vector<Finding>& findings);
/// Reports the paths between the running members, and why some carry only TCP.
void judge_member_paths(const TcpChecks& checks, std::vector<Finding>& findings);

}  // namespace quorate::net
