// Responds to HTTP requests for /metrics, and adds the exposer_* metrics about those requests.
#pragma once

#include <chrono>
#include <deque>
#include <functional>

#include "http/message.h"

namespace quorate::observe {

/// Not thread-safe: only the HTTP server's thread calls it.
class ScrapeHandler {
public:
    using Collect = std::function<std::string()>;  ///< returns the other metrics as text
    explicit ScrapeHandler(Collect collect) : collect_(std::move(collect)) {}

    http::Response operator()(const http::Request& request);

private:
    using Clock = std::chrono::steady_clock;
    struct Scrape {
        Clock::time_point began;
        double microseconds;
    };
    std::string describe_scrapes(Clock::time_point now) const;

    Collect collect_;
    std::deque<Scrape> recent_;
    double scrapes_ = 0;
    double bytes_ = 0;
    double microseconds_ = 0;
};

}  // namespace quorate::observe
