// The options of `quorate page` that concern its web server.
#pragma once

#include <boost/program_options.hpp>
#include <string>

#include "apps/page/server.h"

namespace quorate::apps::page {

struct PageOptions {
    std::string address = default_address;  ///< where the page is served, as HOST:PORT
    Access access = {};
    bool shows_data = false;  ///< true if --show-data is given
};

/// Adds the options, including the page's own meaning of --listen, to `described`.
void add_page_options(boost::program_options::options_description& described);
/// Returns the values of those options. Throws Unusable if one is invalid.
PageOptions take_page_options(const boost::program_options::variables_map& map);

}  // namespace quorate::apps::page
