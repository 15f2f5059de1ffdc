#include "apps/common/terminal.h"

#include <cstddef>
#include <ios>
#include <iterator>
#include <random>

#include "support/safe_text.h"

namespace quorate::apps {

namespace {

std::string escape_lines(std::string_view text) {
    std::string shown;
    for (std::size_t at = 0; (at = text.find("\r\n")) != std::string_view::npos;) {
        shown += support::escaped(text.substr(0, at), "\n\t") + "\r\n";
        text.remove_prefix(at + 2);
    }
    return shown + support::escaped(text, "\n\t");
}

}  // namespace

const std::string& own_escape() {
    static const std::string marker = [] {
        std::random_device random;
        return '\x1b' + std::to_string(random()) + '-' + std::to_string(random());
    }();
    return marker;
}

std::string for_terminal(std::string_view text) {
    std::string shown;
    for (std::size_t at = 0; (at = text.find(own_escape())) != std::string_view::npos;) {
        shown += escape_lines(text.substr(0, at)) + '\x1b';
        text.remove_prefix(at + own_escape().size());
    }
    return shown + escape_lines(text);
}

TerminalFilter::TerminalFilter(std::ostream& stream)
    : stream_(stream), target_(stream.rdbuf(this)) {}

TerminalFilter::~TerminalFilter() {
    TerminalFilter::sync();
    stream_.rdbuf(target_);
}

TerminalFilter::int_type TerminalFilter::overflow(int_type character) {
    if (character == traits_type::eof()) return traits_type::not_eof(character);
    {
        const std::scoped_lock lock(mutex_);
        line_ += traits_type::to_char_type(character);
    }
    return character == '\n' && sync() != 0 ? traits_type::eof() : character;
}

int TerminalFilter::sync() {
    const std::scoped_lock lock(mutex_);
    const std::string shown = for_terminal(line_);
    line_.clear();
    const bool is_written = target_->sputn(shown.data(), std::ssize(shown)) == std::ssize(shown);
    return is_written ? target_->pubsync() : -1;
}

}  // namespace quorate::apps
