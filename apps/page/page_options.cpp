#include "apps/page/page_options.h"

namespace quorate::apps::page {

namespace po = boost::program_options;

void add_page_options(po::options_description& described) {
    // clang-format off
    described.add_options()
        ("listen", po::value<std::string>()->default_value(default_address), "address to serve the page on, as HOST:PORT; port 0 picks a free port");
    // clang-format on
}

PageOptions take_page_options(const po::variables_map& map) {
    return {.address = map["listen"].as<std::string>()};
}

}  // namespace quorate::apps::page
