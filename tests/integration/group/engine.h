// Selects the backend of the registry tests. The same sources are compiled for a real group (here),
// for a ZooKeeper ensemble (tests/integration/ensemble) and for the test kit (tests/api).
#pragma once

#ifdef QUORATE_TESTS_ON_AN_ENSEMBLE

#include "tests/integration/ensemble/members.h"

namespace quorate::testing {
/// Ann's credentials, and her identity in access lists: the digest of "ann:ann".
inline const std::string ann = "digest:ann:ann";
inline const std::string listed_ann = "digest:ann:NBxn6wU5X1dBYfxVeNvNbrkF8EE=";
/// Selects an iteration count by backend. On an ensemble, each operation takes several round trips.
constexpr int by_engine(int /*on_a_group*/, int on_an_ensemble) {
    return on_an_ensemble;
}
}  // namespace quorate::testing

#else

#ifdef QUORATE_TESTS_ON_THE_KIT
#include "tests/api/room.h"
#else
#include "members.h"
#endif

namespace quorate::testing {
inline const std::string ann = "name:ann";
inline const std::string listed_ann = ann;
constexpr int by_engine(int on_a_group, int /*on_an_ensemble*/) {
    return on_a_group;
}
}  // namespace quorate::testing

#endif
