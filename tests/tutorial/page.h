// Parses the code blocks of a Markdown tutorial: files to save, commands to run, expected output.
#pragma once

#include <string>
#include <vector>

namespace quorate::tutorial {

/// A code block that starts with ```LANGUAGE WORD…. A comment in docs/tutorials/tutorial.md
/// explains the WORD arguments.
struct Block {
    std::string language;
    std::vector<std::string> words;
    std::vector<std::string> lines;

    bool is_file() const { return language != "sh" && language != "text"; }
    /// Returns true for commands that finish before the reader continues. In other shell blocks,
    /// the last command keeps running in a terminal.
    bool runs_to_its_end() const {
        return language == "sh" && (words.empty() || words.front() == "everywhere");
    }
};

/// Returns the blocks of the section whose heading starts with `heading`, in order.
std::vector<Block> blocks_of(const std::string& page, const std::string& heading);

}  // namespace quorate::tutorial
