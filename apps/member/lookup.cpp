#include "apps/member/lookup.h"

#include <algorithm>
#include <boost/algorithm/string/case_conv.hpp>

#include "apps/common/encoding.h"
#include "apps/member/member_commands.h"

namespace quorate::apps {

namespace {

Error bad(std::string message) {
    return {ErrorCode::bad_argument, std::move(message)};
}

std::string list_of(const std::vector<MemberInfo>& members) {
    constexpr std::size_t shown = 10;
    std::string list;
    for (std::size_t i = 0; i < std::min(members.size(), shown); ++i) {
        list += (i == 0 ? "" : ", ") + members[i].name + " (" + members[i].id.hex() + ")";
    }
    if (members.size() > shown) {
        list += " and " + std::to_string(members.size() - shown) + " others";
    }
    return list.empty() ? "none" : list;
}

/// Parses `written` if it is a complete id. Otherwise returns the only entry of `ids` that begins
/// with `written`. Fails with the error code passed as `unknown` if no entry matches, and with
/// bad_argument if several do.
template <class SomeId>
Result<SomeId> find_one(const std::string& written, const std::deque<SomeId>& ids,
                        ErrorCode unknown, const std::string& what) {
    if (const auto id = SomeId::from_hex(written)) return *id;
    const std::string digits = boost::to_lower_copy(written);
    std::vector<SomeId> meant;
    for (const SomeId& id : ids) {
        if (id.hex().starts_with(digits)) meant.push_back(id);
    }
    if (meant.size() == 1) return meant.front();
    if (meant.empty()) {
        return Error{unknown, "no known " + what + " has an id that begins with " + written};
    }
    return bad("several " + what + "s have ids that begin with " + written + ": give more digits");
}

}  // namespace

Result<MemberId> find_member(const std::string& written, const std::vector<MemberInfo>& members) {
    if (const auto id = MemberId::from_hex(written)) return *id;
    const std::string digits = boost::to_lower_copy(written);
    std::vector<MemberInfo> meant;
    for (const MemberInfo& member : members) {
        const bool begins = digits.size() >= fewest_digits && member.id.hex().starts_with(digits);
        if (member.name == written || begins) meant.push_back(member);
    }
    if (meant.size() == 1) return meant.front().id;
    if (meant.empty()) {
        return bad("unknown member " + quoted(written) + "; known members: " + list_of(members));
    }
    return bad(quoted(written) + " is ambiguous and matches " + list_of(meant) +
               ": use the full id");
}

void KnownPolls::remember(PollId poll, bool open) {
    std::erase_if(polls_, [&](const Known& known) { return known.id == poll; });
    if (polls_.size() == most) polls_.pop_front();
    polls_.push_back({poll, open});
}

void KnownPolls::opened(PollId poll) {
    remember(poll, true);
}

void KnownPolls::closed(PollId poll) {
    remember(poll, false);
}

Result<PollId> KnownPolls::latest_open() const {
    const auto latest =
        std::find_if(polls_.rbegin(), polls_.rend(), [](const Known& known) { return known.open; });
    if (latest == polls_.rend()) return Error{ErrorCode::unknown_poll, "no poll is open"};
    return latest->id;
}

Result<PollId> KnownPolls::find(const std::string& written) const {
    std::deque<PollId> ids;
    for (const Known& known : polls_) ids.push_back(known.id);
    return find_one(written, ids, ErrorCode::unknown_poll, "poll");
}

void KnownQuestions::asked(QuestionId question) {
    if (questions_.size() == most) questions_.pop_front();
    questions_.push_back(question);
}

Result<QuestionId> KnownQuestions::find(const std::string& written) const {
    return find_one(written, questions_, ErrorCode::too_late, "question");
}

}  // namespace quorate::apps
