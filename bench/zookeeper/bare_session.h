// A minimal ZooKeeper client session that uses as little CPU as possible, so that the benchmark
// measures the server. It uses one thread, one write for all pending requests, and one read for all
// available responses.
//
//   BareSession session("127.0.0.1:2181");
//   const Samples took = session.read("/bench", {.outstanding = 64, .until = in_a_second});
//
// Exits the process if the server rejects a request or closes the connection.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "bench/samples.h"

namespace quorate::bench {

class BareSession {
public:
    struct Load {
        std::uint64_t outstanding;
        std::int64_t until;  ///< when to stop sending requests, as a monotonic_ns() value
    };

    explicit BareSession(const std::string& server);
    ~BareSession();
    BareSession(const BareSession&) = delete;
    BareSession& operator=(const BareSession&) = delete;

    /// Reads a node's data repeatedly. Returns the latency of each request.
    Samples read(std::string_view node, Load load);
    /// Writes a node's data repeatedly. Returns the latency of each request.
    Samples write(std::string_view node, std::string_view data, Load load);

private:
    Samples repeat(const std::string& request, Load load);
    void send(std::string_view bytes) const;
    /// Blocks until bytes arrive, consumes all complete responses, and returns their number.
    std::size_t take_answers();

    int connection_;
    bool connected_ = false;
    std::vector<char> buffer_;
    std::size_t held_ = 0;  ///< bytes of an incomplete response at the start of `buffer_`
};

}  // namespace quorate::bench
