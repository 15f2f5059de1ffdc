#include "apps/member/listen_advice.h"

#include <net/if.h>
#include <strings.h>

#include "support/host_text.h"

namespace quorate::apps {

std::optional<std::string> find_unwanted_loopback(const MemberOptions& member,
                                                  const std::string& endpoint) {
    const std::string bound_host = support::host_in(endpoint);
    if (!member.advertise.empty() || !support::is_loopback(bound_host)) return {};
    const std::string name = support::host_in(member.listen);
    const bool meant = strcasecmp(name.c_str(), "localhost") == 0 || name == "*" ||
                       support::is_numeric_host(name) || if_nametoindex(name.c_str()) != 0;
    if (meant) return {};
    return "--listen: " + name + " resolves to " + bound_host +
           ", a loopback address that other hosts cannot reach: listen on an IP address or an "
           "interface (tcp://eth0:5600), or correct /etc/hosts";
}

}  // namespace quorate::apps
