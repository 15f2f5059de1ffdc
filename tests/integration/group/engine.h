// On what the registry's tests run: one suite for a group, for Apache's server and for `quorate
// serve`. These tests are compiled twice: here, and for an ensemble (tests/integration/ensemble).
// In tests/api, the group runs on the test kit.
#pragma once

#ifdef QUORATE_TESTS_ON_AN_ENSEMBLE

#include "tests/integration/ensemble/members.h"

namespace quorate::testing {
/// Who says that she is Ann, and as whom access lists know her: "ann:ann", by its digest.
inline const std::string ann = "digest:ann:ann";
inline const std::string listed_ann = "digest:ann:NBxn6wU5X1dBYfxVeNvNbrkF8EE=";
/// How many things a test does: there each one takes several round trips.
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
