// Tests what `quorate doctor` reports if the process cannot create threads.
#include "group/component/doctor.h"

#include <gtest/gtest.h>

#include "no_threads_left.h"

namespace quorate::group {
namespace {

TEST(HostDiagnostics, ReportsThatNoThreadCanBeCreated) {
    for (const ThreadOptions& wanted : {ThreadOptions{}, ThreadOptions{.cpus = {0}}}) {
        const quorate::testing::NoThreadsLeft none;
        const Finding finding = examine_scheduling({.group = wanted});
        EXPECT_EQ(finding.verdict, Verdict::failed);
        EXPECT_NE(finding.what.find("RLIMIT_NPROC"), std::string::npos) << finding.what;
    }
    EXPECT_EQ(examine_scheduling({}).verdict, Verdict::ok);
}

}  // namespace
}  // namespace quorate::group
