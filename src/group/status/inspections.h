// Questions from outside the group: answered with what this member knows, to whoever asks, in their
// turn. They take a part of the loop's time, and no more, however many there are. The registry can
// be changed from there, too: in this member's name.
//
// One loop owns it.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <set>
#include <string>

#include "group/core/post.h"
#include "group/log/proposer.h"
#include "group/status/election_recorder.h"
#include "group/voting/poll_recorder.h"

namespace quorate::group {

class Inspections {
public:
    Inspections(Context& context, const GroupState& group, Post& post, Proposer& proposer,
                const ElectionRecorder& elections, const PollRecorder& polls,
                std::function<GroupStatus()> status)
        : context_(context),
          group_(group),
          post_(post),
          proposer_(proposer),
          elections_(elections),
          polls_(polls),
          status_(std::move(status)) {}

    void asked(const wire::Header& from, const wire::Inspect& question);
    /// Answers those whose turn it is.
    void on_turn();
    /// When the next one's is.
    Nanos next_deadline() const { return waiting_.empty() ? base::never : free_at_; }
    /// What somebody outside has asked this member to change.
    void changed(std::uint64_t visit, RequestDone done);

    /// Who asked lately, by endpoint, and until when the link stays: whoever goes on asking needn't
    /// be dialled anew. Forgets whoever has stopped.
    const std::map<std::string, Nanos>& askers();

private:
    /// Whoever asks for a change, until some time after it was answered: a question may come twice.
    struct Visitor {
        MemberId id;
        std::string reply_to;
        Nanos since{};
        std::optional<RequestDone> outcome;
    };
    /// What is read in pieces is read from one moment.
    struct View {
        registry::Tree tree;
        Nanos used_at{};
    };

    struct Waiting {
        wire::Header from;
        wire::Inspect question;
        std::size_t bytes = 0;
    };

    void take_up(const Waiting& next);
    std::optional<Error> find_why_not() const;
    void answer(MemberId to, const std::string& reply_to, std::uint64_t nonce,
                decltype(wire::Inspection::answer) answer);
    wire::RegistryPage read(MemberId asker, const wire::Inspect& question);
    void change(const wire::Header& from, const wire::Inspect& question);

    Context& context_;
    const GroupState& group_;
    Post& post_;
    Proposer& proposer_;
    const ElectionRecorder& elections_;
    const PollRecorder& polls_;
    std::function<GroupStatus()> status_;
    std::deque<Waiting> waiting_;
    std::size_t waiting_bytes_ = 0;
    std::set<std::uint64_t> nonces_;  ///< of those
    Nanos free_at_ = base::long_ago;  ///< when the loop has time for the next answer
    std::map<std::string, Nanos> askers_;
    std::map<std::uint64_t, Visitor> visitors_;  ///< by nonce
    std::map<MemberId, std::uint64_t> latest_;   ///< of each of them
    Nanos looked_for_old_at_ = base::long_ago;
    std::map<std::pair<MemberId, std::uint64_t>, View> views_;
};

}  // namespace quorate::group
