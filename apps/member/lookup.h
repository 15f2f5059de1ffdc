// Whom a command means: members by name, polls and questions by their first digits. Pure.
#pragma once

#include <deque>
#include <string>
#include <vector>

#include "quorate/quorate.h"

namespace quorate::apps {

/// A member by its whole id, whether it is in `members` or not; else the only one of that name, or
/// whose id begins so. Error: bad_argument, with a sentence that says who is there.
Result<MemberId> find_member(const std::string& written, const std::vector<MemberInfo>& members);

/// The votes and actions that a member heard of: those that were last open or closed.
class KnownPolls {
public:
    void opened(PollId poll);
    void closed(PollId poll);

    /// The last that was opened and is not closed. Error: unknown_poll.
    Result<PollId> latest_open() const;
    /// By its whole id, whether it is known or not, or the only one whose id begins so.
    /// Errors: unknown_poll; bad_argument where there are several.
    Result<PollId> find(const std::string& written) const;

private:
    static constexpr std::size_t most = 2048;
    struct Known {
        PollId id;
        bool open = false;
    };
    void remember(PollId poll, bool open);
    std::deque<Known> polls_;
};

/// The questions that this member was asked last.
class KnownQuestions {
public:
    void asked(QuestionId question);
    /// As a poll. Errors: too_late; bad_argument where there are several.
    Result<QuestionId> find(const std::string& written) const;

private:
    static constexpr std::size_t most = 1024;
    std::deque<QuestionId> questions_;
};

}  // namespace quorate::apps
