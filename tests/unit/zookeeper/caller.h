// A test client that encodes requests and decodes responses field by field.
//
//   Plant plant;
//   Caller caller(plant);
//   caller.greet();
//   caller.ask(Operation::create, create_body("/a", "x"));
//   EXPECT_EQ(caller.next().code, Code::ok);
#pragma once

#include <gtest/gtest.h>

#include <string>
#include <string_view>

#include "tests/unit/zookeeper/memory_store.h"
#include "zookeeper/server/server.h"

namespace quorate::zookeeper {

/// A store and a server that share a simulated clock.
struct Plant {
    explicit Plant(Settings settings = {}) : server(store, std::move(settings)) {}
    /// Runs the server until the store has no more work.
    void turn() {
        do server.turn(now);
        while (store.has_work());
    }
    void pass(base::Nanos time) {
        now += time;
        store.pass(time);
        turn();
    }

    MemoryStore store;
    Server server;
    base::Nanos now{};
};

/// A response or watch event that a client received.
struct Heard {
    std::int32_t xid = 0;
    std::int64_t zxid = 0;
    Code code = Code::ok;
    std::string body;
    RecordReader reader() const { return RecordReader(body); }
};

class Caller {
public:
    explicit Caller(Plant& plant, std::string_view address = "10.0.0.7")
        : plant_(plant), id_(plant.server.connected(address, 4000, plant.now)) {}

    void write(std::string_view bytes) { plant_.server.receive(id_, bytes, plant_.now); }
    /// Whether the connect request omits the read-only flag or sets it.
    enum class ReadOnly { unknown, accepted };
    void greet(Session wanted = {}, std::int64_t seen = 0, ReadOnly read_only = ReadOnly::unknown) {
        std::string greeting;
        RecordWriter writer(greeting);
        const std::size_t frame = writer.begin_frame();
        writer.number(0);
        writer.long_number(seen);
        const auto ms = std::chrono::duration_cast<std::chrono::milliseconds>(wanted.timeout);
        writer.number(ms.count() > 0 ? static_cast<std::int32_t>(ms.count()) : 10'000);
        writer.long_number(static_cast<std::int64_t>(wanted.id));
        writer.bytes({wanted.password.data(), wanted.password.size()});
        if (read_only == ReadOnly::accepted) writer.flag(true);
        writer.end_frame(frame);
        write(greeting);
        plant_.turn();
        take();
        if (got_.size() < 4) return;
        RecordReader reader(got_);
        reader.number();  // length
        reader.number();  // version
        session.timeout = std::chrono::milliseconds(reader.number());
        session.id = static_cast<SessionId>(reader.long_number());
        const std::string_view password = reader.buffer();
        password.copy(session.password.data(), session.password.size());
        only_reads = read_only == ReadOnly::accepted && reader.flag();
        got_.erase(0, got_.size() - reader.rest().size());
    }
    /// Sends a request and returns its xid.
    std::int32_t ask(Operation operation, std::string_view body) {
        write(request(operation, body, ++xid_));
        return xid_;
    }
    static std::string request(Operation operation, std::string_view body, std::int32_t xid) {
        std::string frame;
        RecordWriter writer(frame);
        const std::size_t at = writer.begin_frame();
        writer.number(xid);
        writer.number(static_cast<std::int32_t>(operation));
        writer.append(body);
        writer.end_frame(at);
        return frame;
    }
    bool has_more() {
        take();
        return !got_.empty();
    }
    /// Returns the next response or watch event.
    Heard next() {
        take();
        RecordReader reader(got_);
        const auto size = static_cast<std::size_t>(reader.number());
        Heard heard;
        heard.xid = reader.number();
        heard.zxid = reader.long_number();
        heard.code = static_cast<Code>(reader.number());
        EXPECT_FALSE(reader.broken()) << "nothing came";
        if (reader.broken()) return heard;
        heard.body = reader.rest().substr(0, size - 16);
        got_.erase(0, 4 + size);
        return heard;
    }
    /// Returns and consumes all received bytes, unparsed.
    std::string text() {
        take();
        return std::exchange(got_, {});
    }
    /// Stops reading from the connection.
    void sleep() { reads_ = false; }
    bool is_over() {
        take();
        return over_;
    }
    /// Sends a request and returns the next response or watch event.
    Heard call(Operation operation, std::string_view body) {
        ask(operation, body);
        plant_.turn();
        return next();
    }

    Session session;
    bool only_reads = false;
    ConnectionId id() const { return id_; }

private:
    void take() {
        if (!reads_ || over_) return;
        plant_.turn();
        const Server::Output output = plant_.server.output(id_, plant_.now);
        got_ += output.bytes;
        over_ = output.ends;
        plant_.server.sent(id_, output.bytes.size(), plant_.now);
        if (over_) plant_.server.disconnected(id_);
    }

    Plant& plant_;
    ConnectionId id_;
    std::string got_;
    std::int32_t xid_ = 0;
    bool reads_ = true;
    bool over_ = false;
};

inline std::string path_body(std::string_view path, bool watch = false) {
    std::string body;
    RecordWriter writer(body);
    writer.bytes(path);
    writer.flag(watch);
    return body;
}

/// Returns the body of a create request. The default ACL grants all permissions to world:anyone.
inline std::string create_body(std::string_view path, std::string_view data = {},
                               std::int32_t mode = 0, std::string_view scheme = "world",
                               std::string_view id = "anyone", std::int32_t rights = 31) {
    std::string body;
    RecordWriter writer(body);
    writer.bytes(path);
    writer.bytes(data);
    writer.number(1);
    writer.number(rights);
    writer.bytes(scheme);
    writer.bytes(id);
    writer.number(mode);
    return body;
}

inline std::string set_body(std::string_view path, std::string_view data,
                            std::int32_t version = -1) {
    std::string body;
    RecordWriter writer(body);
    writer.bytes(path);
    writer.bytes(data);
    writer.number(version);
    return body;
}

inline std::string remove_body(std::string_view path, std::int32_t version = -1) {
    std::string body;
    RecordWriter writer(body);
    writer.bytes(path);
    writer.number(version);
    return body;
}

}  // namespace quorate::zookeeper
