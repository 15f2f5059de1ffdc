// The options of Coordinator::serve_registry().
#include "members.h"

namespace quorate::testing {
namespace {

TEST(ServedRegistry, rejects_an_invalid_option_and_names_it_in_the_error) {
    Room room(1);
    const auto problem_with = [&](ServeOptions options) -> std::string {
        options.host = "127.0.0.1";
        options.port = 0;
        const auto port = room[0].coordinator.serve_registry(room[0].group, options);
        if (port) return "";
        EXPECT_EQ(port.error().code, ErrorCode::bad_argument);
        return port.error().message;
    };
    for (const std::size_t bytes : {std::size_t{0}, (std::size_t{16} << 20) + 1}) {
        EXPECT_NE(problem_with({.most_request_bytes = bytes}).find("most_request_bytes"),
                  std::string::npos);
    }
    EXPECT_NE(
        problem_with({.needed_schemes = {"digest", "sasl"}}).find("unsupported scheme \"sasl\""),
        std::string::npos);
    EXPECT_EQ(
        problem_with({.most_request_bytes = 16 << 20, .needed_schemes = {"digest", "x509", "ip"}}),
        "");
}

TEST(ServedRegistry, reports_serving_despite_a_small_message_limit) {
    std::vector<ServeStatus> told;
    Room room(1, [](CoordinatorOptions& options) { options.message_bytes = 1000; });
    ServeOptions options{.host = "127.0.0.1", .port = 0};
    options.on_status = [&](const ServeStatus& status) { told.push_back(status); };
    ASSERT_TRUE(room[0].coordinator.serve_registry(room[0].group, options));
    ASSERT_TRUE(room.await([&] { return !told.empty() && told.back().serves; }));
    EXPECT_EQ(told.back().sentence, "serves clients as a standalone server");
}

}  // namespace
}  // namespace quorate::testing
