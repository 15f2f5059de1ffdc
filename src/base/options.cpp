#include <algorithm>

#include "base/endpoint.h"
#include "base/option_ranges.h"
#include "base/text.h"
#include "base/wildcard_host.h"
#include "quorate/spec.h"
#include "support/address_lookup.h"
#include "support/safe_text.h"

namespace quorate {

namespace {

/// As the kernel keeps an interface's name (IFNAMSIZ, without the zero).
constexpr std::size_t longest_interface = 15;

bool has_wildcard_host(const std::string& endpoint) {
    return base::is_wildcard_host(base::parse_endpoint(endpoint)->host);
}

/// Returns an error that names a field of MemberOptions, and repeats its value.
Error invalid_option(const std::string& field, const std::string& value, const std::string& valid) {
    return {ErrorCode::bad_argument,
            "MemberOptions::" + field + " (" + support::excerpt(value) + ") must be " + valid};
}

std::optional<Error> find_problem_in_networks(const MemberOptions& options) {
    const auto invalid = [](const std::string& text) {
        return Error{ErrorCode::bad_argument, "MemberOptions::" + text};
    };
    const std::vector<std::string>& further = options.also_advertise;
    if (further.empty()) return std::nullopt;
    if (further.size() > 3) {
        return invalid("also_advertise has " + std::to_string(further.size()) +
                       " endpoints, but the limit is 3");
    }
    for (const std::string& endpoint : further) {
        const std::string named = "also_advertise (" + support::excerpt(endpoint) + ")";
        if (!base::is_dialable(endpoint) || has_wildcard_host(endpoint)) {
            return invalid(named + " must be tcp://HOST:PORT, with a host that is no wildcard " +
                           "and a port from 1 to 65535");
        }
        if (base::parse_endpoint(endpoint)->ipv6() && !base::parse_endpoint(options.listen)->ipv6())
            return invalid(named + " needs IPv6: change MemberOptions::listen to tcp://[::]:PORT");
        if (endpoint == options.advertise || std::ranges::count(further, endpoint) > 1)
            return invalid(named + " is advertised twice: name an endpoint on another network");
    }
    if (!has_wildcard_host(options.listen) || base::parse_endpoint(options.listen)->port == 0) {
        return invalid("also_advertise needs a fixed port on all networks: change " +
                       ("MemberOptions::listen (" + support::excerpt(options.listen)) +
                       ") to tcp://0.0.0.0:PORT");
    }
    return std::nullopt;
}

std::optional<Error> find_padded_address(const MemberOptions& options) {
    const std::pair<const char*, std::vector<std::string>> settings[] = {
        {"MemberOptions::listen", {options.listen}},
        {"MemberOptions::advertise", {options.advertise}},
        {"MemberOptions::also_advertise", options.also_advertise},
        {"MemberOptions::seeds", options.seeds},
        {"MemberOptions::beacon", {options.beacon}}};
    for (const auto& [option, addresses] : settings) {
        for (const std::string& address : addresses) {
            if (auto problem = base::find_padded_host(option, address)) return problem;
        }
    }
    return std::nullopt;
}

std::optional<Error> find_problem_in_addresses(const MemberOptions& options) {
    if (auto problem = find_padded_address(options)) return problem;
    const std::string ports_from = "tcp://HOST:PORT, with a port from ";
    if (!base::parse_endpoint(options.listen))
        return invalid_option("listen", options.listen, ports_from + "0 to 65535");
    if (!options.advertise.empty() && !base::is_dialable(options.advertise))
        return invalid_option("advertise", options.advertise, ports_from + "1 to 65535");
    if (auto problem = find_problem_in_networks(options)) return problem;
    for (const std::string& seed : options.seeds) {
        if (!base::is_dialable(seed))
            return invalid_option("seeds", seed, ports_from + "1 to 65535");
    }
    // A beacon is only a hint, so a member never waits for its name to be resolved.
    const auto beacon = base::parse_host_port(options.beacon);
    if (!options.beacon.empty() &&
        (!beacon || beacon->port == 0 || !support::is_numeric_host(beacon->host))) {
        return invalid_option("beacon", options.beacon,
                              "HOST:PORT with a numeric IP address and a port from 1 to 65535, "
                              "or off (an empty string in the API)");
    }
    if (options.beacon_interface.size() > longest_interface ||
        options.beacon_interface.find('/') != std::string::npos) {
        return invalid_option("beacon_interface", options.beacon_interface,
                              "a network interface name, as listed by `ip link`");
    }
    return std::nullopt;
}

}  // namespace

std::optional<Error> find_problem(const MemberOptions& options) {
    if (auto problem = find_problem_in_addresses(options)) return problem;
    if (auto problem = find_problem(options.security)) return problem;
    if (auto problem = find_problem(options.real_time)) return problem;
    if (options.tie_breaker && options.role != Role::member) {
        return Error{
            ErrorCode::bad_argument,
            "MemberOptions::tie_breaker requires the role member: an observer or a witness "
            "never holds the lease anyway"};
    }
    if (!options.application.empty() && !base::is_name(options.application))
        return invalid_option("application", options.application,
                              "at most 64 printable characters");
    if (options.clock_error && options.clock == ActionClock::group) {
        return Error{
            ErrorCode::bad_argument,
            "MemberOptions::clock_error cannot be used with ActionClock::group: the group clock "
            "measures its own error"};
    }
    return base::find_out_of_range(options);
}

}  // namespace quorate
