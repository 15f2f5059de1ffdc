// Checks in advance whether this machine and its network let a member do what its options say:
// `quorate doctor` in the library.
//
//   for (const quorate::Finding& finding : quorate::examine({.member = options})) {
//       std::cout << quorate::to_string(finding.verdict) << ' ' << finding.check << ": " << finding.what << '\n';
//       if (finding.verdict != quorate::Verdict::ok) std::cout << finding.why << ' ' << finding.advice << '\n';
//   }
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "quorate/spec.h"

namespace [[gnu::visibility("default")]] quorate {

enum class Verdict : std::uint8_t {
    ok,
    warning,  ///< works, but maybe not as it is meant
    failed,   ///< a member with these options could not do its part
};

/// The result of one check. `check` is for programs, the sentences are for people.
struct Finding {
    std::string check;  ///< stable: listen, advertise, beacon, beacon_interface, beacon_others, seed, tcp_out,
                        ///< tcp_in, long_packets, clock, suspension, descriptors, real_time, memory, keys, udp, paths, also_advertise,
                        ///< trust, size, voters
    Verdict verdict = Verdict::ok;
    std::string what;         ///< what was found
    std::string why = {};     ///< why it matters; empty when ok
    std::string advice = {};  ///< what to do; empty when ok
};

struct ExaminationOptions {
    MemberOptions member = {};
    /// How many other processes must be heard on the beacon within 5 s: members, or examinations
    /// that run on other hosts at the same time. Without a beacon they must be met by TCP, as
    /// seeds or as those whose seed this one is.
    std::size_t expect_others = 0;
};

/// Blocks for about 2 s, and up to 11 s where something is blocked; any thread. Meanwhile it holds
/// the address to listen on, sends beacon datagrams, and tries TCP in both directions with the seeds
/// and with everybody that it hears. It tries what `real_time` asks for on threads of its own. It
/// doesn't lock memory, but checks whether it could. `options.member` must be usable:
/// find_problem() has found nothing.
std::vector<Finding> examine(const ExaminationOptions& options);

/// Returns a failed finding for `trust` and for `size` if join_group() would miss that statement, and a warning for
/// `voters` if `spec` leaves members without a vote. It blocks only to resolve `member.listen` and to read the data
/// directory. Any thread.
std::vector<Finding> examine_join(const GroupSpec& spec, const MemberOptions& member);

/// `ok`, `warning`, `failed`.
std::string_view to_string(Verdict verdict);

}  // namespace quorate
