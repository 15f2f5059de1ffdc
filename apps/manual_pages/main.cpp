// quorate_pages DIRECTORY: a build tool that writes the manual pages and the bash completion script
// into DIRECTORY. Both are installed with the executable.
#include <filesystem>
#include <fstream>
#include <iostream>

#include "apps/manual_pages/bash_completion.h"
#include "apps/manual_pages/manual_page.h"

int main(int argc, char** argv) {
    using namespace quorate::apps;
    if (argc != 2) {
        std::cerr << "usage: quorate_pages DIRECTORY\n";
        return exit_usage;
    }
    const std::filesystem::path directory = argv[1];
    const std::filesystem::path manual = directory / "man1";
    std::filesystem::create_directories(manual);
    bool written = true;
    const auto write = [&](const std::filesystem::path& file, const std::string& text) {
        written &= static_cast<bool>(std::ofstream(file) << text << std::flush);
    };
    write(directory / "quorate", bash_completion());
    write(manual / "quorate.1", overview_page());
    for (const Subcommand& subcommand : subcommands()) {
        write(manual / ("quorate-" + std::string(subcommand.name) + ".1"), manual_page(subcommand));
    }
    if (!written) std::cerr << "quorate_pages: cannot write to " << directory << '\n';
    return written ? exit_ok : exit_output;
}
