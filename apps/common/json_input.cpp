#include "apps/common/json_input.h"

#include <algorithm>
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

/// Builds a value, and stops at the first syntax error or duplicate key. Json::parse() would accept
/// a duplicate key and keep its last value.
class StrictJsonBuilder final : public Json::json_sax_t {
public:
    explicit StrictJsonBuilder(std::string_view text) : text_(text) {}
    const std::string& problem() const { return problem_; }
    Json take() { return std::move(root_); }

    bool key(std::string& name) override {
        if (open_.back()->emplace(name, nullptr).second) return true;
        problem_ = "duplicate key " + quoted_key(name) + ": keep one of them";
        return false;
    }
    bool parse_error(std::size_t bytes_read, const std::string&,
                     const Json::exception& error) override {
        problem_ = describe_error(bytes_read, error.what());
        return false;
    }

    bool null() override { return add(nullptr); }
    bool boolean(bool value) override { return add(value); }
    bool number_integer(Json::number_integer_t value) override { return add(value); }
    bool number_unsigned(Json::number_unsigned_t value) override { return add(value); }
    bool number_float(Json::number_float_t value, const std::string&) override {
        return add(value);
    }
    bool string(std::string& value) override { return add(value); }
    bool binary(Json::binary_t&) override { return false; }  // JSON text has no such value
    bool start_object(std::size_t) override { return open(Json::object()); }
    bool start_array(std::size_t) override { return open(Json::array()); }
    bool end_object() override { return close(); }
    bool end_array() override { return close(); }

private:
    /// Returns the place of the next value: the root, a new element, or that of the last key.
    Json& next_value() {
        if (open_.empty()) return root_;
        Json& parent = *open_.back();
        return parent.is_array() ? parent.emplace_back() : parent.back();
    }
    bool add(Json value) {
        next_value() = std::move(value);
        return true;
    }
    bool open(Json empty) {
        open_.push_back(&(next_value() = std::move(empty)));
        return true;
    }
    bool close() {
        open_.pop_back();
        return true;
    }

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
    Json root_;
    std::vector<Json*> open_;  ///< the unfinished objects and arrays, outermost first
    std::string problem_;
};

}  // namespace

Result<Json> parse_strict_json(std::string_view text) {
    // nlohmann::json treats a NUL as the end of its input, and would ignore the rest.
    const std::size_t nul = text.find('\0');
    StrictJsonBuilder builder(text);
    if (nul == text.npos && Json::sax_parse(text, &builder)) return builder.take();
    // The parser rejects invalid UTF-8 too, but does not name the likely cause.
    if (!is_utf8(text)) {
        return invalid_json(
            "the text is not valid UTF-8 (it may be Latin-1): convert it to UTF-8, or write binary "
            R"(data as {"base64": "..."})");
    }
    if (nul != text.npos) {
        return invalid_json("NUL character at byte " + std::to_string(nul + 1) +
                            R"(: write it as \u0000 in a string, or convert the text to UTF-8)");
    }
    return invalid_json(builder.problem());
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
