#include "page.h"

#include <fstream>
#include <sstream>

namespace quorate::tutorial {

std::vector<Block> blocks_of(const std::string& page, const std::string& heading) {
    std::ifstream file(page);
    std::vector<Block> blocks;
    bool in_step = false;
    bool in_block = false;
    for (std::string line; std::getline(file, line);) {
        const bool fence = line.starts_with("```");
        if (!in_block && line.starts_with("##")) in_step = line.starts_with(heading);
        if (!in_step) continue;
        if (in_block && !fence) blocks.back().lines.push_back(line);
        if (!fence) continue;
        in_block = !in_block;
        if (!in_block) continue;
        Block& block = blocks.emplace_back();
        std::istringstream words(line.substr(3));
        words >> block.language;
        for (std::string word; words >> word;) block.words.push_back(word);
    }
    return blocks;
}

}  // namespace quorate::tutorial
