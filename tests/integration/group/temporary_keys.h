// One authorized key pair that all members of a group share.
#pragma once

#include <gtest/gtest.h>

#include "quorate/security.h"
#include "temporary_folder.h"

namespace quorate::testing {

class TemporaryKeys {
public:
    TemporaryKeys() { EXPECT_TRUE(save_keys(keys_, folder_.path() / "member.key")); }

    Security security() const {
        return {.secret_key = keys_.secret_key, .authorized_keys = folder_.path().string()};
    }

private:
    const KeyPair keys_ = *generate_keys();
    const TemporaryFolder folder_;
};

}  // namespace quorate::testing
