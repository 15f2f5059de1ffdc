// Appends one response to a client's output buffer: the reply header, followed by the body.
//
//   AnswerWriter answer(client.out, request.xid, zxid);
//   answer.body().bytes(path);
//   answer.end(Code::ok);          // any other code discards the body
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include "zookeeper/server/protocol.h"
#include "zookeeper/server/records.h"

namespace quorate::zookeeper {

class AnswerWriter {
public:
    AnswerWriter(std::string& out, std::int32_t xid, std::uint64_t zxid)
        : out_(out), writer_(out), frame_(writer_.begin_frame()) {
        writer_.number(xid);
        writer_.long_number(static_cast<std::int64_t>(zxid));
        writer_.number(0);
        body_ = out_.size();
    }
    RecordWriter& body() { return writer_; }
    void end(Code code) {
        if (code != Code::ok) out_.resize(body_);
        end_with_body(code);
    }
    void end_with_body(Code code) {
        writer_.overwrite(body_ - sizeof code, static_cast<std::uint32_t>(code));
        writer_.end_frame(frame_);
    }

private:
    std::string& out_;
    RecordWriter writer_;
    std::size_t frame_;
    std::size_t body_;
};

}  // namespace quorate::zookeeper
