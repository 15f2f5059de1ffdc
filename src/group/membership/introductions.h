// Who is there: Hello, its answer, contacts passed on, and the beacon (docs/internals/protocol.md,
// Introductions).
//
//   introductions.on_turn();
//   introductions.greeted(from, hello);                  // answered at once
//   if (const Peer* peer = introductions.answered(…)) …  // somebody new, perhaps, or news of it
//
// One loop owns it.
#pragma once

#include <vector>

#include "group/membership/joining.h"
#include "group/membership/quorum_watch.h"
#include "group/membership/sizes.h"

namespace quorate::group {

class Introductions {
public:
    Introductions(Context& context, const GroupState& group, Peers& peers, Post& post,
                  io::Transport& transport, Promises& promises, Detection& detection,
                  const QuorumWatch& watch, Sizes& sizes, Joining& joining)
        : context_(context),
          group_(group),
          peers_(peers),
          post_(post),
          transport_(transport),
          promises_(promises),
          detection_(detection),
          watch_(watch),
          sizes_(sizes),
          joining_(joining),
          told_endpoint_(transport.endpoint()) {}

    void on_turn() {
        if (post_.own_endpoint() != told_endpoint_) tell_of_move();
        say_hellos();
        announce();
    }
    Nanos next_deadline() const;

    /// When this member asked for that answer; long ago: it didn't.
    Nanos asked_at(const wire::HelloReply& reply);
    /// By an earlier start of a member that has been met since: it is told so.
    void greeted_by_copy(const wire::Header& from, const wire::Hello& hello);
    void greeted(const wire::Header& from, const wire::Hello& hello);
    /// The one that has answered, with what it says of itself now; null: nobody asked for that.
    const Peer* answered(const wire::Header& from, const wire::HelloReply& reply);
    void heard_beacon(const wire::Header& from, const wire::Beacon& beacon);
    /// The name of a seed may stand for several hosts, of which this may be one.
    void found_several(const io::SeveralAddresses& seed);
    /// What a member says of itself, on a connection that proved its key where there are keys.
    void introduce(const wire::Header& from, const wire::Introduction& self);
    /// Whether this member is refused: whoever uses a group's name for something else is.
    bool gives_way(MemberId id, const Peer& peer, const GroupSpec& theirs) const;

    /// Whether there is nobody to look for: in the roster, with a leader and a quorum.
    bool is_settled() const;

private:
    /// This member's host has another address (docs/internals/protocol.md, Moving).
    void tell_of_move();
    bool says_it_has_moved(const wire::Header& from, const wire::Introduction& self) const;
    void look_for(const wire::Header& from, const wire::Introduction& self);
    void follow(MemberId id, const std::string& endpoint, Nanos asked_at);
    void say_hellos();
    /// By the beacon, if there is one.
    void announce();
    wire::Hello hello_for(Greeting& greeting);
    wire::HelloReply reply_to(const wire::Hello& hello);
    void write_standing(wire::Standing& standing) const;
    std::vector<wire::Contact> contacts_for(MemberId to);
    std::vector<wire::Contact> some_of(const std::vector<MemberRecord>& members, std::size_t most);
    void learn_contacts(const std::vector<wire::Contact>& contacts);
    Greeting* find_greeting_of(std::uint64_t nonce, std::string& endpoint);
    void mark_predecessors_dead(MemberId now_there, const std::string& endpoint, Nanos asked_at);
    Nanos leaderless_beat() const;
    Nanos announcement_interval() const;
    Nanos greeting_interval(const Greeting& greeting) const;
    bool reaches_leader() const;
    bool is_between_leaders() const;
    bool is_known(MemberId id) const;

    Context& context_;
    const GroupState& group_;
    Peers& peers_;
    Post& post_;
    io::Transport& transport_;
    Promises& promises_;
    Detection& detection_;
    const QuorumWatch& watch_;
    Sizes& sizes_;
    Joining& joining_;
    std::string told_endpoint_;  ///< this member's own
    Nanos announce_at_{};
    Nanos knocked_at_ = base::long_ago;
    wire::Frame announcement_;  ///< the last one; its room is used again
};

}  // namespace quorate::group
