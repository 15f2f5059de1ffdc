#include "apps/page/text.h"

#include "apps/common/event_output.h"
#include "support/hex.h"
#include "support/safe_text.h"
#include "support/utf8.h"

namespace quorate::apps::page {

std::string as_text(std::string_view bytes, std::size_t longest) {
    std::string text;
    for (std::size_t at = 0; at < bytes.size();) {
        if (at >= longest) return text + "…";
        std::string_view rest = bytes.substr(at);
        const auto character = support::take_character(rest);
        if (character && !support::is_control(*character)) {
            const std::size_t end = bytes.size() - rest.size();
            text += bytes.substr(at, end - at);
            at = end;
            continue;
        }
        if (bytes[at] == '\n') {
            text += "\\n";
        } else {
            support::append_hex(text += "\\x", static_cast<unsigned char>(bytes[at]), 2);
        }
        ++at;
    }
    return text;
}

std::string name_of(const std::string& name, MemberId id) {
    return name.empty() ? short_id(id.hex()) : as_text(name);
}

}  // namespace quorate::apps::page
