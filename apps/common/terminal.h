// The one place at which output for a terminal is escaped. Commands print names and data unchanged,
// through std::cout or a LineWriter, so a pipe or file receives the exact bytes.
#pragma once

#include <mutex>
#include <ostream>
#include <streambuf>
#include <string>
#include <string_view>

namespace quorate::apps {

/// Returns the marker that stands for ESC in the program's own colour sequences. It is random, so
/// that data cannot imitate it.
const std::string& own_escape();

/// Returns `text` with its control characters escaped, except LF, CRLF and tabs, and with ESC in
/// place of each own_escape().
std::string for_terminal(std::string_view text);

/// Passes a stream's output through for_terminal(), line by line, while this object exists.
class TerminalFilter final : private std::streambuf {
public:
    explicit TerminalFilter(std::ostream& stream);
    ~TerminalFilter() override;
    TerminalFilter(const TerminalFilter&) = delete;
    TerminalFilter& operator=(const TerminalFilter&) = delete;

private:
    int_type overflow(int_type character) override;
    int sync() override;

    std::ostream& stream_;
    std::streambuf* const target_;
    /// Guards `line_`. Any thread that writes to std::cerr also flushes std::cout.
    std::mutex mutex_;
    std::string line_;
};

}  // namespace quorate::apps
