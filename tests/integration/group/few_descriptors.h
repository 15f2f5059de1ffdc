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
        // The limit bounds descriptor numbers, so skip those in use, even if `more` is 0. A limit
        // of 0 would also make every poll() fail with EINVAL, on which libzmq aborts.
        const std::set<int> open = descriptors_of_this_process();
        int limit = 0;
        while (open.contains(limit) || more-- > 0) ++limit;
        few.rlim_cur = static_cast<rlim_t>(limit);
        EXPECT_EQ(setrlimit(RLIMIT_NOFILE, &few), 0);
    }
    FewDescriptors(const FewDescriptors&) = delete;
    FewDescriptors& operator=(const FewDescriptors&) = delete;
    ~FewDescriptors() { EXPECT_EQ(setrlimit(RLIMIT_NOFILE, &before_), 0); }

private:
    rlimit before_{};
};

}  // namespace quorate::testing
