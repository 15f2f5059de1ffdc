// Parses the code blocks of a Markdown tutorial: files to save, commands to run, expected output.
#pragma once

#include <string>
#include <vector>

namespace quorate::tutorial {

/// A code block that starts with ```LANGUAGE WORD…. The words select the action:
/// - A file name: save the block to that file.
/// - sh: run the commands to completion. With "everywhere", run them on both hosts.
/// - sh TERMINAL: run the commands in that terminal, and leave the last one running.
/// - text TERMINAL: expect these lines in that terminal. With "without OTHER", stop OTHER first.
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
