#include "observe/scrape_handler.h"

#include <strings.h>
#ifdef QUORATE_HAS_ZLIB
#include <zlib.h>
#endif

#include <algorithm>
#include <cmath>

#include "observe/exposition.h"

namespace quorate::observe {

namespace {

/// The quantiles of exposer_request_latencies cover the scrapes of the last `quantile_window`, but
/// at most the newest `max_recent_scrapes`.
constexpr std::chrono::seconds quantile_window{60};
constexpr std::size_t max_recent_scrapes = 256;

/// Compresses the body. Leaves the response unchanged if that fails or the build lacks zlib.
void apply_gzip([[maybe_unused]] http::Response& response) {
#ifdef QUORATE_HAS_ZLIB
    constexpr int gzip_window = MAX_WBITS + 16;
    constexpr int memory_level = 8;
    z_stream stream{};
    if (deflateInit2(&stream, Z_DEFAULT_COMPRESSION, Z_DEFLATED, gzip_window, memory_level,
                     Z_DEFAULT_STRATEGY) != Z_OK) {
        return;
    }
    std::string packed(deflateBound(&stream, response.body.size()), '\0');
    stream.next_in = reinterpret_cast<Bytef*>(response.body.data());
    stream.avail_in = static_cast<uInt>(response.body.size());
    stream.next_out = reinterpret_cast<Bytef*>(packed.data());
    stream.avail_out = static_cast<uInt>(packed.size());
    if (deflate(&stream, Z_FINISH) == Z_STREAM_END) {
        response.body.assign(packed, 0, stream.total_out);
        response.headers += "Content-Encoding: gzip\r\n";
    }
    deflateEnd(&stream);
#endif
}

}  // namespace

http::Response ScrapeHandler::operator()(const http::Request& request) {
    // Accept every path that starts with /metrics, ignoring case, because scrapers may be
    // configured with a variant such as /metrics/.
    constexpr std::string_view route = "/metrics";
    if (strncasecmp(request.path.c_str(), route.data(), route.size()) != 0)
        return {404, "Not found. The metrics are at /metrics.\n"};
    if (request.method != "GET" && request.method != "HEAD") {
        return {.status = 405,
                .body = "The metrics are read-only: use GET or HEAD.\n",
                .headers = "Allow: GET, HEAD\r\n"};
    }
    const Clock::time_point began = Clock::now();
    http::Response response{200, describe_scrapes(began) + collect_()};
    if (request.lists("accept-encoding", "gzip")) apply_gzip(response);
    if (request.method == "HEAD") return response;

    const std::chrono::duration<double, std::micro> taken = Clock::now() - began;
    if (recent_.size() == max_recent_scrapes) recent_.pop_front();
    recent_.push_back({began, std::floor(taken.count())});
    scrapes_ += 1;
    bytes_ += static_cast<double>(response.body.size());
    microseconds_ += recent_.back().microseconds;
    return response;
}

std::string ScrapeHandler::describe_scrapes(Clock::time_point now) const {
    Exposition all;
    all.add({"exposer_transferred_bytes_total", "Total size of the bodies of all scrape responses.",
             "counter"},
            bytes_);
    all.add({"exposer_scrapes_total", "Number of scrapes served.", "counter"}, scrapes_);
    const Metric latencies{"exposer_request_latencies",
                           "Microseconds taken to prepare a scrape response.", "summary"};
    all.add(latencies, scrapes_, {}, "_count");
    all.add(latencies, microseconds_, {}, "_sum");
    std::vector<double> sorted;
    for (const Scrape& each : recent_) {
        if (now - each.began <= quantile_window) sorted.push_back(each.microseconds);
    }
    std::sort(sorted.begin(), sorted.end());
    for (const unsigned percent : {50U, 90U, 99U}) {
        all.add(latencies, sorted.empty() ? std::nan("") : sorted[sorted.size() * percent / 100],
                {{"quantile", metric_number(percent / 100.0)}});
    }
    return all.text();
}

}  // namespace quorate::observe
