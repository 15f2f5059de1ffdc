// Parses HTTP/1.x request heads and serializes responses (RFC 9112). Does no I/O.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>

namespace quorate::http {

struct Request {
    std::string method;
    /// Percent-decoded, and without the query, repeated slashes or dot segments
    std::string path;
    /// The header fields, by lower-case name. The values of a repeated field are joined with
    /// commas. The authority of an absolute URI in the request line replaces the field `host`.
    std::map<std::string, std::string> fields;
    /// True if the connection may be reused. False if the client wants to close it, or if the
    /// request has a body: the server parses no bodies, so it could not find the next request.
    bool keep_alive = false;

    /// Returns the field with the lower-case `name`, or an empty string if it is absent.
    std::string field(const std::string& name) const;
    /// Returns true if the comma-separated header field `name` contains `token`. A token with
    /// weight zero, as in "gzip;q=0", counts as absent.
    bool lists(const std::string& name, std::string_view token) const;
};

struct Response {
    unsigned status = 200;
    std::string body;  ///< not sent with status 304 or in response to HEAD
    std::string type = "text/plain; charset=utf-8";
    std::string headers = {};  ///< further header lines, each ending in CRLF
};

/// Returns the size of the request head (request line, headers and empty line) at the start of
/// `input`, or npos if the head is incomplete. Lines may end in a bare LF.
///
/// An illegal control character ends the head early, and parse_request() then rejects it. Otherwise
/// a client of a binary protocol, such as TLS, would hang while the server waits for an empty line.
///
/// To avoid rescanning as `input` grows, pass as `searched` the size that `input` had when the last
/// call returned npos. Pass 0 for a new request.
std::size_t head_size(std::string_view input, std::size_t searched);
/// Returns the request in a head that head_size() has delimited, or nullopt if it is malformed.
std::optional<Request> parse_request(std::string_view head);
std::string serialize(const Response& response, bool keep_alive, bool is_head);

}  // namespace quorate::http
