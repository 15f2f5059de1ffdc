// The warning that a member's listen address is unreachable from other hosts.
#include "apps/member/listen_advice.h"

#include <gtest/gtest.h>

namespace quorate::apps {
namespace {

std::string advice_for(const std::string& listen, const std::string& endpoint,
                       const std::string& advertise = "") {
    return find_unwanted_loopback({.listen = listen, .advertise = advertise}, endpoint)
        .value_or("");
}

TEST(ListenAdvice, IsGivenIfAHostNameResolvesToLoopback) {
    for (const char* endpoint : {"tcp://127.0.1.1:5600", "tcp://[::1]:5600"}) {
        const std::string advice = advice_for("tcp://relay-7:0", endpoint);
        EXPECT_NE(advice.find("--listen: relay-7 resolves to"), std::string::npos) << advice;
        EXPECT_EQ(advice.find('\n'), std::string::npos) << "one sentence";
    }
}

TEST(ListenAdvice, IsOmittedIfLoopbackIsIntendedOrNotAdvertised) {
    for (const char* listen :
         {"tcp://localhost:0", "tcp://127.0.0.1:0", "tcp://lo:0", "tcp://*:0", "tcp://0.0.0.0:0"}) {
        EXPECT_EQ(advice_for(listen, "tcp://127.0.0.1:5600"), "") << listen;
    }
    EXPECT_EQ(advice_for("tcp://[::1]:0", "tcp://[::1]:5600"), "");
    EXPECT_EQ(advice_for("tcp://relay-7:0", "tcp://10.0.0.7:5600"), "");
    EXPECT_EQ(advice_for("tcp://relay-7:0", "tcp://127.0.0.1:5600", "tcp://127.0.0.1:5600"), "");
}

}  // namespace
}  // namespace quorate::apps
