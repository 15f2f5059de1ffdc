// A page of the manual as its reader takes it: what is to be saved, to be typed, and to be seen.
#pragma once

#include <string>
#include <vector>

namespace quorate::tutorial {

/// A code block. ```LANGUAGE WORD… begins it; what the words mean, the page says in a comment.
struct Block {
    std::string language;
    std::vector<std::string> words;
    std::vector<std::string> lines;

    bool is_file() const { return language != "sh" && language != "text"; }
    /// Commands that a reader sees through before he goes on; else the last one runs on in a
    /// terminal.
    bool runs_to_its_end() const {
        return language == "sh" && (words.empty() || words.front() == "everywhere");
    }
};

/// The blocks from the heading that begins so until the next one, in their order.
std::vector<Block> blocks_of(const std::string& page, const std::string& heading);

}  // namespace quorate::tutorial
