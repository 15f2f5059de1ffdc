#include "group/status/inspections.h"

#include <algorithm>
#include <array>
#include <utility>
#include <vector>

#include "base/text.h"
#include "consensus/machine_status.h"
#include "group/budget/status.h"
#include "registry/pages.h"

namespace quorate::group {

namespace {
/// The rate limit: responses may use 1/share of the loop's time on average, in bursts of at most
/// 200 us.
constexpr int share = 4;
constexpr Nanos at_once = share * std::chrono::microseconds(200);
/// The estimated cost of a response: a fixed part (a frame, and a connection to a new client), a
/// part per node, and a part per kilobyte.
constexpr Nanos per_answer = std::chrono::microseconds(20);
constexpr Nanos per_node = std::chrono::nanoseconds(500);
constexpr Nanos per_kilobyte = std::chrono::microseconds(1);
/// The limits on queued requests. Further requests are dropped, and their clients retry.
constexpr std::size_t most_questions = 1024;
constexpr std::size_t most_question_bytes = std::size_t{32} << 20;
/// The maximum number of clients whose connections are exempt from being closed as idle. This
/// member may have to dial any further client again to respond to it. The same limit applies to the
/// number of paginated reads for which a version of the tree is kept.
constexpr std::size_t max_askers = 64;
/// The limit on the node data in one response.
constexpr std::size_t page_bytes = wire::RegistryPage::max_bytes;
/// The state kept for a client (a paginated read or a change result) is discarded after this long
/// without a request. A read that has reached its last page is discarded after half as long.
constexpr Nanos longest_silence = std::chrono::seconds(10);
constexpr std::size_t max_visitors = 65536;
constexpr Nanos sweep_interval = std::chrono::seconds(1);

std::size_t bytes_of(const wire::Inspect& question) {
    std::size_t bytes = sizeof question + question.path.size() + question.after.size();
    for (const registry::Part& part : question.parts) {
        bytes += sizeof part + registry::bytes_of(part);
    }
    for (const registry::Subtree& each : question.further) bytes += sizeof each + each.path.size();
    return bytes;
}

/// Returns `node` with the `wanted` start of its data. The client has no registry identity, so it
/// gets only the data, and the size of data, that anyone may read.
wire::RegistryNode inspected_node(const std::string& path, const registry::Node& node,
                                  std::string_view wanted) {
    const bool open = registry::permits(node.access, registry::may_read, {});
    const std::size_t omitted = open ? registry::view(node.data).size() - wanted.size() : 0;
    return {.path = path,
            .data = Payload(open ? std::string(wanted) : std::string()),
            .version = node.version,
            .ephemeral = node.session != 0,
            .created_at = node.created_at,
            .changed_at = node.changed_at,
            .created_ms = node.created_ms,
            .changed_ms = node.changed_ms,
            .children = node.children.size(),
            .withheld = !open,
            .children_at = node.children_at,
            .omitted_bytes = static_cast<std::uint32_t>(omitted)};
}

/// Returns how much of a shared limit `origin` may use. Read-only keys leave half to the others.
std::size_t share_of(const Origin& origin, std::size_t limit) {
    return origin.read_only ? limit / 2 : limit;
}

/// Returns whether `subject` neither reads the registry nor changes anything.
bool is_about_status(wire::Inspect::Subject subject) {
    using Subject = wire::Inspect::Subject;
    return subject == Subject::status || subject == Subject::elections || subject == Subject::polls;
}

/// Returns whether a read-only key may ask about `subject`. A new subject must be listed here.
bool is_allowed_for_readers(wire::Inspect::Subject subject) {
    return is_about_status(subject) || subject == wire::Inspect::Subject::registry;
}

/// Returns the path of an operation for the audit log. Data may be secret, so it is included only
/// for the node that holds the orders of `quorate switchover` and `quorate maintenance`.
template <class Operation>
std::string describe_target(const Operation& operation) {
    std::string text = base::quote_for_log(operation.path);
    if constexpr (requires { operation.data; }) {
        if (operation.path == "/quorate-run/control")
            text += " to " + base::quote_for_log(operation.data.view());
    }
    return text;
}

/// Returns the first operations of a change for the audit log.
std::string describe_change(const wire::Inspect& question) {
    constexpr std::array verbs{"check",          "create", "set",
                               "set the ACL of", "remove", "set the stat of"};
    static_assert(verbs.size() == std::variant_size_v<registry::Part>);
    constexpr std::size_t max_listed = 4;
    std::string text;
    std::size_t count = 0;
    for (const registry::Part& part : question.parts) {
        if (std::holds_alternative<registry::Check>(part) || ++count > max_listed) continue;
        text += (count == 1 ? ": " : ", ") + std::string(verbs.at(part.index())) + ' ' +
                std::visit([](const auto& each) { return describe_target(each); }, part);
    }
    return count > max_listed ? text + ", and " + std::to_string(count - max_listed) + " more"
                              : text;
}
}  // namespace

void Inspections::asked(const wire::Header& from, const wire::Inspect& question, Origin origin) {
    // Ignore a retry of a request that is still queued.
    if (!nonces_.insert(question.nonce).second) return;
    const std::size_t bytes = bytes_of(question);
    if (waiting_.size() + syncing_.size() >= share_of(origin, most_questions) ||
        waiting_bytes_ + bytes > share_of(origin, most_question_bytes)) {
        ++context_.drops[DropCause::rate_limited];
        nonces_.erase(question.nonce);
        return;
    }
    waiting_bytes_ += bytes;
    waiting_.push_back({from, question, bytes, std::move(origin)});
    on_turn();
}

void Inspections::on_turn() {
    for (auto next = syncing_.begin(); next != syncing_.end();) {
        const auto each = next++;
        if (each->second.sync_until <= context_.now()) requeue(each->first, {});
    }
    free_at_ = std::max(free_at_, context_.now() - at_once);
    while (!waiting_.empty() && free_at_ <= context_.now()) {
        Waiting next = std::move(waiting_.front());
        waiting_.pop_front();
        waiting_bytes_ -= next.bytes;
        nonces_.erase(next.question.nonce);
        free_at_ += share * (per_answer + next.bytes / 1024 * per_kilobyte);
        take_up(std::move(next));
    }
    Nanos next = waiting_.empty() ? base::never : free_at_;
    for (const auto& [nonce, each] : syncing_) next = std::min(next, each.sync_until);
    context_.timers.set(Timer::inspections, next);
}

void Inspections::take_up(Waiting next) {
    const wire::Inspect& question = next.question;
    if (const auto refusal = check_access(question.subject, next.origin)) {
        if (!is_allowed_for_readers(question.subject))
            context_.audit.record(next.origin, "refused a change" + describe_change(question));
        return respond(next, RequestDone{0, refusal, 0, {}});
    }
    if (!is_allowed_for_readers(question.subject) && !is_new_change(next.from, question)) return;
    const auto complete = [this, nonce = question.nonce](std::optional<Error> error) {
        changed(nonce, RequestDone{0, std::move(error), 0, {}});
    };
    switch (question.subject) {
        case wire::Inspect::Subject::status:
            free_at_ += share * (group_.roster().size() * per_node);
            return respond(next, status_());
        case wire::Inspect::Subject::elections:
            return respond(next, std::vector<ElectionRecord>(elections_.records().begin(),
                                                             elections_.records().end()));
        case wire::Inspect::Subject::polls: {
            std::vector<PollRecord> polls = polls_.records();
            free_at_ += share * (polls.size() * (1 + group_.roster().size()) * per_node);
            return respond(next, std::move(polls));
        }
        case wire::Inspect::Subject::registry:
            return take_up_read(std::move(next));
        case wire::Inspect::Subject::change:
            if (auto problem = propose_change(next)) complete(std::move(problem));
            return;
        case wire::Inspect::Subject::continue_alone:
            return lone_founding_.continue_alone([this, complete, origin = next.origin](
                                                     std::optional<Error> error) {
                context_.audit.record(origin, error ? "did not continue alone" : "continued alone");
                complete(std::move(error));
            });
        case wire::Inspect::Subject::transfer:
            return complete(transfer(next));
    }
}

/// Returns an error if `origin` may not ask about `subject`, otherwise nullopt.
std::optional<Error> Inspections::check_access(wire::Inspect::Subject subject,
                                               const Origin& origin) const {
    if (origin.read_only && !is_allowed_for_readers(subject)) {
        return Error{ErrorCode::no_access,
                     "the key file " + base::quote_for_log(origin.key_file) +
                         " is read-only: use a key that is not in the subdirectory `readers`"};
    }
    const MemberOptions& member = context_.options.member;
    // A local process could reach the registry through the client port too, but give no such order.
    const bool exempts = exempts_own_host_ && subject != wire::Inspect::Subject::continue_alone &&
                         subject != wire::Inspect::Subject::transfer;
    if (!member.registry_needs_key || member.security.enabled() || is_about_status(subject) ||
        (exempts && sender_.is_on_own_host(origin)))
        return std::nullopt;
    return Error{ErrorCode::no_access,
                 std::string("the queried member refuses registry requests and commands without a "
                             "key: give its group keys, ") +
                     (exempts ? "query it from its own host, " : "") +
                     "or use the ZooKeeper client port if it has one"};
}

void Inspections::take_up_read(Waiting next) {
    const wire::Inspect& question = next.question;
    if (const auto why = check_registry_available())
        return respond(next, RequestDone{0, why, 0, {}});
    if (const auto view = views_.find({next.from.sender, question.view}); view != views_.end()) {
        // The response to a repeated request may still be on its way.
        if (view->second.nonce == question.nonce && sender_.is_held_up(question.reply_to)) return;
    } else if (question.sync_within_ms != 0 && next.synced_in != group_.incarnation()) {
        if (context_.now() < next.sync_until) return await_sync(std::move(next));
        const std::string why = proposer_.check_can_commit()
                                    ? " has no leader with a quorum"
                                    : " has not caught up with a leader in time";
        const Error error{ErrorCode::no_quorum, "the member " + context_.options.name + why +
                                                    ": retry, or query another member"};
        return respond(next, RequestDone{0, error, 0, {}});
    }
    respond(next, read(next.from.sender, question, next.origin));
}

/// A member without a leader waits too, so that a read outlasts an election.
void Inspections::await_sync(Waiting next) {
    const std::uint64_t nonce = next.question.nonce;
    const Nanos wait =
        std::min<Nanos>(std::chrono::milliseconds(next.question.sync_within_ms), request_timeout);
    next.sync_until = std::min(next.sync_until, context_.now() + wait);
    sync_(next.sync_until, [this, nonce] { requeue(nonce, group_.incarnation()); });
    waiting_bytes_ += next.bytes;
    nonces_.insert(nonce);
    syncing_.emplace(nonce, std::move(next));
}

/// Ends a read's wait for its sync. `synced_in` is empty after a timeout.
void Inspections::requeue(std::uint64_t nonce, IncarnationId synced_in) {
    const auto found = syncing_.extract(nonce);
    if (found.empty()) return;
    found.mapped().synced_in = synced_in;
    waiting_.push_back(std::move(found.mapped()));
    context_.timers.arm(Timer::inspections, free_at_);
}

void Inspections::answer(MemberId to, const std::string& reply_to, std::uint64_t nonce,
                         decltype(wire::Inspection::answer) answer, const Origin& origin) {
    wire::Inspection response{nonce, context_.options.name, std::move(answer)};
    if (const auto* status = std::get_if<GroupStatus>(&response.answer)) {
        const auto is_connected = [status](MemberId id) {
            const auto member = std::ranges::find(status->members, id, &MemberInfo::id);
            return status->quorum && member != status->members.end() && member->alive;
        };
        if (group_.machine) describe_machines(*group_.machine, response.machines, is_connected);
        if (group_.machine) budget::describe_budgets(group_.machine->registry(), response.budgets);
        const GroupMetrics& metrics = context_.measurements.values();
        response.attendance = missing_.attendance();
        response.paths = metrics.paths;
        response.transfers = metrics.transfers;
        response.datagram_problem = metrics.datagram_problem;
        // A client rejects a response with unprintable text.
        response.key_file = base::count_printable(origin.key_file)
                                ? origin.key_file
                                : base::quote_for_log(origin.key_file);
        free_at_ += share * (response.paths.size() * per_node);
    }
    sender_.respond(origin, to, reply_to, std::move(response));
    if (askers_.size() < share_of(origin, max_askers) || askers_.contains(reply_to)) {
        askers_[reply_to] = context_.now() + context_.timing().peer_timeout;
    }
}

/// Returns an error if this member has no registry that clients may use, otherwise nullopt.
std::optional<Error> Inspections::check_registry_available() const {
    const MemberOptions& member = context_.options.member;
    if (context_.is_leaderless()) {
        return Error{ErrorCode::not_coordinated,
                     "a leaderless group (kind membership) has no registry"};
    }
    if (member.role == Role::witness) {
        return Error{ErrorCode::bad_argument,
                     "the queried member is a witness and has no copy of the registry: query "
                     "another member"};
    }
    if (!group_.machine || !context_.life.is_joined()) {
        return Error{
            ErrorCode::no_quorum,
            "the queried member has not joined a group yet: retry, or query another member"};
    }
    return std::nullopt;
}

wire::RegistryPage Inspections::read(MemberId asker, const wire::Inspect& question,
                                     const Origin& origin) {
    wire::RegistryPage page;
    page.synced = question.sync_within_ms != 0;
    // A client that starts a new read has abandoned its earlier reads.
    std::erase_if(views_, [&](const auto& view) {
        return view.first.first == asker && view.first.second != question.view;
    });
    const auto known = views_.find({asker, question.view});
    const bool has_view = known != views_.end() || views_.size() < share_of(origin, max_askers);
    View view = known != views_.end() ? known->second
                                      : View{group_.machine->registry().tree(),
                                             group_.machine->registry_changed_at()};
    page.changed_at = view.changed_at;
    const base::SendWindow::Limits limits{base::transfer_delay(context_.timing().election_min),
                                          page_bytes, page_bytes};
    if (std::exchange(view.nonce, question.nonce) != question.nonce)
        view.window.acknowledge(context_.now(), 0, limits);
    view.window.clear();
    // Only one page is in flight, so it takes both pieces of the window. A read without a view uses
    // as few pages as possible, because the tree may change between them.
    const std::size_t max_bytes = has_view && question.paced
                                      ? 2 * view.window.next_piece(context_.now(), limits)
                                      : page_bytes;
    std::size_t bytes = 0;
    std::vector<registry::Subtree> subtrees{
        {question.path, question.levels, question.max_data_bytes}};
    subtrees.insert(subtrees.end(), question.further.begin(), question.further.end());
    const registry::PageEnd end = registry::read_subtrees(
        view.tree,
        {subtrees, question.after, std::min(max_bytes / 128, wire::RegistryPage::most_nodes),
         max_bytes},
        [&](const std::string& path, const registry::Node& node, std::string_view data) {
            page.nodes.push_back(inspected_node(path, node, data));
            bytes += path.size() + page.nodes.back().data.size();
        });
    page.more = end.more;
    page.finished = end.finished;
    // Looking up a missing node costs time too.
    const std::size_t visited = std::max<std::size_t>(page.nodes.size(), end.finished);
    free_at_ += share * (visited * per_node + bytes / 1024 * per_kilobyte);
    const bool continues = end.finished < subtrees.size() || question.continues;
    if (known != views_.end() || (continues && has_view)) {
        // Keep this version of the tree for the read's later pages. Keep it briefly after the last
        // page too, in case that response is lost and the client retries.
        view.used_at = context_.now() - (continues ? Nanos{0} : longest_silence / 2);
        view.window.sent(context_.now(), 0, std::max(bytes, max_bytes));
        views_[{asker, question.view}] = std::move(view);
    }
    return page;
}

/// Registers a request that must take effect at most once. Returns false if it is a duplicate, or
/// cannot be registered.
bool Inspections::is_new_change(const wire::Header& from, const wire::Inspect& question) {
    if (last_sweep_at_ + sweep_interval <= context_.now()) {
        last_sweep_at_ = context_.now();
        std::erase_if(change_requests_, [&](const auto& visitor) {
            return visitor.second.since + longest_silence < context_.now();
        });
        std::erase_if(
            latest_, [&](const auto& latest) { return !change_requests_.contains(latest.second); });
    }
    // A client that sends a new change has received the result of its previous change, so free that
    // result.
    const std::uint64_t former = std::exchange(latest_[from.sender], question.nonce);
    const auto heard = change_requests_.find(former);
    if (former != question.nonce && heard != change_requests_.end()) heard->second.outcome.reset();
    if (question.nonce == 0 || change_requests_.size() >= max_visitors) return false;
    const auto [at, fresh] = change_requests_.try_emplace(
        question.nonce, ChangeRequest{from.sender, question.reply_to, context_.now(), {}});
    ChangeRequest& visitor = at->second;
    visitor.since = context_.now();
    // A duplicate or a retry is not proposed again. Resend its result if that is known.
    if (visitor.outcome) answer(visitor.id, visitor.reply_to, question.nonce, *visitor.outcome);
    return fresh;
}

std::optional<Error> Inspections::transfer(const Waiting& request) {
    const Result<> begun =
        group_.leads()
            ? group_.raft->transfer_leadership(context_.time, request.question.transfer_to)
            : Error{ErrorCode::not_leader,
                    "only the leader can transfer leadership: query the leader"};
    context_.audit.record(request.origin,
                          begun ? "began a leadership transfer" : "refused a leadership transfer");
    return begun ? std::nullopt : std::optional(begun.error());
}

std::optional<Error> Inspections::propose_change(const Waiting& request) {
    const wire::Inspect& question = request.question;
    auto problem = check_registry_available();
    if (!problem) problem = proposer_.check_can_commit();
    if (!problem) {
        problem = proposer_.propose(consensus::ChangeRegistry{
            .from = context_.self, .parts = question.parts, .visit = question.nonce});
    }
    context_.audit.record(request.origin, (problem ? "refused a change" : "proposed a change") +
                                              describe_change(question));
    return problem;
}

void Inspections::changed(std::uint64_t visit, RequestDone done) {
    const auto visitor = change_requests_.find(visit);
    if (visitor == change_requests_.end()) return;
    visitor->second.outcome = std::move(done);
    answer(visitor->second.id, visitor->second.reply_to, visit, *visitor->second.outcome);
}

const std::map<std::string, Nanos>& Inspections::askers() {
    std::erase_if(askers_, [&](const auto& entry) { return entry.second < context_.now(); });
    std::erase_if(views_, [&](const auto& view) {
        return view.second.used_at + longest_silence < context_.now();
    });
    return askers_;
}

}  // namespace quorate::group
