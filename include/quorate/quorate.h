// Includes everything except the C interface, c.h; typed.h, which needs Cap'n Proto; the headers of the library
// quorate::observe (metrics_server.h, log_to_stderr.h, inspector.h, registry_copy.h); ensemble.h,
// of quorate::ensemble; and testing.h, of quorate::testing. The version, for #if, is in quorate/version.h.
#pragma once

#include "quorate/address.h"
#include "quorate/bytes.h"
#include "quorate/coordinator.h"
#include "quorate/data_directory.h"
#include "quorate/doctor.h"
#include "quorate/elections.h"
#include "quorate/events.h"
#include "quorate/group.h"
#include "quorate/host_clock.h"
#include "quorate/id.h"
#include "quorate/lock.h"
#include "quorate/log.h"
#include "quorate/machine_status.h"
#include "quorate/metrics.h"
#include "quorate/mirror.h"
#include "quorate/path_status.h"
#include "quorate/real_time.h"
#include "quorate/registry.h"
#include "quorate/result.h"
#include "quorate/safety.h"
#include "quorate/security.h"
#include "quorate/spec.h"
#include "quorate/state_machine.h"
#include "quorate/zookeeper.h"
