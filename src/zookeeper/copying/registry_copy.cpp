// Implements copy_registry(): the initial safety checks, follow mode, and the final passes.
#include "quorate/registry_copy.h"

#include <algorithm>

#include "support/safe_text.h"
#include "zookeeper/copying/pass.h"

namespace quorate {

namespace copying {

namespace {

using namespace std::chrono_literals;

/// The maximum number of changed paths to queue. Beyond that, a full pass is made instead.
constexpr std::size_t most_changed_paths = 100'000;

bool is_within(std::string_view path, std::string_view top) {
    return path.starts_with(top) && (path.size() == top.size() || path[top.size()] == '/');
}

constexpr const char* trees_overlap = "FROM and TO are the same tree, or one contains the other";

class Copy {
public:
    Copy(const Location& from, const Location& to, const CopyOptions& options)
        : options_(options), sides_(from, to, options), target_(sides_, options) {
        sides_.from.link.on_event = [this](std::string_view path) { note_change(path); };
    }

    Result<CopyReport> run() {
        sync();
        target_.probe_capabilities();
        if (auto refusal = find_refusal()) return *refusal;
        target_.make_parents();
        if (options_.follow_while) follow();
        settle();
        if (sides_.failure) return *sides_.failure;
        return tally_.report;
    }

private:
    /// Returns true if source and target are overlapping subtrees of one ensemble, possibly reached
    /// under different addresses. That is assumed if one subtree's path contains the other's, and
    /// either path has the same czxid and ctime on both sides. The znode "/" has no czxid, so its
    /// pzxid is compared instead. Returns false without comparing if both paths are "/".
    bool do_trees_overlap() {
        const std::string &from = sides_.from.top, &to = sides_.to.top;
        if ((!is_within(from, to) && !is_within(to, from)) || (from + to).empty()) return false;
        for (const std::string& top : {from, to}) {
            ZnodeState at_from, at_to;
            sides_.from.read_numbers_at(top.empty() ? "/" : top, at_from, [](Code) {});
            sides_.to.read_numbers_at(top.empty() ? "/" : top, at_to, [](Code) {});
            if (!sides_.await()) return false;
            const auto mark = [&](const ZnodeState& of) {
                return top.empty() ? of.children_at : of.created_at;
            };
            if (mark(at_from) > 0 && mark(at_from) == mark(at_to) &&
                at_from.created_ms == at_to.created_ms) {
                return true;
            }
        }
        return false;
    }

    /// Returns an error if the copy must not start, for example because source and target appear to
    /// be swapped. Runs before anything is written.
    std::optional<Error> find_refusal() {
        if (do_trees_overlap()) return Error{ErrorCode::bad_argument, trees_overlap};
        ZnodeState from, to;
        sides_.from.read_list("", from);
        sides_.to.read_list("", to);
        if (!sides_.await()) return sides_.failure;
        if (from.code == Code::no_node) {
            return Error{ErrorCode::no_node, "FROM has no znode " + sides_.from.whole("")};
        }
        // Refuse to trim the target down to an empty source. An ensemble's root always has the
        // child `zookeeper`, which does not count.
        const bool has_nothing =
            from.is_there() && from.child_count <= (sides_.from.top.empty() ? 1 : 0);
        if (options_.trim && has_nothing && to.child_count > (sides_.to.top.empty() ? 1 : 0)) {
            return Error{ErrorCode::not_empty,
                         "FROM is empty below the copied path, so CopyOptions::trim would remove "
                         "everything below that path on TO: check "
                         "that FROM and TO are not swapped"};
        }
        Pass survey(sides_, target_, options_, tally_, Pass::Purpose::survey, options_.trim);
        survey.over_all();
        const std::optional<std::string>& spared = survey.spared();
        if (!sides_.failure && spared && options_.follow_while) {
            return Error{ErrorCode::not_empty, "cannot make TO equal to FROM: " + *spared};
        }
        // Enable trimming if the survey found no target znode to preserve. Any znode that later
        // exists only on the target is then a stale copy, and is safe to delete.
        trims_ = !spared;
        return sides_.failure;
    }

    /// Copies changes as watch events arrive, for as long as CopyOptions::follow_while returns
    /// true. Events do not cover ACL changes or the sequence numbers consumed by ephemeral
    /// children, so periodic full passes copy those. If watches are available, the periodic passes
    /// take at most a tenth of the time. A reconnect or lost events trigger a full pass at once.
    void follow() {
        Clock::time_point next_pass;
        std::uint64_t connections = 0;
        while (!sides_.failure && options_.follow_while()) {
            const bool has_gap = has_lost_events_ || connections != count_connections();
            if (has_gap || Clock::now() >= next_pass) {
                const Clock::time_point begun = Clock::now();
                watch();
                connections = count_connections();
                Pass pass = new_pass();
                pass.over_all();
                const Clock::duration took = Clock::now() - begun;
                next_pass = Clock::now() + (can_watch_ ? std::max<Clock::duration>(60s, 9 * took)
                                                       : std::max<Clock::duration>(1s, took));
                bring_changes(pass);
                if (has_gap && !sides_.failure) sides_.report({CopyNews::Kind::caught_up});
            } else if (changed_.empty()) {
                sides_.turn();
            } else {
                Pass pass = new_pass();
                bring_changes(pass);
            }
        }
        tally_.named.clear();  // so that the final pass reports all remaining differences
    }

    /// Repeats full passes until the trees are known to be equal, or a pass limit is reached. A dry
    /// run makes only one pass. The trees count as equal after a pass that met no conflict (see
    /// Pass::was_overtaken()) and during which the source's zxid did not change. Sessions and
    /// unrelated paths also advance the zxid, so from the second pass on, the zxid may change as
    /// long as the pass wrote nothing and no watch events were lost.
    void settle() {
        constexpr int most_calm_passes = 3;  // counts only passes without a reconnect
        constexpr int most_passes = 20;
        for (int passes = 0, calm = 0; calm < most_calm_passes && passes < most_passes; ++passes) {
            watch();
            const std::uint64_t connections = count_connections();
            const std::uint64_t writes = tally_.writes;
            const auto before = sync();
            Pass pass = new_pass();
            pass.over_all();
            const bool stood_still = before && before == sync();
            if (!stood_still && !options_.dry_run) bring_changes(pass);
            const bool found_nothing = passes > 0 && tally_.writes == writes && !has_lost_events_;
            tally_.report.is_settled =
                options_.dry_run || (!pass.was_overtaken() && (stood_still || found_nothing));
            if (tally_.report.is_settled || sides_.failure) return;
            if (connections == count_connections()) ++calm;
        }
    }

    /// Sends a sync request to both the source and the target, and waits for the responses. Returns
    /// the source's latest zxid, or nullopt on failure.
    std::optional<std::int64_t> sync() {
        bool is_synced = true;
        for (Side* side : {&sides_.from, &sides_.to}) {
            side->link.ask(Operation::sync, side->body_for(""),
                           [&](Code code, RecordReader&) { is_synced &= code == Code::ok; });
        }
        if (!sides_.await() || !is_synced) return std::nullopt;
        return sides_.from.link.newest_change();
    }

    /// Discards the queued events. Then sets a recursive watch on the source, unless this is a dry
    /// run or an earlier attempt to set one failed. Call this only before a full pass, which covers
    /// the discarded events.
    void watch() {
        changed_.clear();
        has_lost_events_ = false;
        if (!can_watch_ || options_.dry_run) return;
        std::string body = sides_.from.body_for("");
        RecordWriter(body).number(1);  // watch mode PERSISTENT_RECURSIVE
        sides_.from.link.ask(Operation::add_watch, body,
                             [this](Code code, RecordReader&) { can_watch_ = code == Code::ok; });
        if (!sides_.await() || can_watch_) return;
        sync();  // reconnects, because a server without addWatch closes the connection
        if (options_.follow_while) {
            sides_.report({.text =
                               "FROM does not support recursive watches or refused to set one, so "
                               "the copy detects changes by reading the whole tree repeatedly"});
        }
    }

    void note_change(std::string_view path) {
        if (is_reserved_path(path) || !is_within(path, sides_.from.top)) return;
        has_lost_events_ |= changed_.size() == most_changed_paths;
        if (has_lost_events_) return;
        changed_.emplace(path == "/" ? "" : path.substr(sides_.from.top.size()));
    }

    void bring_changes(Pass& pass) { pass.over(std::exchange(changed_, {})); }
    Pass new_pass() { return {sides_, target_, options_, tally_, Pass::Purpose::copy, trims_}; }
    std::uint64_t count_connections() const {
        return sides_.from.link.connections() + sides_.to.link.connections();
    }

    const CopyOptions& options_;
    Sides sides_;
    Target target_;
    Tally tally_;
    bool trims_ = false;
    bool can_watch_ = true;
    bool has_lost_events_ = false;
    std::set<std::string> changed_;
};

std::optional<std::string> find_problem_in(const CopyOptions& options, const Location& from,
                                           const Location& to) {
    if (!options.path.starts_with('/')) {
        return "invalid path \"" + support::excerpt(options.path) + "\": expected a leading /";
    }
    if (options.dry_run && options.follow_while) return "cannot combine a dry run with follow mode";
    for (const auto& [one, other] : options.identities) {
        if (one.find(':') == std::string::npos || other.find(':') == std::string::npos) {
            return "CopyOptions::identities has the invalid identity \"" +
                   support::excerpt(one.find(':') == std::string::npos ? one : other) +
                   "\": expected SCHEME:ID";
        }
    }
    const bool share_a_server =
        std::find_first_of(from.servers.begin(), from.servers.end(), to.servers.begin(),
                           to.servers.end()) != from.servers.end();
    if (share_a_server && (is_within(from.top, to.top) || is_within(to.top, from.top))) {
        return trees_overlap;
    }
    return std::nullopt;
}

}  // namespace

}  // namespace copying

Result<CopyReport> copy_registry(const CopyOptions& options) {
    const auto from = copying::Location::parse(options.from.servers, options.path);
    if (!from) return from.error();
    const auto to = copying::Location::parse(options.to.servers, options.path);
    if (!to) return to.error();
    if (auto problem = copying::find_problem_in(options, *from, *to)) {
        return Error{ErrorCode::bad_argument, std::move(*problem)};
    }
    return copying::Copy(*from, *to, options).run();
}

}  // namespace quorate
