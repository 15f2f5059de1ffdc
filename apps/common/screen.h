// Wraps and colours text for a terminal. Only Screen::of() makes system calls.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace quorate::apps {

/// A text colour or style. Each value is its parameter in ECMA-48's SGR (Select Graphic Rendition)
/// escape sequence.
enum class Colour { bold = 1, faint = 2, red = 31, green = 32, yellow = 33, cyan = 36 };

/// The width and colour support of an output stream. The defaults describe a file or a pipe.
struct Screen {
    std::size_t columns = 100;
    bool has_colour = false;

    /// Returns the current width and colour support of `fd`, or the defaults if it is not a
    /// terminal. A terminal gets colour unless NO_COLOR is non-empty or TERM is `dumb`.
    static Screen of(int fd);

    /// Returns `text` in `colour`. Print the result through std::cout or a LineWriter (terminal.h).
    std::string paint(Colour colour, std::string_view text) const;
    /// Wraps the ASCII `text` between words. A number stays on the same line as a following "ms",
    /// or a following "s" that has a space after it. The first line is assumed to start at column
    /// `margin`, and later lines are indented to that column. The result ends with a newline.
    std::string wrap(std::string_view text, std::size_t margin = 0) const;
};

}  // namespace quorate::apps
