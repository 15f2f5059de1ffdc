#include "http/message.h"

#include <algorithm>
#include <charconv>

#include "support/trim.h"

namespace quorate::http {

namespace {

constexpr std::size_t npos = std::string_view::npos;

/// Removes the text up to the first `separator` from `rest`, and returns it without the separator.
std::string_view take_until(std::string_view& rest, char separator) {
    const std::string_view first = rest.substr(0, rest.find(separator));
    rest.remove_prefix(std::min(first.size() + 1, rest.size()));
    return first;
}

std::string_view take_line(std::string_view& rest) {
    std::string_view line = take_until(rest, '\n');
    if (line.ends_with('\r')) line.remove_suffix(1);
    return line;
}

/// Converts ASCII letters to lower case. Unlike std::tolower, it does not depend on the locale.
std::string lower_case(std::string_view text) {
    std::string lower(text);
    for (char& each : lower) {
        if (each >= 'A' && each <= 'Z') each = static_cast<char>(each - 'A' + 'a');
    }
    return lower;
}

bool is_token(std::string_view text) {
    constexpr std::string_view allowed = "abcdefghijklmnopqrstuvwxyz0123456789!#$%&'*+-.^_`|~";
    return !text.empty() && lower_case(text).find_first_not_of(allowed) == npos;
}

std::string percent_decoded(std::string_view text) {
    std::string decoded;
    while (!text.empty()) {
        unsigned char byte = 0;
        const char* const at = text.data();
        const bool is_escape = text.size() >= 3 && *at == '%' &&
                               std::from_chars(at + 1, at + 3, byte, 16).ptr == at + 3;
        decoded += is_escape ? static_cast<char>(byte) : *at;
        text.remove_prefix(is_escape ? 3 : 1);
    }
    return decoded;
}

/// Returns the normalized path of a request target (see Request::path). Repeated slashes are
/// collapsed, because a reverse proxy can produce them when it strips a path prefix.
std::string path_of(std::string_view target) {
    std::string decoded = percent_decoded(take_until(target, '?'));
    if (!decoded.starts_with('/')) return decoded;
    std::string path;
    for (std::string_view rest = decoded; !rest.empty();) {
        const std::string_view segment = take_until(rest, '/');
        if (segment == "..") {
            if (!path.empty()) path.resize(path.rfind('/'));
        } else if (!segment.empty() && segment != ".") {
            path.append("/").append(segment);
        }
    }
    if (path.empty() || decoded.ends_with('/')) path += '/';
    return path;
}

/// Removes the scheme and the authority from a target in absolute form (RFC 9112, 3.2.2), and
/// returns the authority. Returns nullopt for any other target.
std::optional<std::string_view> take_authority(std::string_view& target) {
    const std::size_t colon = target.find("://");
    const std::string scheme = colon == npos ? "" : lower_case(target.substr(0, colon));
    if (scheme != "http" && scheme != "https") return std::nullopt;
    target.remove_prefix(colon + 3);
    const std::string_view authority = target.substr(0, target.find_first_of("/?"));
    target.remove_prefix(authority.size());
    if (!target.starts_with('/')) target = "/";
    return authority;
}

/// Returns false if `authority` lacks a host, or has a user name (RFC 9110, 4.2.1 and 4.2.4).
bool is_valid_authority(std::string_view authority) {
    return !authority.empty() && authority.front() != ':' && authority.find('@') == npos;
}

const char* reason_of(unsigned status) {
    switch (status) {
        case 200:
            return "OK";
        case 304:
            return "Not Modified";
        case 400:
            return "Bad Request";
        case 403:
            return "Forbidden";
        case 404:
            return "Not Found";
        case 405:
            return "Method Not Allowed";
        case 431:
            return "Request Header Fields Too Large";
        default:
            return "";
    }
}

}  // namespace

std::string Request::field(const std::string& name) const {
    const auto found = fields.find(name);
    return found == fields.end() ? "" : found->second;
}

bool Request::lists(const std::string& name, std::string_view token) const {
    const std::string value = lower_case(field(name));
    for (std::string_view rest = value; !rest.empty();) {
        std::string_view item = take_until(rest, ',');
        if (support::trimmed(take_until(item, ';')) != token) continue;
        const std::string_view weight = support::trimmed(item);
        return !weight.starts_with("q=0") || weight.find_first_of("123456789") != npos;
    }
    return false;
}

std::size_t head_size(std::string_view input, std::size_t searched) {
    for (std::size_t size = searched + 1; size <= input.size(); ++size) {
        const std::string_view head = input.substr(0, size);
        const auto last = static_cast<unsigned char>(head.back());
        if (last == '\n') {
            if (head.ends_with("\n\n") || head.ends_with("\n\r\n")) return size;
        } else if ((last < ' ' && last != '\r' && last != '\t') ||
                   (size > 1 && head[size - 2] == '\r')) {
            return size;
        }
    }
    return npos;
}

std::optional<Request> parse_request(std::string_view head) {
    if (!head.ends_with('\n')) return std::nullopt;
    Request request;
    std::string_view line = take_line(head);
    if (line.empty()) line = take_line(head);
    request.method = take_until(line, ' ');
    std::string_view target = take_until(line, ' ');
    const std::optional<std::string_view> authority = take_authority(target);
    if (authority && !is_valid_authority(*authority)) return std::nullopt;
    request.path = path_of(target);
    const bool is_1_1 = line == "HTTP/1.1";
    if (!is_token(request.method) || request.path.empty() || (!is_1_1 && line != "HTTP/1.0"))
        return std::nullopt;

    std::string* value = nullptr;
    for (line = take_line(head); !line.empty(); line = take_line(head)) {
        const bool is_folded = value != nullptr && (line.front() == ' ' || line.front() == '\t');
        if (!is_folded) {
            if (line.find(':') == npos) return std::nullopt;
            const std::string name = lower_case(take_until(line, ':'));
            if (!is_token(name) || (name == "host" && request.fields.contains(name)))
                return std::nullopt;
            value = &request.fields[name];
        }
        if (!value->empty()) *value += is_folded ? ' ' : ',';
        *value += support::trimmed(line);
    }
    if (authority) request.fields["host"] = *authority;
    const bool has_body = request.fields.contains("transfer-encoding") ||
                          request.field("content-length").find_first_not_of('0') != npos;
    request.keep_alive = !has_body && !request.lists("connection", "close") &&
                         (is_1_1 || request.lists("connection", "keep-alive"));
    return request;
}

std::string serialize(const Response& response, bool keep_alive, bool is_head) {
    std::string text = "HTTP/1.1 " + std::to_string(response.status) + ' ' +
                       reason_of(response.status) + "\r\nContent-Type: " + response.type +
                       "\r\nContent-Length: " + std::to_string(response.body.size()) +
                       "\r\nConnection: " + (keep_alive ? "keep-alive" : "close") + "\r\n" +
                       response.headers + "\r\n";
    if (!is_head && response.status != 304) text += response.body;
    return text;
}

}  // namespace quorate::http
