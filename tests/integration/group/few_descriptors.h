// Limits the process to `more` additional descriptors while the object exists.
#pragma once

#include <gtest/gtest.h>
#include <sys/resource.h>

#include <set>

#include "this_process.h"

namespace quorate::testing {

class FewDescriptors {
public:
    explicit FewDescriptors(int more) {
        EXPECT_EQ(getrlimit(RLIMIT_NOFILE, &before_), 0);
        rlimit few = before_;
        few.rlim_cur = 0;  // the limit bounds descriptor numbers, so skip those in use
        for (const std::set<int> open = descriptors_of_this_process(); more > 0; ++few.rlim_cur) {
            more -= open.contains(static_cast<int>(few.rlim_cur)) ? 0 : 1;
        }
        EXPECT_EQ(setrlimit(RLIMIT_NOFILE, &few), 0);
    }
    FewDescriptors(const FewDescriptors&) = delete;
    FewDescriptors& operator=(const FewDescriptors&) = delete;
    ~FewDescriptors() { EXPECT_EQ(setrlimit(RLIMIT_NOFILE, &before_), 0); }

private:
    rlimit before_{};
};

}  // namespace quorate::testing
