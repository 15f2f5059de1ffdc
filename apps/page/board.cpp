#include "apps/page/board.h"

#include <functional>

namespace quorate::apps::page {

void Board::show(const std::string& part, const Json& fields) {
    const std::string whole = fields.dump(-1, ' ', false, Json::error_handler_t::replace);
    std::string inner = whole.substr(1, whole.size() - 2);
    const std::lock_guard lock(mutex_);
    if (parts_[part] == inner) return;
    parts_[part] = std::move(inner);
    shown_.reset();
}

std::shared_ptr<const Board::Shown> Board::read() {
    was_read_ = true;
    const std::lock_guard lock(mutex_);
    if (!shown_) {
        std::string text = "{";
        for (const auto& [part, inner] : parts_) text.append(text == "{" ? "" : ",").append(inner);
        text += "}\n";
        std::string tag = '"' + std::to_string(std::hash<std::string>{}(text)) + '"';
        shown_ = std::make_shared<const Shown>(Shown{std::move(text), std::move(tag)});
    }
    return shown_;
}

}  // namespace quorate::apps::page
