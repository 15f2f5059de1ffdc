#include "apps/common/json_input.h"

#include <algorithm>
#include <set>
#include <utility>

#include "apps/common/encoding.h"
#include "apps/common/nearest.h"

namespace quorate::apps {

namespace {

Error invalid_json(std::string message) {
    return {ErrorCode::bad_argument, std::move(message)};
}

/// Returns the first 64 bytes of `key` in quotes, with control and non-ASCII characters escaped.
std::string quoted_key(const std::string& key) {
    constexpr std::size_t max_bytes = 64;
    return Json(key.substr(0, max_bytes)).dump(-1, ' ', true, Json::error_handler_t::replace);
}

std::string type_with_article(const Json& value) {
    if (value.is_null()) return "null";
    return std::string(value.is_structured() ? "an " : "a ") + value.type_name();
}

/// Finds the first syntax error or duplicate key. Json::parse() alone would accept a duplicate key
/// and keep its last value.
class JsonChecker final : public Json::json_sax_t {
public:
    explicit JsonChecker(std::string_view text) : text_(text) {}
    const std::string& problem() const { return problem_; }

    bool start_object(std::size_t) override {
        keys_.emplace_back();
        return true;
    }
    bool key(std::string& name) override {
        if (keys_.back().insert(name).second) return true;
        problem_ = "duplicate key " + quoted_key(name) + ": keep one of them";
        return false;
    }
    bool end_object() override {
        keys_.pop_back();
        return true;
    }
    bool parse_error(std::size_t bytes_read, const std::string&,
                     const Json::exception& error) override {
        problem_ = describe_error(bytes_read, error.what());
        return false;
    }

    bool null() override { return true; }
    bool boolean(bool) override { return true; }
    bool number_integer(Json::number_integer_t) override { return true; }
    bool number_unsigned(Json::number_unsigned_t) override { return true; }
    bool number_float(Json::number_float_t, const std::string&) override { return true; }
    bool string(std::string&) override { return true; }
    bool binary(Json::binary_t&) override { return true; }
    bool start_array(std::size_t) override { return true; }
    bool end_array() override { return true; }

private:
    std::string describe_error(std::size_t bytes_read, std::string_view reason) const {
        if (bytes_read == 0 || bytes_read > text_.size()) {
            return "the JSON is incomplete: it must be on one line, and must not be truncated";
        }
        const std::size_t at = bytes_read - 1;
        const bool closes = at > 0 && (text_[at] == '}' || text_[at] == ']');
        const std::size_t comma = closes ? text_.find_last_not_of(" \t", at - 1) : at;
        const bool is_last = text_.find_first_not_of(" \t", bytes_read) == text_.npos;
        if (comma != text_.npos && text_[comma] == ',' && (closes || is_last)) {
            return "trailing comma at byte " + std::to_string(comma + 1) + ": remove it";
        }
        // Keep only the explanation from nlohmann::json's message. That message begins with a
        // position, and may end with megabytes of quoted input.
        const std::size_t dash = reason.find(" - ");
        if (dash != reason.npos) reason.remove_prefix(dash + 3);
        constexpr std::size_t max_bytes = 120;
        reason = reason.substr(0, std::min(reason.find("; last read"), max_bytes));
        return "invalid JSON at byte " + std::to_string(bytes_read) + ": " + std::string(reason);
    }

    std::string_view text_;
    std::vector<std::set<std::string>> keys_;  ///< the keys seen so far in each open object
    std::string problem_;
};

}  // namespace

Result<Json> parse_strict_json(std::string_view text) {
    if (!is_utf8(text)) {
        return invalid_json(
            "the text is not valid UTF-8 (it may be Latin-1): convert it to UTF-8, or write binary "
            R"(data as {"base64": "..."})");
    }
    // nlohmann::json treats a NUL as the end of its input, and would ignore the rest.
    if (const std::size_t at = text.find('\0'); at != text.npos) {
        return invalid_json("NUL character at byte " + std::to_string(at + 1) +
                            R"(: write it as \u0000 in a string, or convert the text to UTF-8)");
    }
    JsonChecker checker(text);
    if (!Json::sax_parse(text, &checker)) return invalid_json(checker.problem());
    return Json::parse(text, nullptr, false);
}

Result<> check_json_keys(const Json& value, const std::vector<std::string>& known) {
    if (!value.is_object()) {
        return invalid_json("expected a JSON object, found " + type_with_article(value));
    }
    for (const auto& item : value.items()) {
        if (std::ranges::find(known, item.key()) != known.end()) continue;
        std::string list;
        for (const std::string& key : known) list += (list.empty() ? "" : ", ") + key;
        return invalid_json("unknown key " + quoted_key(item.key()) + " (the keys are " + list +
                            ")" + did_you_mean(item.key(), known));
    }
    return Done{};
}

Result<std::string> json_string_at(const Json& object, const std::string& key) {
    const auto value = object.find(key);
    if (value == object.end()) return invalid_json("the key " + quoted_key(key) + " is missing");
    if (value->is_string()) return value->get<std::string>();
    return invalid_json(quoted_key(key) + " must be a string, not " + type_with_article(*value));
}

Result<std::string> json_bytes_at(const Json& object, const std::string& key) {
    const auto value = object.find(key);
    if (value == object.end()) return invalid_json("the key " + quoted_key(key) + " is missing");
    if (auto bytes = read_bytes(*value)) return std::move(*bytes);
    if (value->size() == 1 && value->contains("base64")) {
        return invalid_json(
            quoted_key(key) +
            " holds invalid base64: expected a string as in RFC 4648, with padding");
    }
    return invalid_json(quoted_key(key) + R"( must be a string or {"base64": "..."}, not )" +
                        type_with_article(*value));
}

}  // namespace quorate::apps
