#include "apps/member/member_groups.h"

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "apps/common/option_words.h"
#include "quorate/log_to_stderr.h"

namespace quorate::apps {

namespace {

/// Returns whether GroupSession prints the same on standard error, which it does for Refused,
/// SecurityNotice, an abandoned hand-over and DiskChanged. The library logs only the last of them
/// as an error.
bool is_reported_by_session(const LogLine& line) {
    return (line.level == LogLevel::error && !line.text.starts_with("discarding")) ||
           line.text.starts_with("refused") || line.text.starts_with("security notice") ||
           line.text.starts_with("abandoned the hand-over");
}

}  // namespace

MemberGroups::MemberGroups(MemberCommandOptions options, Coordinator& coordinator,
                           MemberOutput& output)
    : options_(std::move(options)), coordinator_(coordinator), output_(output) {}

std::optional<Error> MemberGroups::join_all() {
    for (const GroupOptions& group : options_.groups) {
        if (auto problem = join(group)) return problem;
    }
    return show_metrics();
}

std::optional<Error> MemberGroups::join(GroupOptions options) {
    if (options.member.log.levels != LogLevels{}) {
        if (!log_) {
            auto log = open_log_to_stderr();
            if (!log) return Error{log.error().code, "--log: " + log.error().message};
            log_ = [write = std::move(*log)](LogLine line) {
                line.text = translate_option_names(std::move(line.text));
                write(line);
            };
        }
        options.member.log.sink = [log = log_,
                                   all = !options.has_default_log](const LogLine& line) {
            if (all || !is_reported_by_session(line)) log(line);
        };
    }
    MemberOptions member = options.member;
    member.leave_timeout = Duration::max();
    auto joined = coordinator_.join_group(options.type, options.instance, options.spec, member);
    if (!joined) return Error{joined.error().code, options.locate(joined.error().message)};
    // Any earlier session for this group has ended, so the new session replaces it.
    std::erase_if(sessions_,
                  [&](const auto& one) { return one->group().name() == joined->name(); });
    sessions_.push_back(std::make_unique<GroupSession>(options, coordinator_, *joined, output_));
    return std::nullopt;
}

std::optional<Error> MemberGroups::show_metrics() {
    if (options_.metrics.empty()) return std::nullopt;
    std::vector<const Group*> groups;
    for (const auto& session : sessions_) {
        if (!session->leaving()) groups.push_back(&session->group());
    }
    metrics_.reset();  // frees the address for the new server
    auto started = MetricsServer::start(options_.metrics, groups);
    if (!started) {
        return Error{started.error().code, options_.groups.front().locate(started.error().message)};
    }
    metrics_ = std::move(*started);
    for (const auto& session : sessions_) session->set_metrics_url(metrics_->url());
    return std::nullopt;
}

void MemberGroups::change_to(const MemberCommandOptions& wanted) {
    options_.groups = wanted.groups;
    waiting_.clear();
    failure_ = exit_ok;
    for (const auto& session : sessions_) {
        const bool stays = std::ranges::any_of(wanted.groups, [&](const GroupOptions& group) {
            // The configured timing counts as unchanged if it equals either the timing that the
            // session joined with or the group's current timing. So updating the configuration file
            // to match a `retime` command causes no restart.
            const Timing& timing = group.spec.timing;
            return group.says_the_same(session->options()) &&
                   (timing == session->options().spec.timing ||
                    timing == session->group().spec().timing);
        });
        if (!stays) session->stop();
    }
    for (const GroupOptions& group : wanted.groups) {
        const GroupSession* now = find(group.name());
        if (now == nullptr || now->leaving()) waiting_.push_back(group);
    }
    join_waiting();
}

void MemberGroups::join_waiting() {
    bool changed = false;
    for (auto next = waiting_.begin(); next != waiting_.end();) {
        const GroupSession* former = find(next->name());
        if (former != nullptr && !former->gone()) {
            ++next;
            continue;
        }
        if (const auto problem = join(*next)) {
            output_.complain(problem->message);
            failure_ = exit_code_of(*problem);
        }
        next = waiting_.erase(next);
        changed = true;
    }
    if (!changed) return;
    if (const auto problem = show_metrics()) output_.complain(problem->message);
}

void MemberGroups::stop() {
    waiting_.clear();
    for (const auto& session : sessions_) session->stop();
}

void MemberGroups::follow_stops() {
    for (const auto& session : sessions_) {
        session->follow_stop();
        if (stop_signals_ < 2 || session->stop_waits_for().empty()) continue;
        output_.complain(SlowStop::abandoned_by_signal);
        output_.finish();
        std::_Exit(exit_not_seen);  // The Coordinator's destructor would go on waiting.
    }
}

GroupSession* MemberGroups::find(const std::string& name) const {
    for (const auto& session : sessions_) {
        if (session->group().name() == name) return session.get();
    }
    return nullptr;
}

GroupSession* MemberGroups::only_one() const {
    return options_.groups.size() == 1 ? find(options_.groups.front().name()) : nullptr;
}

bool MemberGroups::started() const {
    return std::all_of(sessions_.begin(), sessions_.end(),
                       [](const auto& session) { return session->started() || session->gone(); });
}

bool MemberGroups::has_capacity() const {
    // Call has_capacity() on every session, even after one has returned false, because the call
    // also starts or clears that session's timeout for holding input back.
    bool room = true;
    for (const auto& session : sessions_) room &= session->has_capacity();
    return room;
}

int MemberGroups::exit_code() const {
    int code = failure_;
    for (const auto& session : sessions_) code = std::max(code, session->exit_code());
    return code;
}

}  // namespace quorate::apps
