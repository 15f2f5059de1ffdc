#include <unistd.h>

#include <algorithm>
#include <climits>
#include <filesystem>

#include "base/endpoint.h"
#include "base/text.h"
#include "group/component/coordinator_impl.h"
#include "group/component/deployment.h"
#include "group/thread/group_thread.h"
#include "io/machine_refusals.h"
#include "support/option_table.h"

namespace quorate {

namespace {

std::optional<Error> find_problem_in_join(const std::string& component, const std::string& type,
                                          const std::string& instance, const GroupSpec& spec,
                                          const MemberOptions& options) {
    if (!base::is_name(component)) {
        return Error{ErrorCode::bad_argument,
                     "CoordinatorOptions::component must be 1 to 64 printable characters"};
    }
    for (const std::string& part : {type, instance}) {
        if (auto problem = find_problem_in_name(part)) return problem;
    }
    if (auto problem = find_problem(spec)) return problem;
    if (spec.kind == Kind::membership && options.role == Role::witness) {
        return Error{ErrorCode::bad_argument,
                     "cannot use Role::witness in a leaderless group (kind membership), which has "
                     "no voters: use the role member or observer"};
    }
    if (spec.pair && (options.role == Role::witness || options.tie_breaker)) {
        return Error{
            ErrorCode::bad_argument,
            "GroupSpec::pair excludes witnesses and MemberOptions::tie_breaker, because each "
            "member must be able to continue alone: for a third machine, use size 3"};
    }
    const bool keeps = !options.data_dir.empty();
    if (spec.durable != keeps && !(spec.durable && options.role == Role::observer)) {
        return Error{ErrorCode::bad_argument,
                     spec.durable ? "data_dir is not set: in a durable group, every member except "
                                    "an observer needs a data directory"
                                  : "data_dir requires a durable group: set durable in the "
                                    "GroupSpec, or remove data_dir"};
    }
    if (options.waits_for_place && !spec.durable) {
        // A volatile member founds anew by the size that it came with (rule 1).
        return Error{ErrorCode::bad_argument,
                     "waits_for_place requires a durable group: set durable in the GroupSpec"};
    }
    if (options.waits_for_resign && !options.keeps_lease) {
        return Error{ErrorCode::bad_argument,
                     "waits_for_resign requires keeps_lease: set both in the MemberOptions"};
    }
    return find_problem(options);
}

std::optional<Error> find_dropped_keys(const Security& coordinator, const Security& group) {
    if (!coordinator.enabled() || group.enabled() || group.trust_network) return std::nullopt;
    return Error{ErrorCode::bad_argument,
                 "the MemberOptions lack the Coordinator's keys, so the group would be unencrypted "
                 "and admit every client: start from `CoordinatorOptions::member()`, or set "
                 "Security::trust_network in the MemberOptions"};
}

/// Returns the size with which the member starts, or an error that names all that it must state.
Result<group::SettledSize> check_deployment(const GroupSpec& spec, const MemberOptions& member,
                                            const group::Platform& platform) {
    const auto trusted = group::check_trust(member, platform);
    auto settled = group::settle_size(spec, member, platform);
    if (!trusted) {
        Error error = trusted.error();
        if (!settled && settled.error().code == ErrorCode::bad_argument)
            error.message += ". Also, " + settled.error().message;
        return error;
    }
    if (settled && member.peers < 2 * std::size_t{settled->size}) {
        return Error{ErrorCode::bad_argument,
                     "MemberOptions::peers (" + std::to_string(member.peers) +
                         ") must be at least twice the group's size (" +
                         std::to_string(settled->size) +
                         "), to track both the members and their replacements"};
    }
    return settled;
}

}  // namespace

MemberOptions CoordinatorOptions::member() const {
    MemberOptions options{.security = security, .log = log, .real_time = real_time};
    for (const support::Option& option : support::option_table) {
        if (option.field.inherit != nullptr) option.field.inherit(*this, options);
    }
    options.data_dir.clear();
    return options;
}

Coordinator::Impl::Impl(CoordinatorOptions options, std::shared_ptr<group::Platform> platform)
    : options_(std::move(options)), platform_(std::move(platform)) {}

std::string Coordinator::Impl::name_for(const MemberOptions& member) const {
    if (!options_.component.empty()) return options_.component;
    char host[HOST_NAME_MAX + 1] = {};
    if (gethostname(host, sizeof host - 1) != 0) host[0] = '\0';
    // Operators' orders refer to names, so prefer a name that survives a restart.
    const std::uint16_t port = base::parse_endpoint(member.listen).value_or(base::HostPort{}).port;
    const std::string suffix =
        port != 0 ? ":" + std::to_string(port) : "-" + std::to_string(getpid());
    return std::string(host).substr(0, 64 - suffix.size()) + suffix;
}

Coordinator::Impl::~Impl() {
    served_.clear();
    for (const auto& group : groups_) {
        if (!in_child()) group->impl_->replicas().remove_all();
    }
    // All of them first, so that they leave side by side.
    for (const auto& group : groups_) (void)group->impl_->leave(true);
}

Group* Coordinator::Impl::find(const std::string& name) const {
    for (const auto& group : groups_) {
        if (group->name() == name) return group.get();
    }
    return nullptr;
}

JoinResult Coordinator::Impl::find_or_make(const std::string& name) {
    const std::lock_guard lock(add_mutex_);
    if (Group* group = find(name)) return *group;
    if (!fork_) fork_.emplace();
    watches_fork_ = true;
    std::unique_ptr<Group> fresh(new Group(std::make_unique<Group::Impl>(name, *platform_)));
    if (!watch_.add(fresh->impl_->events_wait())) return io::no_descriptors(name);
    return *groups_.push_back(std::move(fresh));
}

JoinResult Coordinator::Impl::prepare(const std::string& type, const std::string& instance) {
    if (auto problem = find_problem_in_name(type)) return *problem;
    if (auto problem = find_problem_in_name(instance)) return *problem;
    if (const auto misuse = platform_->check_request()) return *misuse;
    return find_or_make(type + "." + instance);
}

JoinResult Coordinator::Impl::join(const std::string& type, const std::string& instance,
                                   const GroupSpec& spec, const MemberOptions& member) {
    const std::string component = name_for(member);
    if (auto problem = find_problem_in_join(component, type, instance, spec, member))
        return *problem;
    if (auto problem = find_dropped_keys(options_.security, member.security)) return *problem;
    if (const auto misuse = platform_->check_request()) return *misuse;
    const std::string name = type + "." + instance;
    const auto seed = platform_->random_seed();
    if (!seed) return seed.error();
    const JoinResult found = find_or_make(name);
    if (!found) return found;
    Group& group = *found;
    const std::lock_guard lock(join_mutex_);
    switch (group.impl_->stage()) {
        case Group::Impl::Stage::inside: {
            const auto difference = group.impl_->find_difference_in(spec);
            if (!difference) return group;
            return Error{ErrorCode::bad_argument, "group " + name +
                                                      " is already joined with a different spec: " +
                                                      *difference + " as this call requests"};
        }
        case Group::Impl::Stage::leaving:
            return Error{
                ErrorCode::left,
                "cannot join " + name + " while still leaving it: join again after the Left event"};
        case Group::Impl::Stage::outside:
            break;
    }
    const auto settled = check_deployment(spec, member, *platform_);
    if (!settled) return settled.error();
    group::LoopOptions options{.group = name,
                               .name = component,
                               .spec = spec,
                               .member = member,
                               .seed = *seed,
                               .compaction = group::compaction_for(member),
                               .probe = {},
                               .adopts_size = settled->is_guess,
                               .has_default_name = options_.component.empty()};
    options.spec.size = settled->size;
    // check_deployment() has rejected the invalid values that matter.
    const auto is_on = [](const Result<bool>& setting) { return setting && *setting; };
    options.trusts_network = is_on(group::trusts_network(member.security));
    options.trusts_services = is_on(group::trusts_services());
    options.member.join_only |=
        settled->is_guess && member.role != Role::observer && spec.kind == Kind::coordinated;
    auto joined = group.impl_->join(std::move(options));
    if (!joined) return joined.error();
    return group;
}

std::size_t Coordinator::Impl::dispatch(Duration timeout, std::size_t max_events) {
    platform_->check_dispatch();
    if (dispatching_.exchange(true)) return 0;
    struct ClearAtEnd {  // also when a handler throws
        std::atomic<bool>& flag;
        ~ClearAtEnd() { flag.store(false, std::memory_order_release); }
    } clear_at_end{dispatching_};

    std::size_t handled = dispatch_all(max_events);
    if (handled > 0 || max_events == 0 || timeout <= Duration::zero()) return handled;
    const base::Nanos now = platform_->clock().monotonic();
    const base::Nanos deadline = timeout >= base::never - now ? base::never : now + timeout;
    while (handled == 0 && !pulled_events_wait()) {
        for (const auto& group : groups_) group->impl_->show_life(true);
        const group::Woken woken = platform_->wait(watch_, deadline);
        handled = dispatch_all(max_events);
        if (woken != group::Woken::ready) break;
    }
    return handled;
}

std::size_t Coordinator::Impl::dispatch_all(std::size_t max_events) {
    // To all groups first: a handler of any of them may hang.
    for (const auto& group : groups_) group->impl_->show_life(false);
    std::size_t handled = 0;
    std::size_t budget = max_events;
    const std::size_t first = max_events == group::InprocMailbox::all_events ? 0 : first_group_;
    const auto dispatch_groups = [&](std::size_t from, std::size_t to) {
        std::size_t i = 0;
        for (auto group = groups_.begin(); i < to && group != groups_.end(); ++group, ++i) {
            if (i < from) continue;
            const bool had_budget = budget > 0;
            handled += (*group)->impl_->dispatch(budget);
            if (had_budget && budget == 0) first_group_ = i + 1;
        }
    };
    dispatch_groups(first, SIZE_MAX);
    dispatch_groups(0, first);
    if (in_child()) return handled;  // a handler has forked
    watch_.refresh();
    for (const auto& [group, served] : served_) served->turn();
    return handled;
}

bool Coordinator::Impl::add(const Group& group, std::unique_ptr<group::ServerInterface> served) {
    if (!watch_.add(served->descriptor())) return false;
    served_[&group] = std::move(served);
    return true;
}

bool Coordinator::Impl::pulled_events_wait() const {
    return std::any_of(groups_.begin(), groups_.end(),
                       [](const auto& group) { return group->impl_->pulled_events_wait(); });
}

bool Coordinator::Impl::needs_dispatch() const {
    return std::any_of(groups_.begin(), groups_.end(),
                       [](const auto& group) { return group->impl_->needs_dispatch(); });
}

void Coordinator::Impl::crash(const std::shared_ptr<const Error>& error) {
    for (const auto& group : groups_) group->impl_->crash(error);
}

bool Coordinator::Impl::is_in_call() const {
    return dispatching_ || std::any_of(groups_.begin(), groups_.end(), [](const auto& group) {
               return group->impl_->is_in_call();
           });
}

void Coordinator::Impl::free_state() {
    for (const auto& group : groups_) group->impl_->free_state();
}

Coordinator::Coordinator(CoordinatorOptions options)
    : impl_(std::make_unique<Impl>(std::move(options), std::make_shared<group::SystemPlatform>())) {
}
Coordinator::Coordinator(const CoordinatorInternals&, std::unique_ptr<Impl> impl)
    : impl_(std::move(impl)) {}
Coordinator::~Coordinator() {
    if (impl_->in_child()) io::leave_to_parent(std::move(impl_));
}

JoinResult Coordinator::join_group(const std::string& type, const std::string& instance,
                                   const GroupSpec& spec) {
    const CoordinatorOptions& options = impl_->options();
    MemberOptions member = options.member();
    if (!options.data_dir.empty() && !spec.durable && spec.kind != Kind::membership &&
        get_group(type, instance) == nullptr) {
        return Error{
            ErrorCode::bad_argument,
            "the group " + type + "." + instance +
                " is not durable, so it would store nothing in CoordinatorOptions::data_dir: "
                "set durable in the GroupSpec, or pass `CoordinatorOptions::member()` to "
                "join_group() for a volatile group"};
    }
    // The join validates `type` and `instance` before it uses the path.
    if (spec.durable && !options.data_dir.empty())
        member.data_dir = std::filesystem::path(options.data_dir) / (type + "." + instance);
    return join_group(type, instance, spec, member);
}

JoinResult Coordinator::join_group(const std::string& type, const std::string& instance,
                                   const GroupSpec& spec, const MemberOptions& options) {
    if (impl_->in_child()) return Group::Impl::forked();
    return impl_->join(type, instance, spec, options);
}

JoinResult Coordinator::prepare_group(const std::string& type, const std::string& instance) {
    if (impl_->in_child()) return Group::Impl::forked();
    return impl_->prepare(type, instance);
}

Group* Coordinator::get_group(const std::string& type, const std::string& instance) const {
    if (impl_->in_child()) return nullptr;
    Group* group = impl_->find(type + "." + instance);
    return group != nullptr && group->impl_->stage() == Group::Impl::Stage::inside ? group
                                                                                   : nullptr;
}

Request Coordinator::leave_group(Group& group) {
    return group.impl().leave(false);
}
Request Coordinator::stop_group(Group& group) {
    return group.impl().leave(true);
}
std::size_t Coordinator::dispatch(Duration timeout, std::size_t max_events) {
    return impl_->in_child() ? 0 : impl_->dispatch(timeout, max_events);
}
HostClock Coordinator::host_clock() const {
    return impl_->platform().host_clock();
}
int Coordinator::descriptor() const {
    impl_->platform().check_descriptor();
    return impl_->in_child() ? -1 : impl_->descriptor();
}

}  // namespace quorate
