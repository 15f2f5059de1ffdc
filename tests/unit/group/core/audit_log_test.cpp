// The audit log names each action's origin, and limits the lines of each key.
#include "group/core/audit_log.h"

#include <gtest/gtest.h>

#include "tests/unit/group/among_others.h"

namespace quorate::group {
namespace {

TEST(AuditLog, AFloodIsCountedAndHidesNoOtherKey) {
    AmongOthers here(1);
    std::vector<std::string> lines;
    here.context.options.member.log = {*parse_log_levels("info"),
                                       [&](const LogLine& line) { lines.emplace_back(line.text); }};
    const Origin flooder{{{1}}, "import.pub", "10.0.0.8"};
    for (int i = 0; i < 1000; ++i) here.context.audit.record(flooder, "acted");
    here.context.audit.on_heartbeat();
    EXPECT_EQ(lines.size(), AuditLog::lines_per_period);

    here.context.audit.record({{{2}}, "lap\ntop.pub", "10.0.0.9"}, "acted");
    EXPECT_EQ(lines.back(), R"(acted (key file "lap\x0atop.pub", from 10.0.0.9))");
    here.context.audit.record_join(flooder, "anna");
    EXPECT_EQ(lines.back(), R"(admitting member "anna" (key file "import.pub", from 10.0.0.8))");

    lines.clear();
    here.pass(AuditLog::period);
    here.context.audit.on_heartbeat();
    here.context.audit.record(flooder, "acted");
    EXPECT_EQ(lines, (std::vector<std::string>{"did not log 900 further actions of the last minute "
                                               "(key file \"import.pub\", from 10.0.0.8)",
                                               "acted (key file \"import.pub\", from 10.0.0.8)"}));
}

}  // namespace
}  // namespace quorate::group
