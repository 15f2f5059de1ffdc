// Gives access to the files in web/, which the build embeds in the executable (embed.cmake).
#pragma once

#include <span>
#include <string_view>

namespace quorate::apps::page {

struct File {
    std::string_view name;
    std::string_view text;
};

std::span<const File> files();

}  // namespace quorate::apps::page
