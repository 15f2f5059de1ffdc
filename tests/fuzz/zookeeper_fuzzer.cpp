// Fuzzes the ZooKeeper client port with requests, four-letter commands and arbitrary bytes.
#include <algorithm>

#include "tests/fuzz/fuzz.h"
#include "tests/unit/zookeeper/memory_store.h"
#include "zookeeper/server/server.h"

namespace quorate::fuzz {
namespace {

using namespace zookeeper;

struct Served {
    Served() : server(store, settings()) {}
    static Settings settings() {
        Settings chosen;
        chosen.words = {"*"};
        return chosen;
    }
    void turn() {
        do server.turn({});
        while (store.has_work());
    }
    /// Appends the server's pending output for `client` to `heard`. Returns true if the connection
    /// must close.
    bool read(ConnectionId client, std::string& heard) {
        turn();
        const Server::Output output = server.output(client, {});
        heard += output.bytes;
        server.sent(client, output.bytes.size(), {});
        return output.ends;
    }

    MemoryStore store;
    Server server;
};

/// Returns true if `bytes` is a sequence of complete frames of at least `least` bytes each.
bool are_frames(std::string_view bytes, std::int32_t least) {
    while (!bytes.empty()) {
        RecordReader reader(bytes);
        const std::int32_t length = reader.number();
        if (length < least || static_cast<std::size_t>(length) > reader.rest().size()) return false;
        bytes = reader.rest().substr(static_cast<std::size_t>(length));
    }
    return true;
}

void serve(std::string_view bytes, std::size_t piece) {
    Served served;
    const ConnectionId stranger = served.server.connected("10.0.0.7", 4000, {});
    const ConnectionId other = served.server.connected("10.0.0.8", 4000, {});
    const bool is_word = bytes.size() >= 4 && bytes.front() != 0;
    std::string heard;
    bool ended = false;
    while (!ended && !bytes.empty() && served.server.wants_more(stranger)) {
        served.server.receive(stranger, bytes.substr(0, piece), {});
        bytes.remove_prefix(std::min(piece, bytes.size()));
        ended = served.read(stranger, heard);
    }
    require(is_word || are_frames(heard, 16), "a client is sent whole answers");
    if (ended) served.server.disconnected(stranger);
    // The server must still serve other clients.
    served.server.receive(other, "ruok", {});
    std::string answer;
    require(served.read(other, answer) && answer == "imok", "others are answered");
}

}  // namespace
}  // namespace quorate::fuzz

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    using namespace quorate::fuzz;
    const std::string_view bytes = text_of(data, size);
    serve(bytes, bytes.size());
    serve(bytes, 7);
    return 0;
}
