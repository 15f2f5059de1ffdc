#include "apps/member/group_session.h"

#include <sys/stat.h>
#include <unistd.h>

#include <cstdlib>

#include "apps/member/listen_advice.h"

namespace quorate::apps {

namespace {

/// How long the session waits for the Left event. This is only a safeguard, because the library
/// stops trying to leave after 2 s, unless it reports a hand-over.
constexpr std::int64_t leave_bound_ms = 4000;
/// The delay before retrying a vote that failed with would_block.
constexpr std::int64_t vote_again_ms = 10;
/// The longest time that input is held back while too many requests are outstanding.
constexpr std::int64_t room_bound_ms = 3000;

/// Returns a notice for the user that the group cannot start until enough members are running.
/// Returns an empty string if the group is not coordinated, or if this member can found it alone.
std::string waiting_notice(const GroupOptions& options, const GroupSpec& spec) {
    const bool observes = options.member.role == Role::observer;
    if (spec.kind == Kind::coordinated && observes && options.spec.size == 0)
        return "Waiting for a leader of " + options.name() + ".\n";
    if (spec.kind == Kind::coordinated && options.member.join_only) {
        return "Waiting for a leader of " + options.name() + ", because --join-only is set.\n";
    }
    if (spec.kind != Kind::coordinated || (spec.founders() == 1 && !observes)) return {};
    if (spec.pair && spec.durable) {
        return "Waiting for the other member of " + options.name() +
               ", unless this one was the last to run alone. If it is running but does not join, "
               "run quorate doctor.\n";
    }
    return "Waiting for other members: " + options.name() + " needs " +
           std::to_string(spec.founders()) + " of its " + std::to_string(spec.size) +
           " members to start. If they are running but do not join, run quorate doctor.\n";
}

/// Returns whether standard output is systemd's journal, which JOURNAL_STREAM identifies.
bool prints_to_journal() {
    const char* const stream = std::getenv("JOURNAL_STREAM");
    struct stat output {};
    return stream != nullptr && fstat(STDOUT_FILENO, &output) == 0 &&
           stream == std::to_string(output.st_dev) + ':' + std::to_string(output.st_ino);
}

/// Returns whether the readable output is only a log of the group's health.
bool prints_only_a_log(const MemberOptions& member) {
    // Only `quorate run` sets waits_for_resign.
    return member.tie_breaker || member.role == Role::witness || member.waits_for_resign ||
           prints_to_journal();
}

/// Returns whether a program may cause `event` in each of its cycles, which would flood such a log.
bool is_program_traffic(const Event& event) {
    using std::holds_alternative;
    return holds_alternative<Message>(event) || holds_alternative<MessageToLeader>(event) ||
           holds_alternative<MemberChanged>(event) || holds_alternative<VoteRequest>(event) ||
           holds_alternative<VoteResult>(event) || holds_alternative<ActionDue>(event) ||
           holds_alternative<ActionCancelled>(event);
}

}  // namespace

GroupSession::GroupSession(const GroupOptions& options, Coordinator& coordinator, Group& group,
                           MemberOutput& output)
    : options_(options),
      coordinator_(coordinator),
      group_(group),
      output_(output),
      omits_messages_(output.style() == Style::readable && prints_only_a_log(options.member)),
      registry_(group.registry(), [this](const Json& line) { write(line); }) {
    group_.pull_events();
}

std::optional<Event> GroupSession::next_event() {
    auto event = group_.next_event();
    left_ |= event && std::holds_alternative<Left>(*event);
    return event;
}

void GroupSession::report(const Event& event) {
    // `left` must be the last line, so pending commands get their replies first.
    if (std::holds_alternative<Left>(event)) answer_all();
    if (!omits_messages_ || !is_program_traffic(event)) {
        if (const auto described = describe_event(event)) write(*described);
    }
    if (const auto* done = std::get_if<RequestDone>(&event)) {
        if (done->request == leave_request_ && done->error) {
            abandoned_hand_over_ = true;
            complain(done->error->message);
        }
        const auto awaited = awaited_.extract(done->request);
        if (!awaited.empty()) reply_when_done(awaited.mapped(), *done);
    } else if (const auto* asked = std::get_if<VoteRequest>(&event)) {
        polls_.add(asked->poll);
        open_polls_.add(asked->poll);
        if (options_.vote) unsent_votes_.push_back(asked->poll);
        vote();
    } else if (const auto* result = std::get_if<VoteResult>(&event)) {
        polls_.add(result->poll);
        open_polls_.remove(result->poll);
    } else if (const auto* question = std::get_if<Question>(&event)) {
        questions_.add(question->question);
    } else if (const auto* started = std::get_if<Started>(&event)) {
        started_ = true;
        name_ = started->name;
        registry_.report_session_changes();
        if (!metrics_url_.empty()) write(Json{{"event", "metrics"}, {"url", metrics_url_}});
        const std::string problem = group_.status().beacon_problem;
        if (!problem.empty()) complain(problem);
        const auto loopback = find_unwanted_loopback(options_.member, started->endpoint);
        if (loopback) complain(*loopback);
        if (output_.style() == Style::readable)
            output_.write_text(waiting_notice(options_, group_.spec()));
    } else if (const auto* refused = std::get_if<Refused>(&event)) {
        refused_ = true;
        complain("this member was refused: " + refused->reason);
    } else if (const auto* notice = std::get_if<SecurityNotice>(&event)) {
        complain(notice->sentence);
    } else if (const auto* disk = std::get_if<DiskChanged>(&event)) {
        complain(disk->sentence);
        disk_failed_ |= disk->state == DiskState::failed;
    }
}

void GroupSession::vote() {
    while (!unsent_votes_.empty()) {
        const Request sent = group_.send_vote(unsent_votes_.front(), *options_.vote);
        if (!sent && sent.error().code == ErrorCode::would_block) return;
        unsent_votes_.pop_front();
    }
}

/// A user who pipes in a file of commands cannot wait for replies. So while too many requests are
/// outstanding, input is held back instead of failing, for up to `room_bound_ms` at a time.
bool GroupSession::has_capacity() {
    const std::size_t most = options_.member.mailbox_commands;
    // An eighth of the mailbox is reserved for requests that are not counted here, such as
    // automatic votes.
    const bool full = awaited_.size() + reads_.size() >= most - most / 8;
    if (!full || leaving()) {
        room_deadline_ms_ = never_ms;
        return true;
    }
    if (room_deadline_ms_ == never_ms) room_deadline_ms_ = now_ms() + room_bound_ms;
    return is_past(room_deadline_ms_);
}

void GroupSession::answer_overdue() {
    registry_.fail_overdue();
    answer_reads();
}

void GroupSession::answer_all() {
    registry_.complete_all_after_leaving();
    while (const auto read = reads_.take_any()) {
        fail(read->name, {ErrorCode::no_quorum, "this member has left the group"});
    }
}

std::int64_t GroupSession::next_wake_up_ms() const {
    if (gone()) return never_ms;
    if (leaving()) return now_ms() + SlowStop::poll_ms;
    if (!unsent_votes_.empty()) return now_ms() + vote_again_ms;
    const std::int64_t overdue = std::min(registry_.next_deadline_ms(), reads_.deadline_ms());
    return lines_wait() ? std::min(room_deadline_ms_, overdue) : overdue;
}

void GroupSession::begin_to_leave(const Request& request) {
    leave_deadline_ms_ = now_ms() + leave_bound_ms;
    if (request) leave_request_ = *request;
}

void GroupSession::stop() {
    if (!leaving()) begin_to_leave(coordinator_.stop_group(group_));
}

void GroupSession::follow_stop() {
    if (!leaving()) return;
    slow_stop_.update(group_, [this](const std::string& line) { complain(line); });
    if (!stop_waits_for().empty()) leave_deadline_ms_ = now_ms() + leave_bound_ms;
}

int GroupSession::exit_code() const {
    if (refused_) return exit_refused;
    if (disk_failed_) return exit_data_dir;
    return abandoned_hand_over_ ? exit_not_seen : exit_ok;
}

void GroupSession::write(const Json& described) {
    const bool named = output_.style() == Style::readable;
    if (!named) return output_.write(group_.name(), described);
    // JSON lines always name the group. Readable lines name it only if the process is in several
    // groups.
    Json line = options_.only_one ? Json::object() : Json{{"group", group_.name()}};
    line.update(described);
    output_.write(group_.name(), line, group_.members());
}

void GroupSession::complain(const std::string& message) {
    output_.complain(options_.only_one ? message : group_.name() + ": " + message);
}

}  // namespace quorate::apps
