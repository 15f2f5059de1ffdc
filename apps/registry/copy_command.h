// The options and output of `quorate registry copy`. The library's copy_registry() does the
// copying.
#pragma once

#include <boost/program_options.hpp>
#include <optional>
#include <string>
#include <vector>

#include "quorate/registry_copy.h"

namespace quorate::apps {

struct CopyCommandOptions {
    CopyOptions copy;
    bool follow = false;
    bool json = false;
};

/// Adds the options that only `registry copy` accepts.
void add_copy_options(boost::program_options::options_description& described);
/// Returns an error message if `options` tries to pass a password, and otherwise nullopt. The
/// message does not repeat the password.
std::optional<std::string> find_password_option(const std::vector<std::string>& options);
/// Builds the options from `map` and from `words` (copy FROM TO [PATH]). Also reads credentials
/// from files and environment variables. Throws Unusable for invalid input.
CopyCommandOptions take_copy_options(const boost::program_options::variables_map& map,
                                     const std::vector<std::string>& words);
/// Runs the copy, prints its report, and returns the exit status.
int run_copy(CopyCommandOptions options);

}  // namespace quorate::apps
