// Lets a query command find a group from a member's configuration file (--config).
#pragma once

#include <boost/program_options.hpp>
#include <string>

namespace quorate::apps {

/// Copies the group, the keys and the discovery options from the file that `map` names as `config`,
/// unless the command line has set them. With --connect, copies only the group and the keys.
/// Returns the address of the member that the file configures, or an empty string if it has no
/// fixed port or is not to be queried. That address is also added to the seeds. Throws Unusable.
std::string add_member_config(boost::program_options::variables_map& map);

}  // namespace quorate::apps
