// A member's side of serving clients from outside of the group: what they ask for goes into the
// log, whoever leads meanwhile, and what becomes of it goes back, with all that has changed.
//
//   desk.asked(requests);   // whoever serves them: io/clients.h
//   desk.on_turn();
//   desk.publish();         // at its end
//
// The group does each change of a client once and in its turn (consensus/clients.h): so whatever
// may have been lost is proposed again, all of it, in its order. Confirmations of sessions are
// asked for until they come. So nothing may be proposed that is dropped each time, or its session
// would wait for ever. One loop owns it; until somebody serves, it does nothing.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <unordered_map>
#include <unordered_set>
#include <vector>

#include "group/core/post.h"
#include "io/clients.h"
#include "io/mailbox.h"

namespace quorate::group {

class ClientDesk {
public:
    /// Brings a command into the log, or to the leader. False: there is no room now.
    using Propose = std::function<bool(std::uint64_t request, consensus::Command& command)>;
    /// Asks this member, which leads.
    using Keep = std::function<void(const wire::KeepClients& ask)>;

    ClientDesk(Context& context, const GroupState& group, Post& post, io::Mailbox& mailbox,
               Propose propose, Keep keep)
        : context_(context),
          group_(group),
          post_(post),
          mailbox_(mailbox),
          propose_(std::move(propose)),
          keep_(std::move(keep)) {}

    void asked(io::ClientRequests& requests);
    /// Another state machine is there, or none: what was decided before is not known here.
    void begin_anew();

    // ---- what comes of it ----
    void take(const consensus::ClientOpened& effect);
    void take(const consensus::ClientChanged& effect);
    void take(const consensus::ClientEnded& effect);
    /// By the leader, or for lack of room on the way to it. False: no request of this desk.
    bool refused(std::uint64_t request);
    void kept(const wire::ClientsKept& kept);

    void on_turn();
    void publish();
    Nanos next_deadline() const;

private:
    /// What waits of one session, or of one request for one.
    struct Line {
        std::deque<consensus::Command> waiting;
        std::size_t sent = 0;    ///< the first so many of them are on their way
        bool is_unsent = false;  ///< stands among those that have more to send
        Nanos progress_at{};
        int standstills = 0;  ///< since then, after which all was sent again
        /// By the number of their turn: the outcomes of changes that the log can't take.
        std::map<std::uint64_t, registry::Outcome> refusals;
    };
    using Lines = std::unordered_map<std::uint64_t, Line>;

    /// By that link, as far as this member knows.
    bool is_served(const consensus::Turn& turn) const;
    void replace_if_refused(consensus::ChangeRegistry& change, Line& line) const;
    void send_again(std::uint64_t key, Line& line);
    void has_more(std::uint64_t key, Line& line);
    void notice_losses();
    void notice_other_leader();
    void send();
    bool send(std::uint64_t key, Line& line, bool& sent_any);
    void ask_to_keep();
    void part_with(std::uint64_t session, std::uint64_t link, bool is_over);

    Context& context_;
    const GroupState& group_;
    Post& post_;
    io::Mailbox& mailbox_;
    const Propose propose_;
    const Keep keep_;
    bool serves_ = false;

    Lines lines_;
    std::deque<std::uint64_t> unsent_;  ///< keys of lines
    MemberId leader_;                   ///< to whom what is on its way was sent
    raft::Term term_ = 0;
    Nanos send_at_{};  ///< not before: something was refused
    Nanos look_at_{};  ///< for losses

    std::vector<std::uint64_t> heard_;               ///< since the leader was asked last
    std::unordered_set<std::uint64_t> unconfirmed_;  ///< it was asked for them
    Nanos ask_again_at_{};

    std::vector<registry::Recorded> records_;
    io::ClientNews news_;
    registry::Tree shown_;
    std::uint64_t changed_at_ = 0;  ///< as it was told last
};

}  // namespace quorate::group
