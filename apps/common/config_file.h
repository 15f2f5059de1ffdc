// A configuration file: `name = value` lines, as people save and type them. Below `[feeder.A]`
// stands what holds for that group alone. Pure, but for reading.
//
// What is meant beyond doubt is read: a byte order mark, `Group = …`, quotes around a
// value. Where a line could mean two things (a comment behind a value, or a name with a # in it),
// it is refused: nothing becomes part of a value without having been meant. Boost's own reader cuts
// values at every # without a word.
#pragma once

#include <boost/program_options.hpp>
#include <string>
#include <vector>

namespace quorate::apps {

class ConfigFile {
public:
    /// Throws Unusable, with a sentence that names the file and the line.
    ConfigFile(const std::string& file, const boost::program_options::options_description& all);

    /// Those that have a section, in their order. None: the file is about one group.
    std::vector<std::string> groups() const;
    /// What holds for one of them: its section, and of what stands above all sections the rest.
    ConfigFile part_for(const std::string& group) const;
    /// The same options, but for the timing and those of the whole process.
    bool says_the_same(const ConfigFile& other) const;

    /// Puts in what `map` doesn't have from the command line. Throws Unusable.
    void store(boost::program_options::variables_map& map,
               const boost::program_options::options_description& all);
    /// What was said in the command line's words, and where the option that it begins with stands,
    /// if that is in this file.
    std::string locate(const std::string& said) const;

private:
    struct Line {
        std::size_t number = 0;
        std::string section;  ///< the group's name; empty: above all sections
        std::string name;
        std::string value;
    };
    [[noreturn]] void refuse(std::size_t line, const std::string& why) const;
    void read_line(std::size_t number, const std::string& line);
    void begin_section(std::size_t number, const std::string& line);
    std::string read_name(std::size_t number, const std::string& written) const;
    std::string read_value(const Line& line) const;
    std::string read_quoted(const Line& line) const;
    void check_name(const Line& line, const std::string& value) const;
    void check_signs(const Line& line, const std::string& value) const;

    std::string file_;
    std::vector<std::string> names_;  ///< of all options
    std::vector<Line> lines_;
    std::string section_;  ///< that is being read
};

}  // namespace quorate::apps
