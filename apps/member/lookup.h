// Resolves the names and id prefixes in a command to members, polls and questions. Performs no I/O.
#pragma once

#include <deque>
#include <string>
#include <vector>

#include "quorate/quorate.h"

namespace quorate::apps {

/// Returns the id of the member that `written` refers to. A complete id is accepted even if it is
/// not in `members`. A name, or an id prefix of at least four digits, must match exactly one
/// member; otherwise the result is bad_argument, with a message that lists the candidates.
Result<MemberId> find_member(const std::string& written, const std::vector<MemberInfo>& members);

/// The polls or the questions that this member has most recently seen.
template <class SomeId>
class RecentIds {
public:
    /// `noun` and `unknown` make up the error for an id that is not known.
    RecentIds(const char* noun, ErrorCode unknown) : noun_(noun), unknown_(unknown) {}

    void add(SomeId id) {
        if (ids_.size() == capacity) ids_.pop_front();
        ids_.push_back(id);
    }
    void remove(SomeId id) { std::erase(ids_, id); }
    /// For a list from which the caller removes each id once it is closed.
    Result<SomeId> latest_open() const {
        if (ids_.empty()) return Error{unknown_, "no " + noun_ + " is open"};
        return ids_.back();
    }
    /// Returns the only known id that begins with `written`. A complete id is accepted even if it
    /// is not known. Fails with bad_argument if several ids match.
    Result<SomeId> find(const std::string& written) const;

private:
    static constexpr std::size_t capacity = 4096;
    std::string noun_;
    ErrorCode unknown_;
    std::deque<SomeId> ids_;  ///< oldest first; may repeat an id
};

}  // namespace quorate::apps
