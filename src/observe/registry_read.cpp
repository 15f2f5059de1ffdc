#include "observe/registry_read.h"

#include <algorithm>
#include <chrono>
#include <thread>
#include <utility>
#include <variant>

#include "io/monotonic_clock.h"
#include "support/stale_advice.h"

namespace quorate::observe {

namespace {

constexpr int max_read_attempts = 4;
constexpr auto between_barriers = std::chrono::milliseconds(25);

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
        return all_.nodes.empty() || page.changed_at == all_.changed_at;
    }
    /// Returns true if another page is needed.
    bool add(const wire::RegistryPage& page) {
        if (all_.nodes.empty()) all_.changed_at = page.changed_at;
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
                                  node.changed_ms, node.children, node.withheld, node.children_at});
        }
        return page.more && !page.nodes.empty();
    }
    InspectedRegistry take() { return std::move(all_); }

private:
    const std::optional<std::uint64_t> enough_bytes_;
    InspectedRegistry all_;
    std::uint64_t bytes_ = 0;
    std::size_t page_nodes_ = 0;
    std::size_t page_bytes_ = 0;
};

}  // namespace

Result<InspectedRegistry> read_registry(const Ask& ask, const InspectorOptions& options,
                                        const Subtree& subtree) {
    std::optional<Replica> after_barrier;
    for (int attempt = 0; attempt < max_read_attempts; ++attempt) {
        wire::Inspect question{.subject = wire::Inspect::Subject::registry,
                               .reply_to = {},
                               .path = subtree.path,
                               .levels = subtree.levels,
                               .view = random_number(),
                               .paced = true};
        if (!options.stale)
            question.sync_within_ms = static_cast<std::uint32_t>(time_to_sync(options).count());
        for (Pages pages(subtree.enough_bytes);;) {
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
            question.after = page->nodes.back().path;
        }
    }
    return not_current(ErrorCode::would_block,
                       "it kept changing while a busy member read it: retry");
}

}  // namespace quorate::observe
