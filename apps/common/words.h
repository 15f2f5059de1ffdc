// Splits a command of `quorate member` into words, and decodes its data arguments. Performs no I/O.
#pragma once

#include <algorithm>
#include <optional>
#include <string>
#include <string_view>

namespace quorate::apps {

inline constexpr std::string_view blanks = " \t\r";

/// A cursor over the unread part of a line. It does not own the text.
class Words {
public:
    explicit Words(std::string_view text) : text_(text) {}

    std::string_view next() {
        skip_blanks();
        const std::size_t end = std::min(text_.find_first_of(blanks), text_.size());
        const std::string_view word = text_.substr(0, end);
        text_.remove_prefix(end);
        return word;
    }
    /// Like next(), but also accepts a word in double quotes, which may contain spaces. Returns
    /// nullopt if the closing quote is missing or is directly followed by more text.
    std::optional<std::string> next_name() {
        skip_blanks();
        if (!text_.starts_with('"')) return std::string(next());
        const std::size_t end = text_.find('"', 1);
        if (end == std::string_view::npos) return std::nullopt;
        const bool alone = end + 1 == text_.size() || blanks.find(text_[end + 1]) != blanks.npos;
        if (!alone) return std::nullopt;
        std::string name(text_.substr(1, end - 1));
        text_.remove_prefix(end + 1);
        return name;
    }
    /// Returns the rest of the line verbatim, without the one separator that follows the last word
    /// read. The result may therefore contain, or begin with, spaces.
    std::string remaining_text() const {
        return std::string(text_.empty() ? text_ : text_.substr(1));
    }
    bool at_quote() {
        skip_blanks();
        return text_.starts_with('"');
    }
    bool at_end() {
        skip_blanks();
        return text_.empty();
    }

private:
    void skip_blanks() {
        text_.remove_prefix(std::min(text_.find_first_not_of(blanks), text_.size()));
    }
    std::string_view text_;
};

/// Returns the decoded bytes if `text` has the form {"base64": "…"}, which is how binary data
/// appears in printed events. Returns nullopt if the value of "base64" is not a valid base64
/// string. Any other text is returned unchanged.
std::optional<std::string> decode_argument(const std::string& text);
/// Decodes the rest of the line as a TEXT or TOPIC argument, using decode_argument(). Returns
/// nullopt if the argument is missing, empty or invalid.
std::optional<std::string> read_text(Words words);
/// Like read_text(), but also accepts empty data, written as {"base64": ""}.
std::optional<std::string> read_data(Words words);

}  // namespace quorate::apps
