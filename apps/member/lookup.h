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

/// The polls (votes and actions) that this member most recently saw open or close.
class KnownPolls {
public:
    void opened(PollId poll);
    void closed(PollId poll);

    /// Returns the most recently opened poll that is still open, or unknown_poll if none is open.
    Result<PollId> latest_open() const;
    /// Returns the poll with the id or id prefix `written`. A complete id is accepted even if the
    /// poll is not known. Fails with unknown_poll if no poll matches, and with bad_argument if
    /// several do.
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

/// The questions that this member most recently received. Members send them with Group::ask() or
/// the `ask` command.
class KnownQuestions {
public:
    void asked(QuestionId question);
    /// Returns the question with the id or id prefix `written`. A complete id is accepted even if
    /// the question is not known. Fails with too_late if no question matches the prefix, and with
    /// bad_argument if several do.
    Result<QuestionId> find(const std::string& written) const;

private:
    static constexpr std::size_t most = 1024;
    std::deque<QuestionId> questions_;
};

}  // namespace quorate::apps
