#include "apps/common/screen.h"

#include <sys/ioctl.h>
#include <unistd.h>

#include <algorithm>
#include <cctype>
#include <cstdlib>

#include "apps/common/terminal.h"

namespace quorate::apps {

namespace {

std::string_view terminal_setting(const char* name) {
    const char* value = std::getenv(name);  // NOLINT(concurrency-mt-unsafe): no thread sets any
    return value != nullptr ? value : "";
}

/// Returns the length of the first word of `text`. A number and its unit count as one word if the
/// unit is "ms", or "s" with a space after it.
std::size_t end_of_word(std::string_view text) {
    const std::size_t end = std::min(text.find(' '), text.size());
    const bool is_number = end > 0 && std::isdigit(static_cast<unsigned char>(text[end - 1])) != 0;
    const std::string_view rest = text.substr(end);
    const bool has_unit = is_number && (rest.starts_with(" ms") || rest.starts_with(" s "));
    return has_unit ? std::min(text.find(' ', end + 1), text.size()) : end;
}

}  // namespace

Screen Screen::of(int fd) {
    if (isatty(fd) == 0) return {};
    winsize size{};
    const bool has_width = ioctl(fd, TIOCGWINSZ, &size) == 0 && size.ws_col > 0;
    return {has_width ? size.ws_col : std::size_t{80},
            terminal_setting("NO_COLOR").empty() && terminal_setting("TERM") != "dumb"};
}

std::string Screen::paint(Colour colour, std::string_view text) const {
    if (!has_colour) return std::string(text);
    return own_escape() + '[' + std::to_string(static_cast<int>(colour)) + 'm' + std::string(text) +
           own_escape() + "[0m";
}

std::string Screen::wrap(std::string_view text, std::size_t margin) const {
    std::string lines;
    for (std::size_t column = margin; !text.empty();) {
        const std::string_view word = text.substr(0, end_of_word(text));
        text.remove_prefix(std::min(word.size() + 1, text.size()));
        if (column > margin && column + 1 + word.size() > columns) {
            lines += '\n' + std::string(margin, ' ');
            column = margin;
        } else if (column > margin) {
            lines += ' ';
            ++column;
        }
        lines += word;
        column += word.size();
    }
    return lines + '\n';
}

}  // namespace quorate::apps
