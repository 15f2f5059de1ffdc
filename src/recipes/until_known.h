// Submits a registry change and retries it until its outcome is known.
//
//   retry_until_known(registry, Transaction{}.remove(path, version), RetryLimit::lasting,
//                     [](const RequestDone& done) { … });
//
// If the leader changes while a request is in flight, its outcome may be unknown. The request is
// then retried with the same request id once there is a new leader, so it is applied at most once.
#pragma once

#include "quorate/registry.h"

namespace quorate::recipes {

/// How long retry_until_known() keeps retrying.
enum class RetryLimit {
    brief,    ///< for 15 s after the first attempt, but not after a no_quorum error
    lasting,  ///< with no time limit, even after a no_quorum error
};

/// Commits `parts`, and retries after transient errors until `limit` is reached. Calls `done` once
/// with the final outcome, which is unknown_outcome if the change may or may not have been applied.
/// If the request is rejected immediately and is not retried, `done` runs before this function
/// returns.
void retry_until_known(Registry& registry, Transaction parts, RetryLimit limit, Completion done);

/// Returns true if the request lost a race with another change, so the caller should read the
/// registry again.
bool lost_race(const RequestDone& done);

}  // namespace quorate::recipes
