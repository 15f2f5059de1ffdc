#include "quorate/inspector.h"

#include <algorithm>
#include <functional>

#include "base/hidden.h"
#include "io/fork_watch.h"
#include "observe/query_client.h"
#include "observe/registry_read.h"
#include "observe/search.h"
#include "registry/transaction_parts.h"

namespace quorate {

class QUORATE_HIDDEN Inspector::Impl {
public:
    explicit Impl(const InspectorOptions& options)
        : options_(options), asker_(options), endpoint_(options.endpoint) {}

    Result<> open() {
        if (endpoint_.empty()) return find_member();
        if (auto reached = asker_.reach(endpoint_); !reached) return reached.error();
        return Done{};
    }

    const std::string& endpoint() const { return endpoint_; }
    bool in_child() const { return fork_.in_child(); }

    Result<observe::QueryClient::Answer> ask(wire::Inspect question);
    Result<InspectedRegistry> read(const std::vector<SubtreeQuery>& queries,
                                   std::optional<std::uint64_t> enough_bytes) {
        return observe::read_registry(std::bind_front(&Impl::ask, this), options_, queries,
                                      enough_bytes);
    }
    /// Returns the member's elections or polls.
    template <class Inspected, class Record>
    Result<Inspected> list(wire::Inspect::Subject subject) {
        auto answer = ask({.subject = subject, .reply_to = {}});
        if (!answer) return answer.error();
        auto* records = std::get_if<std::vector<Record>>(&answer->response.answer);
        if (records == nullptr) return observe::wrong_answer();
        return Inspected{std::string(answer->from.group), answer->response.name,
                         answer->from.sender, std::move(*records)};
    }
    /// Sends a request that has an effect. If it gets no response, `doubt` ends the error message.
    Result<RequestDone> order(wire::Inspect request, const char* doubt);

private:
    /// Makes sure that there is somebody to ask. After an error nothing was asked.
    Result<> get_ready();
    Result<> find_member();

    const InspectorOptions options_;
    const io::ForkWatch fork_;
    observe::QueryClient asker_;
    std::string endpoint_;
    bool is_lost_ = false;             ///< the member that was found has stopped answering
    std::vector<std::string> others_;  ///< where the members were, by the last status
};

Result<> Inspector::Impl::find_member() {
    const auto found = observe::find_member(options_, asker_, others_);
    if (!found) return found.error();
    endpoint_ = *found;
    is_lost_ = false;
    return Done{};
}

Result<> Inspector::Impl::get_ready() {
    if (in_child()) {
        return Error{ErrorCode::no_answer,
                     "cannot use an Inspector that was opened before fork(): open a new one in the "
                     "child process"};
    }
    return is_lost_ ? find_member() : Result<>(Done{});
}

Result<observe::QueryClient::Answer> Inspector::Impl::ask(wire::Inspect question) {
    if (auto ready = get_ready(); !ready) return ready.error();
    auto answer = asker_.ask(endpoint_, std::move(question));
    is_lost_ = !answer && options_.endpoint.empty();
    const auto* status = answer ? std::get_if<GroupStatus>(&answer->response.answer) : nullptr;
    if (status != nullptr && !status->members.empty()) {
        others_.clear();
        for (const MemberInfo& member : status->members) others_.push_back(member.endpoint);
        for (const PathStatus& path : answer->response.paths) others_.push_back(path.endpoint);
    }
    return answer;
}

Result<std::unique_ptr<Inspector>> Inspector::open(const InspectorOptions& options) {
    if (options.endpoint.empty() && options.group.empty()) {
        return Error{ErrorCode::bad_argument,
                     "specify a member's endpoint (InspectorOptions::endpoint, tcp://HOST:PORT) or "
                     "the group to search for (InspectorOptions::group)"};
    }
    if (auto problem = observe::find_problem_in(options)) return *problem;
    auto impl = std::make_unique<Impl>(options);
    if (auto opened = impl->open(); !opened) return opened.error();
    return std::unique_ptr<Inspector>(new Inspector(std::move(impl)));
}

Inspector::Inspector(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
Inspector::~Inspector() {
    if (impl_->in_child()) io::leave_to_parent(std::move(impl_));
}

std::string Inspector::endpoint() const {
    return impl_->endpoint();
}

using observe::wrong_answer;

Result<InspectedStatus> Inspector::status() {
    auto answer = impl_->ask({.subject = wire::Inspect::Subject::status, .reply_to = {}});
    if (!answer) return answer.error();
    auto* status = std::get_if<GroupStatus>(&answer->response.answer);
    if (status == nullptr) return wrong_answer();
    status->id = answer->from.sender;
    if (!answer->response.attendance) return observe::older_member();
    const wire::Attendance& attendance = *answer->response.attendance;
    std::vector<MissingMember> missing;
    missing.reserve(attendance.known.size());
    for (const wire::Absentee& each : attendance.known)
        missing.push_back({each.name, each.endpoint, each.problem});
    std::ranges::sort(missing, {}, &MissingMember::name);
    return InspectedStatus{std::string(answer->from.group),
                           answer->response.name,
                           std::move(*status),
                           std::move(answer->response.machines),
                           std::move(answer->response.paths),
                           std::move(answer->response.datagram_problem),
                           std::move(answer->response.transfers),
                           std::move(answer->response.key_file),
                           attendance.missing,
                           std::move(missing),
                           std::move(answer->response.budgets)};
}

Result<InspectedElections> Inspector::elections() {
    return impl_->list<InspectedElections, ElectionRecord>(wire::Inspect::Subject::elections);
}

Result<InspectedPolls> Inspector::polls() {
    return impl_->list<InspectedPolls, PollRecord>(wire::Inspect::Subject::polls);
}

Result<InspectedRegistry> Inspector::registry(const std::string& path, std::uint32_t levels,
                                              std::optional<std::uint64_t> enough_bytes) {
    return impl_->read({{path, levels}}, enough_bytes);
}

Result<InspectedRegistry> Inspector::subtrees(const std::vector<SubtreeQuery>& queries) {
    return impl_->read(queries, {});
}

Result<RequestDone> Inspector::Impl::order(wire::Inspect request, const char* doubt) {
    if (auto ready = get_ready(); !ready) return ready.error();
    auto answer = ask(std::move(request));
    if (!answer) return Error{answer.error().code, answer.error().message + doubt};
    auto* done = std::get_if<RequestDone>(&answer->response.answer);
    if (done == nullptr) return wrong_answer();
    return std::move(*done);
}

Result<RequestDone> Inspector::change(const Transaction& parts) {
    if (auto problem = registry::find_problem_in(parts.parts_->all)) return *problem;
    return impl_->order(
        {.subject = wire::Inspect::Subject::change, .reply_to = {}, .parts = parts.parts_->all},
        "; the change may still have been applied");
}

Result<RequestDone> Inspector::continue_alone() {
    return impl_->order({.subject = wire::Inspect::Subject::continue_alone, .reply_to = {}},
                        "; the member may still have continued alone");
}

Result<RequestDone> Inspector::transfer_leadership(MemberId to) {
    return impl_->order(
        {.subject = wire::Inspect::Subject::transfer, .reply_to = {}, .transfer_to = to},
        "; the transfer may still have begun");
}

}  // namespace quorate
