// The rules of ApplicationFilter that need keys or an exact order of frames.
// tests/api/applications_test.cpp covers whole groups.
#include "group/membership/application_filter.h"

#include <gtest/gtest.h>

#include "tests/unit/group/among_others.h"

namespace quorate::group {
namespace {

struct InApplication : AmongOthers {
    explicit InApplication(const std::string& application) : AmongOthers(3) {
        post.application = context.options.member.application = application;
    }

    wire::Frame hello(std::uint64_t number, const std::string& application,
                      IncarnationId incarnation = {}) const {
        wire::Hello body;
        body.self = introduction_of(number);
        body.self.application = application;
        wire::Header header = from(number);
        header.incarnation = incarnation;
        return {header, body};
    }
    bool hears_beacon(const wire::Frame& hello) {
        return filter.accepts_beacon(hello.header, {std::get<wire::Hello>(hello.body).self, {}});
    }

    ApplicationFilter filter{services};
    const IncarnationId other{7, 7};
};

TEST(ApplicationFilter, IgnoresANamelessMemberOfAnotherApplicationsIncarnation) {
    InApplication here("Plant");
    EXPECT_TRUE(here.filter.accepts(here.hello(8, "", here.other)));
    EXPECT_FALSE(here.hears_beacon(here.hello(9, "Simulation", here.other)));
    EXPECT_FALSE(here.filter.accepts(here.hello(8, "", here.other)));
    EXPECT_TRUE(here.filter.accepts(here.hello(8, "")));
}

TEST(ApplicationFilter, DropsAllFramesOfAForeignMemberUntilItChangesItsApplication) {
    InApplication here("Plant");
    const wire::Frame messages{here.from(9), wire::AppMessages{}};
    EXPECT_FALSE(here.filter.accepts(here.hello(9, "Simulation")));
    EXPECT_FALSE(here.filter.accepts(messages));
    EXPECT_TRUE(here.filter.accepts(here.hello(9, "Plant")));
    EXPECT_TRUE(here.filter.accepts(messages));
}

TEST(ApplicationFilter, ABeaconCannotSilenceAMemberThatHasKeys) {
    InApplication here("Plant");
    here.context.options.member.security.secret_key = "key";
    EXPECT_FALSE(here.hears_beacon(here.hello(2, "Simulation", here.other)));
    EXPECT_TRUE(here.filter.accepts({here.from(2), wire::AppMessages{}}));
    EXPECT_TRUE(here.filter.accepts(here.hello(8, "", here.other)));
}

TEST(ApplicationFilter, ANamelessMemberQueriesItsRosterBeforeItAdoptsAnOutsidersApplication) {
    InApplication here("");
    here.enter();
    here.meet(2);
    here.meet(3);
    EXPECT_FALSE(here.filter.accepts(here.hello(9, "Simulation")));
    EXPECT_NE(here.peers.find_target(here.endpoint_of(2)), nullptr);
    EXPECT_EQ(here.post.application, "");

    EXPECT_TRUE(here.filter.accepts(here.hello(2, "Plant")));
    EXPECT_EQ(here.post.application, "Plant");
    EXPECT_FALSE(here.filter.accepts(here.hello(9, "Simulation")));
    EXPECT_TRUE(here.filter.accepts(here.hello(8, "Plant")));
}

}  // namespace
}  // namespace quorate::group
