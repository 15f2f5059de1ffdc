#include "base/endpoint.h"

#include <algorithm>

#include "support/address_lookup.h"
#include "support/number.h"
#include "support/safe_text.h"

namespace quorate::base {

namespace {

constexpr std::string_view scheme = "tcp://";
/// The longest name that DNS knows (RFC 1035, section 2.3.4).
constexpr std::size_t max_host_bytes = 253;

struct Split {
    std::string_view host;
    std::string_view port;
    bool bracketed = false;
};

std::optional<Split> split(std::string_view text) {
    const auto colon = text.rfind(':');
    if (colon == std::string_view::npos) return std::nullopt;
    Split result{text.substr(0, colon), text.substr(colon + 1)};
    std::string_view& host = result.host;
    result.bracketed = host.size() > 2 && host.front() == '[' && host.back() == ']';
    if (result.bracketed) host = host.substr(1, host.size() - 2);
    return result;
}

bool is_host(std::string_view host, bool bracketed) {
    if (host.empty() || host.size() > max_host_bytes) return false;
    const bool colons = host.find(':') != std::string_view::npos;
    if (colons != bracketed) return false;
    return std::all_of(host.begin(), host.end(), [](char c) {
        // Blanks, control characters and what separates the parts of an address are in no host.
        return c > ' ' && c <= '~' &&
               std::string_view("/;[]@,\"'\\").find(c) == std::string_view::npos;
    });
}

}  // namespace

std::string HostPort::text() const {
    const std::string port_text = ":" + std::to_string(port);
    return ipv6() ? "[" + host + "]" + port_text : host + port_text;
}

std::optional<HostPort> parse_host_port(std::string_view text) {
    const auto parts = split(text);
    if (!parts || !is_host(parts->host, parts->bracketed)) return std::nullopt;
    const auto port = support::parse_number<std::uint16_t>(parts->port);
    if (!port) return std::nullopt;
    return HostPort{std::string(parts->host), *port};
}

std::optional<HostPort> parse_partial_address(const std::string& part) {
    if (part.empty()) return HostPort{"*", 0};
    if (part.find_first_not_of("0123456789") == part.npos) return parse_host_port("*:" + part);
    if (part.starts_with(':') && !part.starts_with("::")) return parse_host_port("*" + part);
    if (auto complete = parse_host_port(part)) return complete;
    const bool lacks_brackets = part.find(':') != part.npos && part.front() != '[';
    return parse_host_port((lacks_brackets ? "[" + part + "]" : part) + ":0");
}

std::optional<HostPort> parse_endpoint(std::string_view text) {
    if (!text.starts_with(scheme)) return std::nullopt;
    return parse_host_port(text.substr(scheme.size()));
}

bool is_dialable(std::string_view text) {
    const auto where = parse_endpoint(text);
    return where && where->port != 0;
}

std::optional<Error> find_padded_host(std::string_view option, std::string_view address) {
    const auto parts = split(address.substr(address.starts_with(scheme) ? scheme.size() : 0));
    const auto problem = parts ? support::find_octal_problem(parts->host) : std::nullopt;
    if (!problem) return std::nullopt;
    return Error{ErrorCode::bad_argument, std::string(option) + " (" + support::excerpt(address) +
                                              ") is invalid: " + *problem};
}

}  // namespace quorate::base
