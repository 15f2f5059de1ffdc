#include "apps/page/server.h"

#include <arpa/inet.h>
#include <civetweb.h>
#include <netdb.h>
#include <strings.h>
#include <unistd.h>

#include <cerrno>
#include <charconv>
#include <cstring>
#include <system_error>

#include "apps/common/encoding.h"
#include "apps/page/files.h"
#include "support/address_lookup.h"

namespace quorate::apps::page {

namespace {

/// The Content-Security-Policy. The page may load only its own files and data, and scripts cannot
/// turn a string into markup.
constexpr const char* policy =
    "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; "
    "base-uri 'none'; form-action 'none'; frame-ancestors 'none'; "
    "require-trusted-types-for 'script'";

std::string type_of(std::string_view name) {
    if (name.ends_with(".html")) return "text/html; charset=utf-8";
    if (name.ends_with(".css")) return "text/css; charset=utf-8";
    return name.ends_with(".svg") ? "image/svg+xml" : "text/javascript; charset=utf-8";
}

/// Sends an HTTP response. `headers` holds additional header lines, each ending in CRLF. Returns
/// `status`, as civetweb expects from a handler.
int respond(mg_connection* connection, int status, std::string_view body,
            const std::string& type = "text/plain; charset=utf-8",
            const std::string& headers = "") {
    const std::string head =
        "HTTP/1.1 " + std::to_string(status) + ' ' + mg_get_response_code_text(connection, status) +
        "\r\nContent-Type: " + type + "\r\nContent-Length: " + std::to_string(body.size()) +
        "\r\nContent-Security-Policy: " + policy +
        "\r\nX-Content-Type-Options: nosniff\r\nCross-Origin-Resource-Policy: same-origin"
        "\r\nCache-Control: no-store\r\nConnection: close\r\n" +
        headers + "\r\n";
    mg_write(connection, head.data(), head.size());
    const bool is_head = std::strcmp(mg_get_request_info(connection)->request_method, "HEAD") == 0;
    if (!is_head && status != 304) mg_write(connection, body.data(), body.size());
    return status;
}

std::string without_brackets(const std::string& host) {
    return host.starts_with('[') && host.ends_with(']') ? host.substr(1, host.size() - 2) : host;
}

/// Returns true if `host`, a numeric address, is a loopback address.
bool is_loopback(const std::string& host) {
    in_addr four{};
    if (inet_pton(AF_INET, host.c_str(), &four) == 1) return ntohl(four.s_addr) >> 24 == 127;
    return host == "::1";
}

/// Returns the reason why binding to `where` fails. It repeats the bind, because civetweb does not
/// report the error.
std::string find_why_not(const addrinfo& where) {
    const int fd = socket(where.ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
    const int why = fd >= 0 && bind(fd, where.ai_addr, where.ai_addrlen) == 0 ? 0 : errno;
    if (fd >= 0) close(fd);
    return why != 0 ? std::generic_category().message(why) : "the server did not start";
}

}  // namespace

Result<std::unique_ptr<Server>> Server::start(const std::string& address, Board& board) {
    const std::size_t colon = address.rfind(':');
    const std::string port = address.substr(colon + 1);
    std::uint16_t number = 0;
    const auto [end, problem] = std::from_chars(port.data(), port.data() + port.size(), number);
    if (colon == std::string::npos || colon == 0 || address.find('/') != std::string::npos ||
        problem != std::errc() || end != port.data() + port.size()) {
        return Error{ErrorCode::bad_argument, "invalid --listen " + quoted(address) +
                                                  ": expected HOST:PORT, such as " +
                                                  default_address};
    }
    const auto cannot = [&address](const std::string& why) {
        return Error{ErrorCode::cannot_bind, "cannot listen on " + address + " (--listen): " + why};
    };
    std::unique_ptr<Server> server(new Server(board));
    server->host_ = address.starts_with("*:") ? "0.0.0.0" : address.substr(0, colon);

    const support::AddressLookup lookup(without_brackets(server->host_).c_str(), port.c_str(),
                                        AI_V4MAPPED | AI_ADDRCONFIG);
    if (!lookup) return cannot(lookup.error());
    const addrinfo* const found = &lookup.first();
    char digits[NI_MAXHOST] = "";
    getnameinfo(found->ai_addr, found->ai_addrlen, digits, sizeof digits, nullptr, 0,
                NI_NUMERICHOST);
    server->on_loopback_ = is_loopback(digits);

    const bool six = found->ai_family == AF_INET6;
    const std::string where = (six ? '[' + std::string(digits) + ']' : digits) + ':' + port;
    // A connection occupies a thread until its single response is sent or the request times out.
    const char* options[] = {
        "listening_ports", where.c_str(), "num_threads", "16", "request_timeout_ms", "2000",
        "tcp_nodelay",     "1",           nullptr};
    mg_callbacks callbacks{};
    callbacks.begin_request = [](mg_connection* connection) {
        void* self = mg_get_request_info(connection)->user_data;
        return static_cast<Server*>(self)->answer(connection);
    };
    server->context_ = mg_start(&callbacks, server.get(), options);
    if (server->context_ == nullptr) return cannot(find_why_not(*found));
    mg_server_port bound{};
    mg_get_server_ports(server->context_, 1, &bound);
    server->port_ = bound.port;
    return server;
}

Server::~Server() {
    if (context_ != nullptr) mg_stop(context_);
}

/// Returns true if a request with this Host header may be served. A server on loopback rejects any
/// host other than localhost, a loopback address or `host_`. This prevents DNS rebinding, in which
/// a malicious site resolves its own name to 127.0.0.1 and reads this page through a visitor's
/// browser.
bool Server::is_allowed_host(const char* host_header) const {
    if (!on_loopback_ || host_header == nullptr) return true;
    std::string host = host_header;
    if (!host.ends_with(']')) host = host.substr(0, host.rfind(':'));
    return is_loopback(without_brackets(host)) || strcasecmp(host.c_str(), "localhost") == 0 ||
           strcasecmp(host.c_str(), host_.c_str()) == 0;
}

int Server::answer(mg_connection* connection) {
    const mg_request_info& request = *mg_get_request_info(connection);
    if (!is_allowed_host(mg_get_header(connection, "Host"))) {
        return respond(connection, 403,
                       "Invalid Host header: this server listens on loopback, so use localhost or "
                       "a loopback address.\n");
    }
    if (const std::string_view method = request.request_method;
        method != "GET" && method != "HEAD") {
        return respond(connection, 405, "This page is read-only: use GET or HEAD.\n",
                       "text/plain; charset=utf-8", "Allow: GET, HEAD\r\n");
    }
    std::string_view path = request.local_uri != nullptr ? request.local_uri : "";
    if (path == "/data") {
        const auto shown = board_.read();
        const char* known = mg_get_header(connection, "If-None-Match");
        return respond(connection, known != nullptr && known == shown->tag ? 304 : 200, shown->text,
                       "application/json", "ETag: " + shown->tag + "\r\n");
    }
    if (path == "/") path = "/index.html";
    for (const File& file : files()) {
        if (path.starts_with('/') && path.substr(1) == file.name) {
            return respond(connection, 200, file.text, type_of(file.name));
        }
    }
    return respond(connection, 404,
                   "Not found. The page is at /, and its JSON data is at /data.\n");
}

}  // namespace quorate::apps::page
