#include "registry/path.h"

#include <gtest/gtest.h>

namespace quorate::registry {
namespace {

TEST(Path, FollowsZooKeepersValidationRules) {
    const std::string_view good[] = {"/",   "/a", "/a/b.c/..d", "/zu/Türen", "/10.0.0.7:8080",
                                     "/a b"};
    for (const std::string_view path : good) EXPECT_FALSE(find_problem_in_path(path)) << path;
    const std::string_view bad[] = {
        "",      "a",         "a/b",           "/a/",           "//",
        "/a//b", "/.",        "/a/../b",       "/a\n",          "/\x7f",
        "/\xff", "/\xc2\x85", "/\xee\x80\x80", "/\xef\xbf\xbf", "/\xed\xa0\x80"};
    for (const std::string_view path : bad) EXPECT_TRUE(find_problem_in_path(path)) << path;
    EXPECT_TRUE(find_problem_in_path(std::string_view("/a\0b", 4)));
}

TEST(Path, IsLimitedInDepthAndLength) {
    std::string deep;
    for (std::size_t i = 0; i < max_depth; ++i) deep += "/a";
    EXPECT_FALSE(find_problem_in_path(deep));
    EXPECT_TRUE(find_problem_in_path(deep + "/a"));
    EXPECT_FALSE(find_problem_in_path("/" + std::string(max_path_bytes - 1, 'a')));
    EXPECT_TRUE(find_problem_in_path("/" + std::string(max_path_bytes, 'a')));
}

TEST(Path, SplitsIntoComponents) {
    EXPECT_EQ(parent_of("/a"), "/");
    EXPECT_EQ(parent_of("/a/b"), "/a");
    EXPECT_EQ(name_in("/a/b"), "b");
    std::string_view path = "/a/bc";
    EXPECT_EQ(take_part(path), "a");
    EXPECT_EQ(take_part(path), "bc");
    EXPECT_EQ(take_part(path), "");
    path = "/";
    EXPECT_EQ(take_part(path), "");
}

}  // namespace
}  // namespace quorate::registry
