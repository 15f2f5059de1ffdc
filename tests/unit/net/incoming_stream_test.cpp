// IncomingStream reassembles frames from arbitrary chunks, and rejects oversized or invalid frames.
#include "net/transport/incoming_stream.h"

#include <gtest/gtest.h>
#include <sys/socket.h>

#include "base/random.h"
#include "net/security/null_mechanism.h"

namespace quorate::net {
namespace {

using namespace std::string_literals;

class Stream : public testing::Test {
protected:
    Stream() {
        int ends[2] = {-1, -1};
        EXPECT_EQ(socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0, ends), 0);
        sender_ = Fd(ends[0]);
        stream_.emplace(Fd(ends[1]), std::make_unique<NullMechanism>(false), 7, base::Nanos{});
    }
    void say(std::string_view bytes) const {
        ASSERT_EQ(send(sender_.get(), bytes.data(), bytes.size(), 0),
                  static_cast<ssize_t>(bytes.size()));
    }
    bool read(std::size_t frames = 1000) {
        IncomingStream::ReadBudget allowance{frames, 1 << 20, 5000, dropped_};
        return stream_->read(scratch_, allowance, events_);
    }
    std::vector<std::string> frames() const {
        std::vector<std::string> all;
        for (const auto& event : events_) {
            all.push_back(std::get<io::FrameArrived>(event).bytes.str());
        }
        return all;
    }
    static std::string opening() {
        std::string words = "\xff\0\0\0\0\0\0\0\1\x7f\3\0NULL"s;
        words.resize(64, '\0');
        zmtp::put_command(words, NullMechanism(true).begin());
        return words;
    }
    static std::string frame_of(std::string_view text, char flags = 0) {
        char header[zmtp::longest_header];
        const std::size_t length = zmtp::write_header(header, text.size());
        header[0] = static_cast<char>(header[0] | flags);
        return std::string(header, length) + std::string(text);
    }

    Fd sender_;
    std::optional<IncomingStream> stream_;
    std::vector<char> scratch_ = std::vector<char>(4096);
    std::vector<io::TransportEvent> events_;
    io::UnseenDrops dropped_;
};

TEST_F(Stream, ReassemblesFramesFromArbitraryChunks) {
    base::Random random(1);
    std::string bytes = opening();
    std::vector<std::string> sent;
    for (int i = 0; i < 200; ++i) {
        sent.emplace_back(random.one_in(5) ? random.below(5000) : random.below(30),
                          static_cast<char>('a' + i % 26));
        bytes += frame_of(sent.back());
    }
    for (std::size_t at = 0; at < bytes.size();) {
        const std::size_t part =
            random.one_in(3) ? random.below(4) : random.below(random.one_in(3) ? 9000 : 40);
        say(std::string_view(bytes).substr(at, part));
        at += std::min(part, bytes.size() - at);
        ASSERT_TRUE(read(1 + random.below(5)));
        while (stream_->has_more()) ASSERT_TRUE(read(1 + random.below(5)));
    }
    ASSERT_TRUE(read());  // the previous read may have hit its frame limit with bytes unread
    EXPECT_EQ(frames(), sent);
}

TEST_F(Stream, ReadsAtMostTheAllowedNumberOfFramesPerCall) {
    say(opening() + frame_of("one") + frame_of("two") + frame_of("three"));
    ASSERT_TRUE(read(2));
    EXPECT_EQ(frames(), (std::vector<std::string>{"one", "two"}));
    EXPECT_TRUE(stream_->has_more());
    ASSERT_TRUE(read(2));
    EXPECT_EQ(frames().back(), "three");
    EXPECT_FALSE(stream_->has_more());
}

TEST_F(Stream, DropsMultipartFramesAndCommands) {
    constexpr char more = 1;
    constexpr char command = 4;
    say(opening() + frame_of("a part", more) + frame_of("the last") + frame_of("\4PING", command) +
        frame_of("whole"));
    ASSERT_TRUE(read());
    EXPECT_EQ(frames(), std::vector<std::string>{"whole"});
    EXPECT_EQ(dropped_, io::UnseenDrops{.several_parts = 1});
}

TEST_F(Stream, ClosesOnAnOversizedFrame) {
    say(opening() + frame_of("whole") + frame_of(std::string(5001, 'x')));
    EXPECT_FALSE(read());
    EXPECT_EQ(frames(), std::vector<std::string>{"whole"});
}

TEST_F(Stream, AllocatesOnlyForReceivedBytes) {
    const std::string frame = frame_of(std::string(5000, 'x'));
    say(opening() + frame.substr(0, zmtp::longest_header));
    ASSERT_TRUE(read());
    EXPECT_EQ(stream_->held(), 0u) << "anybody can claim a length";
    say(frame.substr(zmtp::longest_header, 100));
    ASSERT_TRUE(read());
    EXPECT_LE(stream_->held(), 512u);
    say(frame.substr(zmtp::longest_header + 100));
    ASSERT_TRUE(read());
    EXPECT_EQ(stream_->held(), 0u);
    EXPECT_EQ(frames(), std::vector<std::string>{std::string(5000, 'x')});
}

TEST_F(Stream, DoesNotWaitForeverForTheRestOfAFrame) {
    const std::string frame = frame_of(std::string(5000, 'x'));
    int seconds = 0;
    for (say(opening()); seconds < 100; ++seconds) {
        ASSERT_TRUE(read());
        ASSERT_TRUE(stream_->keeps_up()) << "no frame has begun";
    }
    say(frame.substr(0, 100));
    ASSERT_TRUE(read());
    for (seconds = 0; stream_->keeps_up() && seconds < 100; ++seconds) continue;
    EXPECT_GT(seconds, 20);
    EXPECT_LT(seconds, 40);
}

TEST_F(Stream, WaitsForAFrameThatComesOverASlowLink) {
    const std::string text(5000, 'x');
    const std::string frame = frame_of(text);
    say(opening());
    for (std::size_t at = 0; at < frame.size(); at += 10) {
        say(frame.substr(at, 10));
        ASSERT_TRUE(read());
        for (int second = 0; second < 10; ++second) ASSERT_TRUE(stream_->keeps_up()) << at;
    }
    EXPECT_EQ(frames(), std::vector<std::string>{text});
}

TEST_F(Stream, DoesNotReportASlowSenderWhileTheSocketHasUnreadBytes) {
    say(opening() + frame_of(std::string(5000, 'x')).substr(0, 100));
    ASSERT_TRUE(read());
    say(std::string(20'000, 'x'));
    for (int second = 0; second < 100; ++second) {
        ASSERT_TRUE(stream_->keeps_up());
        EXPECT_FALSE(stream_->lags());
    }
}

TEST_F(Stream, ReportsTheBufferSizeOfAPartialFrame) {
    constexpr std::size_t mib = 1 << 20;
    const std::string begun = frame_of(std::string(3 * mib, 'x')).substr(0, mib);
    say(opening());
    for (std::size_t at = 0; at < begun.size(); at += 4096) {
        say(std::string_view(begun).substr(at, 4096));
        IncomingStream::ReadBudget allowance{1, mib, 4 * mib, dropped_};
        ASSERT_TRUE(stream_->read(scratch_, allowance, events_));
    }
    EXPECT_EQ(stream_->held(), 3 * mib);
    EXPECT_EQ(stream_->needs(), 0u);
}

TEST_F(Stream, CopiesAtMostAQuarterOfAFrameWhenItsBufferGrows) {
    constexpr std::size_t size = 1'600'000;
    const std::string frame = frame_of(std::string(size, 'x'));
    say(opening());
    for (std::size_t at = 0; at < size / 2; at += 4096) {
        say(std::string_view(frame).substr(at, 4096));
        IncomingStream::ReadBudget allowance{1, size, size, dropped_};
        ASSERT_TRUE(stream_->read(scratch_, allowance, events_));
        const std::size_t room = size - stream_->needs();
        ASSERT_TRUE(room == size || room <= size / 4) << room;
    }
}

TEST_F(Stream, DeliversTheLastFrameBeforeEndOfStream) {
    say(opening() + frame_of("last words"));
    sender_ = Fd();
    while (read()) continue;
    EXPECT_EQ(frames(), std::vector<std::string>{"last words"});
}

}  // namespace
}  // namespace quorate::net
