// Text for people: as wide as their terminal, and with colour there. Pure, but for Screen::of().
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace quorate::apps {

/// The numbers are those of ECMA-48's graphic renditions.
enum class Colour { bold = 1, faint = 2, red = 31, green = 32, yellow = 33, cyan = 36 };

/// As it is by default, it stands for a file or a pipe.
struct Screen {
    std::size_t columns = 100;
    bool has_colour = false;

    /// What `fd` is now. A terminal has colour, unless NO_COLOR is set or TERM is `dumb`.
    static Screen of(int fd);

    std::string paint(Colour colour, std::string_view text) const;
    /// ASCII `text` as lines that end between words, and never between a number and its unit. The
    /// first line goes on from column `margin`, and the others are indented so far.
    std::string wrap(std::string_view text, std::size_t margin = 0) const;
};

}  // namespace quorate::apps
