#include "apps/page/hidden_data.h"

#include <gtest/gtest.h>

#include "standby/program_status.h"
#include "support/hand_over_text.h"

namespace quorate::apps::page {
namespace {

TEST(HiddenData, KeepsOnlyQuoratesOwnReasons) {
    for (const std::string reason :
         {"the program keeps failing", "the health check failed with exit status 3", "secret",
          "the health check failed with exit status secret", "the program has ended: secret"}) {
        InspectedStatus response;
        MemberInfo& member = response.status.members.emplace_back();
        member.properties.push_back(
            {standby::program_property,
             standby::encode({.state = standby::ProgramState::failed, .reason = reason})});
        standby::Switchovers history{{.cause = standby::Cause::unhealthy, .detail = reason}};
        hide_application_texts(response);
        hide_application_texts(history);
        for (const std::string& shown :
             {standby::published_program(member)->reason, history.front().detail}) {
            EXPECT_EQ(shown == reason, !reason.ends_with("secret")) << shown;
            EXPECT_EQ(shown.find("secret"), std::string::npos) << shown;
        }
    }
}

TEST(HiddenData, ShowsThatAReplicaHasAProblemButNotItsException) {
    InspectedStatus response;
    auto& replicas = response.machines.emplace_back().replicas;
    replicas.resize(2);
    replicas[0].problem = "apply() threw: secret";
    const std::string wait = std::string("for this member's replica") + support::awaits_data;
    response.status.waiting_for = wait + replicas[0].problem;
    hide_application_texts(response);
    EXPECT_EQ(response.status.waiting_for, wait + replicas[0].problem);
    EXPECT_PRED_FORMAT2(::testing::IsSubstring, "--show-data", replicas[0].problem);
    EXPECT_EQ(replicas[1].problem, "");
}

}  // namespace
}  // namespace quorate::apps::page
