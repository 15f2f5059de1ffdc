// Each message on standard error is one short, harmless line, whatever it repeats.
#include <gtest/gtest.h>

#include <algorithm>
#include <fstream>
#include <string>

#include "keys.h"
#include "process.h"

namespace quorate::blackbox {
namespace {

TEST(ErrorLines, TheNameOfAKeyFileCannotForgeALine) {
    const Keys keys;
    Arguments arguments = keys.of("anna");
    arguments.insert(arguments.begin(), {"member", "--group", "test.A", "--size", "1", "--beacon",
                                         "off", "--log", "warning"});
    std::ofstream(keys.directory() + "/a\x1b[2J\nforged.pub").close();
    Process member(arguments);
    ASSERT_TRUE(member.await_error("forged.pub"));
    member.close_input();
    member.await_exit();
    const std::string errors = member.errors();
    EXPECT_EQ(errors.find('\x1b'), std::string::npos) << errors;
    EXPECT_EQ(errors.find("\nforged"), std::string::npos) << errors;
}

TEST(ErrorLines, TheNameOfANewKeyCannotForgeALineOfOutput) {
    const Keys keys;
    const std::string file = keys.directory() + "/k\nforged";
    for (const Arguments& arguments :
         {Arguments{"keygen", file}, {"keygen", "--token", file + "2"}}) {
        const std::string output = run(arguments).output;
        EXPECT_NE(output.find(R"(k\x0aforged)"), std::string::npos) << output;
        EXPECT_EQ(output.find("\nforged"), std::string::npos) << output;
    }
}

TEST(ErrorLines, EscapeAndShortenAnArgument) {
    std::string words;
    while (words.size() < 100'000) words += "a b ";
    std::string controls;
    while (controls.size() < 100'000) controls += "\x01\x02\x03 ";
    for (const std::string& filler : {std::string(100'000, 'x'), words, controls}) {
        const std::string argument = "\x1b[2J\n" + filler;
        for (const Arguments& arguments : {Arguments{argument},
                                           {"member", "--" + argument},
                                           {"member", "--group", argument},
                                           {"member", "--group=a.b", "--seed", argument},
                                           {"member", "--group=a.b", "--json=" + argument},
                                           {"member", "--config", argument},
                                           {"status", "--connect", argument},
                                           {"inspect", "--data-dir", argument},
                                           {"keygen", argument},
                                           {"serve", argument}}) {
            const Ended ended = run(arguments);
            const std::string start = ended.errors.substr(0, 2000);
            EXPECT_NE(ended.status, 0) << start;
            EXPECT_LT(ended.errors.size(), 1600U) << start;
            EXPECT_EQ(ended.errors.find('\x1b'), std::string::npos) << start;
            EXPECT_EQ(std::ranges::count(ended.errors, '\n'), 1) << start;
        }
    }
}

}  // namespace
}  // namespace quorate::blackbox
