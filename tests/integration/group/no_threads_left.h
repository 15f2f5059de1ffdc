// A machine that has no thread to give, without wearing it out: threads are to have stacks larger
// than any address space. Those that run already go on.
#pragma once

#include <gtest/gtest.h>
#include <pthread.h>

#include <cstdint>

namespace quorate::testing {

class NoThreadsLeft {
public:
    NoThreadsLeft() {
        EXPECT_EQ(pthread_getattr_default_np(&before_), 0);
        pthread_attr_t huge;
        pthread_attr_init(&huge);
        EXPECT_EQ(pthread_attr_setstacksize(&huge, SIZE_MAX - (16 << 20)), 0);
        // A small stack is a fraction of the default, which a 32-bit process could still map.
        if (sizeof(void*) == 4) pthread_attr_setguardsize(&huge, SIZE_MAX - (128 << 20));
        EXPECT_EQ(pthread_setattr_default_np(&huge), 0);
        pthread_attr_destroy(&huge);
    }
    NoThreadsLeft(const NoThreadsLeft&) = delete;
    NoThreadsLeft& operator=(const NoThreadsLeft&) = delete;
    ~NoThreadsLeft() {
        EXPECT_EQ(pthread_setattr_default_np(&before_), 0);
        pthread_attr_destroy(&before_);
    }

private:
    pthread_attr_t before_{};
};

}  // namespace quorate::testing
