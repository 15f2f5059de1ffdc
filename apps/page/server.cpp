#include "apps/page/server.h"

#include <algorithm>
#include <cctype>
#include <set>

#include "apps/page/files.h"
#include "apps/page/listeners.h"
#include "apps/page/text.h"
#include "support/host_text.h"

namespace quorate::apps::page {

namespace {

/// Returns the header lines of every response. The Content-Security-Policy lets the page load only
/// its own files and data, and keeps scripts from turning a string into markup.
std::string common_headers(const Access& access) {
    std::string ancestors = access.embedders.empty() ? " 'none'" : "";
    for (const std::string& each : access.embedders) ancestors += ' ' + each;
    return "Content-Security-Policy: default-src 'none'; script-src 'self'; style-src 'self'; "
           "img-src 'self'; connect-src 'self'; base-uri 'none'; form-action 'none'; "
           "frame-ancestors" +
           ancestors +
           "; require-trusted-types-for 'script'\r\n"
           "X-Content-Type-Options: nosniff\r\n"
           "Cross-Origin-Resource-Policy: same-origin\r\n"
           "Cache-Control: no-store\r\n";
}

std::string type_of(std::string_view name) {
    if (name.ends_with(".html")) return "text/html; charset=utf-8";
    if (name.ends_with(".css")) return "text/css; charset=utf-8";
    return name.ends_with(".svg") ? "image/svg+xml" : "text/javascript; charset=utf-8";
}

/// Returns the value of a Host header in lower case, without its port or a trailing dot.
std::string host_name_of(std::string name) {
    if (!name.ends_with(']')) name = name.substr(0, name.rfind(':'));
    if (name.size() > 1 && name.ends_with('.')) name.pop_back();
    std::ranges::transform(name, name.begin(),
                           [](unsigned char c) { return static_cast<char>(std::tolower(c)); });
    return name;
}

/// Prevents DNS rebinding, in which a malicious site resolves its own name to this server and reads
/// the page through a visitor's browser. A server that is not on the loopback does not know all of
/// its names, so it checks them only if --allow-host lists some.
class HostFilter {
public:
    HostFilter(const Listeners& listeners, const Access& access)
        : names_{"localhost", host_name_of(listeners.host)},
          on_loopback_(listeners.on_loopback),
          is_enabled_(on_loopback_ || !access.hosts.empty()) {
        for (const std::string& each : access.hosts) names_.insert(host_name_of(each));
    }
    /// `name` is empty if the request has no Host header, which browsers always send.
    bool allows(const std::string& name) const {
        if (!is_enabled_ || name.empty() || names_.contains(name)) return true;
        return on_loopback_ ? support::is_loopback(name)
                            : support::is_numeric_host(support::without_brackets(name));
    }

private:
    std::set<std::string> names_;
    bool on_loopback_;
    bool is_enabled_;
};

http::Response respond_to(const http::Request& request, const HostFilter& filter, Board& board) {
    if (const std::string name = host_name_of(request.field("host")); !filter.allows(name)) {
        return {403, "The Host header \"" + as_text(name) +
                         "\" is not allowed. If that is your name for this page or its reverse "
                         "proxy, start quorate page with --allow-host " +
                         as_text(name) + "\n"};
    }
    if (request.method != "GET" && request.method != "HEAD") {
        return {.status = 405,
                .body = "This page is read-only: use GET or HEAD.\n",
                .headers = "Allow: GET, HEAD\r\n"};
    }
    if (request.path == "/data") {
        const auto shown = board.read();
        // A proxy that compresses the response prefixes the tag with W/.
        const bool is_known = request.field("if-none-match").find(shown->tag) != std::string::npos;
        return {is_known ? 304U : 200U, shown->text, "application/json",
                "ETag: " + shown->tag + "\r\n"};
    }
    const std::string path = request.path == "/" ? "/index.html" : request.path;
    for (const File& file : files()) {
        if (path.starts_with('/') && path.substr(1) == file.name)
            return {200, std::string(file.text), type_of(file.name)};
    }
    return {404, "Not found. The page is at /, and its JSON data is at /data.\n"};
}

}  // namespace

Result<Server> start_server(const std::string& address, Board& board, const Access& access) {
    auto listeners = listen_on(address);
    if (!listeners) return listeners.error();
    const auto handler = [&board, filter = HostFilter(*listeners, access),
                          headers = common_headers(access)](const http::Request& request) {
        http::Response response = respond_to(request, filter, board);
        response.headers += headers;
        return response;
    };
    auto http = http::Server::start(std::move(listeners->sockets), handler, {"the web server"});
    if (!http) return http.error();
    std::string url = "http://" + listeners->host + ':' + std::to_string(listeners->port) + '/';
    return Server{std::move(url), std::move(*http)};
}

}  // namespace quorate::apps::page
