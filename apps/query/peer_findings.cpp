#include "apps/query/peer_findings.h"

#include <algorithm>
#include <future>
#include <set>

namespace quorate::apps {

namespace {

constexpr std::size_t max_queried_peers = 16;
constexpr Duration peer_query_timeout = std::chrono::milliseconds(500);

Result<InspectedStatus> query_peer_status(const InspectorOptions& options) {
    const auto opened = Inspector::open(options);
    if (!opened) return opened.error();
    return (*opened)->status();
}

}  // namespace

std::string diagnose_peers(const InspectedStatus& member, InspectorOptions options,
                           std::vector<health::Finding>& findings) {
    if (member.paths.empty()) return "";
    options.group = member.group;
    options.timeout = std::min(options.timeout, peer_query_timeout);
    // The queries run in parallel, so let the kernel choose a separate port for each.
    if (!options.listen.empty())
        options.listen = options.listen.substr(0, options.listen.rfind(':')) + ":0";
    std::set<MemberId> queried;
    std::vector<std::future<Result<InspectedStatus>>> responses;
    for (const PathStatus& path : member.paths) {
        const bool works = path.state == PathState::up || path.state == PathState::tcp_only;
        if (!works || queried.size() == max_queried_peers || !queried.insert(path.id).second)
            continue;
        options.endpoint = path.endpoint;
        responses.push_back(std::async(query_peer_status, options));
    }
    std::size_t known = 1;
    for (auto& response : responses) {
        const Result<InspectedStatus> peer = response.get();
        if (!peer) continue;
        ++known;
        for (health::Finding& finding : health::diagnose(*peer, {.is_peer = true}))
            findings.push_back(std::move(finding));
    }
    const std::size_t all = member.status.members.size();
    if (known >= all) return "";
    return "not checked  " + std::to_string(all - known) + " of " + std::to_string(all) +
           " members\n";
}

}  // namespace quorate::apps
