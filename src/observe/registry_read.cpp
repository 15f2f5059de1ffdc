#include "observe/registry_read.h"

#include <algorithm>
#include <chrono>
#include <map>
#include <span>
#include <thread>
#include <utility>
#include <variant>

#include "io/monotonic_clock.h"
#include "registry/path.h"
#include "support/stale_advice.h"

namespace quorate::observe {

namespace {

constexpr int max_read_attempts = 4;
constexpr auto between_barriers = std::chrono::milliseconds(25);
/// A request names twice as many further subtrees as the last page has finished, so that few are
/// named again, and a slow link gets short requests. These are the bounds.
constexpr std::size_t min_further = 16;
constexpr std::size_t max_further_bytes = 64 << 10;
/// A member of 0.4.0 needs a round trip for each subtree. With more subtrees than this, the client
/// reads their common ancestor instead.
constexpr std::size_t max_round_trips = 128;

/// A member's id and its run, which together identify a process's copy of the registry.
using Replica = std::pair<MemberId, std::uint64_t>;

Replica replica_of(const QueryClient::Answer& answer) {
    return {answer.from.sender, answer.from.run};
}

Error not_current(ErrorCode code, const std::string& why) {
    return {code, "cannot read the current registry: " + why + std::string(support::stale_advice)};
}

/// Leaves a quarter of the timeout for the response that explains a failure.
std::chrono::milliseconds time_to_sync(const InspectorOptions& options) {
    using std::chrono::milliseconds;
    return std::clamp<milliseconds>(
        std::chrono::duration_cast<milliseconds>(options.timeout / 4 * 3), milliseconds(1),
        std::chrono::hours(1));
}

/// Commits a transaction without effect through a member of 0.4.0, which cannot sync for a client.
/// Returns the replica that has applied it, and with it every earlier change.
Result<Replica> commit_barrier(const Ask& ask, const InspectorOptions& options) {
    const base::Nanos deadline = io::read_monotonic() + time_to_sync(options);
    for (;; std::this_thread::sleep_for(between_barriers)) {
        const auto answer = ask({.subject = wire::Inspect::Subject::change,
                                 .reply_to = {},
                                 .parts = {registry::Check{"/"}}});
        if (!answer) {
            return not_current(answer.error().code,
                               answer.error().message +
                                   ". The member runs Quorate 0.4.0, which may also stay silent "
                                   "because it has no quorum");
        }
        const auto* done = std::get_if<RequestDone>(&answer->response.answer);
        if (done == nullptr) return wrong_answer();
        // A check that the root's ACL rejects has an index too.
        if (!done->error || done->index != 0) return replica_of(*answer);
        if (done->error->code == ErrorCode::no_access) {
            return not_current(ErrorCode::no_access,
                               "the member runs Quorate 0.4.0, which cannot prove to a read-only "
                               "key that its copy is current: query an updated member");
        }
        if (io::read_monotonic() >= deadline)
            return not_current(
                ErrorCode::no_quorum,
                "the member has no leader with a quorum: retry, or query another member");
    }
}

/// Collects the pages of one read.
class Pages {
public:
    explicit Pages(std::optional<std::uint64_t> enough_bytes) : enough_bytes_(enough_bytes) {}

    /// Returns false if `page` continues the read from another version of the tree.
    bool fits(const wire::RegistryPage& page) const {
        return !has_page_ || page.changed_at == all_.changed_at;
    }
    /// Returns false if `enough_bytes` ends the read.
    bool add(const wire::RegistryPage& page) {
        if (!std::exchange(has_page_, true)) all_.changed_at = page.changed_at;
        for (const wire::RegistryNode& node : page.nodes) {
            // `enough_bytes` ends the read where a full-sized page would end, whatever the link's
            // rate.
            if (page_nodes_ == wire::RegistryPage::most_nodes ||
                (page_nodes_ > 0 &&
                 page_bytes_ + node.data.size() > wire::RegistryPage::max_bytes)) {
                if (enough_bytes_ && bytes_ >= *enough_bytes_) return false;
                page_nodes_ = page_bytes_ = 0;
            }
            ++page_nodes_;
            page_bytes_ += node.data.size();
            bytes_ += node.path.size() + node.data.size();
            all_.nodes.push_back({node.path, std::string(node.data.view()), node.version,
                                  node.ephemeral, node.created_at, node.changed_at, node.created_ms,
                                  node.changed_ms, node.children, node.withheld, node.children_at,
                                  node.omitted_bytes});
        }
        return true;
    }
    InspectedRegistry take() { return std::move(all_); }

private:
    const std::optional<std::uint64_t> enough_bytes_;
    InspectedRegistry all_;
    bool has_page_ = false;
    std::uint64_t bytes_ = 0;
    std::size_t page_nodes_ = 0;
    std::size_t page_bytes_ = 0;
};

/// Makes `question` ask for the first of `queries`, and for some of the following ones. `finished`
/// is the number of subtrees that the last page has completed.
void name_subtrees(wire::Inspect& question, std::span<const SubtreeQuery> queries,
                   std::size_t finished) {
    question.path = queries.front().path;
    question.levels = queries.front().levels;
    question.max_data_bytes = queries.front().max_data_bytes.value_or(registry::all_data);
    question.further.clear();
    const std::size_t count = std::clamp(2 * finished, min_further, wire::Inspect::max_further);
    std::size_t bytes = 0;
    for (const SubtreeQuery& each : queries.subspan(1)) {
        if (question.further.size() == count || bytes >= max_further_bytes) break;
        bytes += each.path.size();
        question.further.push_back(
            {each.path, each.levels, each.max_data_bytes.value_or(registry::all_data)});
    }
    question.continues = 1 + question.further.size() < queries.size();
}

/// Returns true if `path` is `ancestor` or lies below it.
bool is_within(std::string_view path, std::string_view ancestor) {
    return ancestor == "/" || (path.starts_with(ancestor) &&
                               (path.size() == ancestor.size() || path[ancestor.size()] == '/'));
}

std::size_t depth_of(std::string_view path) {
    return path == "/" ? 0 : static_cast<std::size_t>(std::ranges::count(path, '/'));
}

/// Reads the smallest subtree that contains all `queries`, and returns the nodes of each from it.
Result<InspectedRegistry> read_common_ancestor(const Ask& ask, const InspectorOptions& options,
                                               const std::vector<SubtreeQuery>& queries) {
    std::string ancestor = queries.front().path.starts_with('/') ? queries.front().path : "/";
    for (const SubtreeQuery& query : queries) {
        while (!is_within(query.path, ancestor)) {
            ancestor.resize(std::max<std::size_t>(ancestor.rfind('/'), 1));
        }
    }
    const auto all = read_registry(ask, options, {{ancestor, registry::max_depth}});
    if (!all) return all.error();
    const std::vector<InspectedNode>& nodes = all->nodes;
    std::map<std::string_view, std::size_t> positions;
    for (std::size_t i = 0; i < nodes.size(); ++i) positions.emplace(nodes[i].path, i);
    InspectedRegistry wanted{{}, all->changed_at};
    for (const SubtreeQuery& query : queries) {
        const auto first = positions.find(query.path);
        if (first == positions.end()) continue;
        // A node's descendants follow it directly.
        for (auto i = first->second; i < nodes.size() && is_within(nodes[i].path, query.path);
             ++i) {
            if (depth_of(nodes[i].path) - depth_of(query.path) <= query.levels) {
                wanted.nodes.push_back(nodes[i]);
            }
            if (query.levels == 0) break;
        }
    }
    return wanted;
}

}  // namespace

Result<InspectedRegistry> read_registry(const Ask& ask, const InspectorOptions& options,
                                        const std::vector<SubtreeQuery>& queries,
                                        std::optional<std::uint64_t> enough_bytes) {
    if (queries.empty()) return InspectedRegistry{};
    std::optional<Replica> after_barrier;
    for (int attempt = 0; attempt < max_read_attempts; ++attempt) {
        wire::Inspect question{.subject = wire::Inspect::Subject::registry,
                               .reply_to = {},
                               .view = random_number(),
                               .paced = true};
        if (!options.stale)
            question.sync_within_ms = static_cast<std::uint32_t>(time_to_sync(options).count());
        std::span<const SubtreeQuery> unread = queries;
        name_subtrees(question, unread, 0);
        for (Pages pages(enough_bytes);;) {
            const auto answer = ask(question);
            if (!answer) return answer.error();
            const auto* refused = std::get_if<RequestDone>(&answer->response.answer);
            if (refused != nullptr && refused->error) {
                const Error& error = *refused->error;
                const bool is_unsynced = !options.stale && error.code == ErrorCode::no_quorum;
                return is_unsynced ? not_current(error.code, error.message) : error;
            }
            const auto* page = std::get_if<wire::RegistryPage>(&answer->response.answer);
            if (page == nullptr) return wrong_answer();
            if (!options.stale && !page->synced && after_barrier != replica_of(*answer)) {
                const auto barrier = commit_barrier(ask, options);
                if (!barrier) return barrier.error();
                after_barrier = *barrier;
                break;
            }
            // A member that serves too many long reads keeps no snapshot for a further one.
            if (page->synced && !pages.fits(*page)) break;
            if (!pages.add(*page)) return pages.take();
            const bool ends_inside = page->more && !page->nodes.empty();
            const bool is_of_040 = !ends_inside && page->finished == 0;
            if (is_of_040 && queries.size() > max_round_trips) {
                return read_common_ancestor(ask, options, queries);
            }
            const std::size_t finished = is_of_040 ? 1 : page->finished;
            if (finished >= unread.size()) return pages.take();
            unread = unread.subspan(finished);
            name_subtrees(question, unread, finished);
            question.after = ends_inside ? page->nodes.back().path : std::string();
        }
    }
    return not_current(ErrorCode::would_block,
                       "it kept changing while a busy member read it: retry");
}

}  // namespace quorate::observe
