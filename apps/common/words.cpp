#include "apps/common/words.h"

#include "apps/common/event_output.h"

namespace quorate::apps {

std::optional<std::string> decode_argument(const std::string& text) {
    // Parse `text` only if it begins like a JSON object whose first key is "base64". Other text,
    // even valid JSON, is returned unchanged.
    const std::size_t key = text.find_first_not_of(blanks, 1);
    if (!text.starts_with('{') || key == std::string::npos ||
        text.compare(key, 8, "\"base64\"") != 0) {
        return text;
    }
    const Json json = Json::parse(text, nullptr, false);
    if (!json.is_object() || json.size() != 1) return text;
    return read_bytes(json);
}

std::optional<std::string> read_data(Words words) {
    const std::string text = words.remaining_text();
    return text.empty() ? std::nullopt : decode_argument(text);
}

std::optional<std::string> read_text(Words words) {
    auto text = read_data(words);
    if (text && text->empty()) return std::nullopt;
    return text;
}

}  // namespace quorate::apps
