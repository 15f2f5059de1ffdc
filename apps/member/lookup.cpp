#include "apps/member/lookup.h"

#include <algorithm>
#include <boost/algorithm/string/case_conv.hpp>
#include <set>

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

template <class SomeId>
Result<SomeId> RecentIds<SomeId>::find(const std::string& written) const {
    if (const auto id = SomeId::from_hex(written)) return *id;
    const std::string digits = boost::to_lower_copy(written);
    std::set<SomeId> meant;
    for (const SomeId& id : ids_) {
        if (id.hex().starts_with(digits)) meant.insert(id);
    }
    if (meant.size() == 1) return *meant.begin();
    if (meant.empty())
        return Error{unknown_, "no known " + noun_ + " has an id that begins with " + written};
    return bad("several " + noun_ + "s have ids that begin with " + written + ": give more digits");
}
template class RecentIds<PollId>;
template class RecentIds<QuestionId>;

}  // namespace quorate::apps
