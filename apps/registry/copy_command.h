// `quorate registry copy`: its options, and what it writes. The copy itself is the library's.
#pragma once

#include <boost/program_options.hpp>
#include <string>
#include <vector>

#include "quorate/registry_copy.h"

namespace quorate::apps {

struct CopyCommandOptions {
    CopyOptions copy;
    bool follow = false;
    bool json = false;
};

/// Those that only `copy` takes.
void add_copy_options(boost::program_options::options_description& described);
/// `words`: copy, FROM, TO and perhaps PATH. Reads the files and variables with logins. Throws
/// Unusable.
CopyCommandOptions take_copy_options(const boost::program_options::variables_map& map,
                                     const std::vector<std::string>& words);
/// Returns the exit status.
int run_copy(CopyCommandOptions options);

}  // namespace quorate::apps
