#include "storage/log_end.h"

#include <algorithm>

#include "storage/blocks.h"

namespace quorate::storage {

namespace {

/// Returns the first LogEnd::fewest_words words.
auto required_fields_of(auto& end) {
    return std::tie(end.hard_state.term, end.hard_state.voted_for, end.state.file, end.state.index,
                    end.state.term, end.last, end.self, end.run, end.applied, end.acted);
}

}  // namespace

std::string LogEnd::text() const {
    return pack(required_fields_of(*this), boot, acted_boot);
}

std::optional<LogEnd> LogEnd::read(std::string_view text) {
    LogEnd end;
    if (!unpack(text, required_fields_of(end))) return std::nullopt;
    unpack(text, end.boot, end.acted_boot);
    return end;
}

void LogEnd::note_act(base::Nanos at) {
    acted = acted_boot == boot ? std::max(acted, at) : at;
    acted_boot = boot;
}

bool LogEnd::is_before(std::uint64_t this_boot) const {
    const std::uint64_t known = acted == base::Nanos{} ? boot : acted_boot;
    return known != 0 && this_boot != 0 && known != this_boot;
}

}  // namespace quorate::storage
