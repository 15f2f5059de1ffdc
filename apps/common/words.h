// A command's line, taken off word by word; and what the texts in it stand for. Pure.
#pragma once

#include <algorithm>
#include <optional>
#include <string>
#include <string_view>

namespace quorate::apps {

inline constexpr std::string_view blanks = " \t\r";

/// What is left of a line, taken off word by word.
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
    /// As next(), but in quotes it may hold blanks; nothing where no second quote ends it.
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
    /// All that follows the one blank after the last word, as it is: messages may hold blanks.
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

/// What a text stands for: itself, or the bytes in a whole {"base64": "…"}, as events write what is
/// no text. Nothing where that holds no base64.
std::optional<std::string> bytes_meant(const std::string& text);
/// What a TEXT or TOPIC stands for. Nothing where there is none, too.
std::optional<std::string> read_text(Words words);
/// The same, where no bytes may be meant, too: {"base64": ""} stands for them.
std::optional<std::string> read_data(Words words);

}  // namespace quorate::apps
