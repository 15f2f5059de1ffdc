// One of the groups that a member's process is in: events become lines, commands become requests
// and replies. Nothing here waits.
#pragma once

#include <deque>
#include <map>
#include <optional>
#include <string>

#include "apps/common/deadline.h"
#include "apps/common/event_output.h"
#include "apps/member/lookup.h"
#include "apps/member/member_commands.h"
#include "apps/member/member_options.h"
#include "apps/member/member_output.h"
#include "apps/member/reads_in_turn.h"
#include "apps/member/registry_desk.h"

namespace quorate::apps {

class GroupSession {
public:
    GroupSession(const GroupOptions& options, Coordinator& coordinator, Group& group,
                 MemberOutput& output);
    GroupSession(const GroupSession&) = delete;
    GroupSession& operator=(const GroupSession&) = delete;

    const GroupOptions& options() const { return options_; }
    Group& group() const { return group_; }
    /// Where the metrics can be asked for: told right behind `started`.
    void set_metrics_url(const std::string& url) { metrics_url_ = url; }

    /// The next event that waits; behind Left there is none. To be told by tell().
    std::optional<Event> next_event();
    void tell(const Event& event);
    /// It has told `started`, which comes before any reply.
    bool started() const { return started_; }

    /// Takes another request, or has done none for so long that it may say so itself.
    bool has_room();
    /// Lines for it may wait for room.
    bool lines_wait() const { return !is_past(room_deadline_ms_) && room_deadline_ms_ != never_ms; }
    /// Somebody has asked for a node, and waits for what is written before.
    bool reads_wait() const { return reads_.size() > 0; }
    void carry_out(const CommandName& name, const std::string& line);
    void fail(const CommandName& name, const Error& error);
    /// As --vote says; what the group has no room for is sent again.
    void vote();
    /// What has waited too long for the group.
    void answer_overdue();
    /// When it wants to be looked at though nothing happened.
    std::int64_t next_look_ms() const;

    /// Out of the group, or for this process alone: a durable member keeps its place.
    void stop();
    /// Or has left.
    bool leaving() const { return left_ || leave_deadline_ms_ != never_ms; }
    /// Has left, or it has taken longer than anybody could think of.
    bool gone() const { return left_ || is_past(leave_deadline_ms_); }
    /// What the process ends with where this was its one group.
    int exit_code() const;

private:
    struct Awaited {
        CommandName name;
        Duration at{};  ///< request-action: the moment
        PollId poll{};  ///< vote: which was answered
    };

    void carry_out(const CommandName& name, const command::Send& command);
    void carry_out(const CommandName& name, const command::SendOrdered& command);
    void carry_out(const CommandName& name, const command::SendToLeader& command);
    void carry_out(const CommandName& name, const command::SendToMember& command);
    void carry_out(const CommandName& name, const command::Ask& command);
    void carry_out(const CommandName& name, const command::Answer& command);
    void carry_out(const CommandName& name, const command::Publish& command);
    void carry_out(const CommandName& name, const command::Subscribe& command);
    void carry_out(const CommandName& name, const command::SetProperty& command);
    void carry_out(const CommandName& name, const command::Get& command);
    void carry_out(const CommandName& name, const command::View& command);
    void carry_out(const CommandName& name, const command::Unview& command);
    void carry_out(const CommandName& name, const command::Announce& command);
    void carry_out(const CommandName& name, const command::Withdraw& command);
    void carry_out(const CommandName& name, const command::Lock& command);
    void carry_out(const CommandName& name, const command::Unlock& command);
    /// A change of the registry.
    template <class Change>
    void carry_out(const CommandName& name, const Change& command) {
        reads_.begin(name.seq);
        expect(name, registry_.ask(command));
    }
    void carry_out(const CommandName& name, const command::RemoveAll& command);
    void carry_out(const CommandName& name, const command::RequestVote& command);
    void carry_out(const CommandName& name, const command::RequestAction& command);
    void carry_out(const CommandName& name, const command::Cancel& command);
    void carry_out(const CommandName& name, const command::Vote& command);
    void carry_out(const CommandName& name, const command::Status& command);
    void carry_out(const CommandName& name, const command::Transfer& command);
    void carry_out(const CommandName& name, const command::Resize& command);
    void carry_out(const CommandName& name, const command::Retime& command);
    void carry_out(const CommandName& name, const command::Sync& command);
    void carry_out(const CommandName& name, const command::Help& command);
    void carry_out(const CommandName& name, const command::Leave& command);
    void carry_out(const CommandName& name, const command::Bad& command);

    void begin_to_leave();
    void expect(const Awaited& awaited, const Request& request);
    void expect(const CommandName& name, const Request& request) {
        expect(Awaited{.name = name}, request);
    }
    void reply(const CommandName& name, const Result<>& done);
    /// As reply(), to something that reads behind it wait for.
    RegistryDesk::Told replying(const CommandName& name);
    void write_reply(const CommandName& name, const Json& reply);
    void answer_reads();
    /// Whatever it waits for.
    void answer_all();
    void answer(const ReadsInTurn::Read& read);
    void reply_when_done(const Awaited& awaited, const RequestDone& done);
    void write(const Json& described);
    void complain(const std::string& sentence);

    const GroupOptions options_;
    Coordinator& coordinator_;
    Group& group_;
    MemberOutput& output_;
    bool started_ = false;
    std::map<RequestId, Awaited> awaited_;
    std::deque<PollId> owed_votes_;
    KnownPolls polls_;
    KnownQuestions questions_;
    RegistryDesk registry_;
    ReadsInTurn reads_;
    std::string name_;  ///< as the others see it
    std::string metrics_url_;
    std::int64_t room_deadline_ms_ = never_ms;   ///< then lines are refused
    std::int64_t leave_deadline_ms_ = never_ms;  ///< backstop only
    bool left_ = false;
    bool refused_ = false;
    bool disk_failed_ = false;
};

}  // namespace quorate::apps
