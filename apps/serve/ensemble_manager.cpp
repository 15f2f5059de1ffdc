#include "apps/serve/ensemble_manager.h"

#include <algorithm>
#include <utility>

#include "apps/common/subcommand.h"
#include "apps/serve/ensemble_plan.h"
#include "quorate/data_directory.h"

namespace quorate::apps {

namespace {

constexpr const char* config_folder = "/zookeeper";
constexpr const char* config_node = "/zookeeper/config";

/// Parses a server list. Returns an empty list if `text` is empty or invalid.
EnsembleConfig servers_in(std::string_view text) {
    auto parsed = parse_ensemble(text);
    return parsed ? std::move(*parsed) : EnsembleConfig{};
}

}  // namespace

EnsembleManager::EnsembleManager(const ZooConfig& config)
    : config_(config),
      notes_(read_notes(config.member.data_dir)),
      role_(notes_ ? notes_->role : config.member.role) {
    if (notes_ && config.spec.size == 1 && servers_in(notes_->own_file).participants() > 1) {
        complain("serve",
                 "warning: the configuration now has at most one participant, but an ensemble "
                 "cannot shrink below two: to run standalone, copy the data to a new server with "
                 "quorate registry copy");
    }
}

MemberOptions EnsembleManager::member_options() const {
    MemberOptions options = config_.member;
    options.role = role_;
    if (!notes_ || config_.ensemble.servers.empty()) return options;
    // The ensemble may have replaced every server that zoo.cfg lists. So also use the servers last
    // seen in /zookeeper/config as seeds.
    for (const auto& [id, server] : servers_in(notes_->agreed).servers) {
        if (!config_.ensemble.servers.contains(id) && !is_any_address(server.host)) {
            options.seeds.push_back(endpoint_of(server));
        }
    }
    return options;
}

bool EnsembleManager::advance(Group& group) {
    if (is_busy_ || config_.ensemble.servers.empty()) return false;
    const Node node = group.registry().find(config_node);
    const Step step = find_step(group.status(), node);
    const bool is_confirmed = std::exchange(is_synced_, false) && step == found_;
    found_ = step;
    if (step.kind == Step::Kind::none) return false;
    if (!is_confirmed) {
        is_busy_ = bool(group.sync([this](const RequestDone& done) {
            is_busy_ = false;
            is_synced_ = !done.error;
        }));
        return false;
    }
    // If a step fails, a later call finds the same step and retries it.
    switch (step.kind) {
        case Step::Kind::publish_id:
            is_busy_ = bool(
                group.set_property(server_id_property, std::to_string(config_.id), when_done()));
            break;
        case Step::Kind::publish_file:
            publish_file(group.registry(), node);
            break;
        case Step::Kind::save_notes:
            save_notes(node);
            break;
        case Step::Kind::resize:
            asked_size_ = step.size;
            is_busy_ = bool(group.resize(step.size, when_done()));
            break;
        case Step::Kind::change_role:
        case Step::Kind::none:
            break;
    }
    return step.kind == Step::Kind::change_role;
}

Completion EnsembleManager::when_done() {
    return [this](const RequestDone&) { is_busy_ = false; };
}

EnsembleManager::Step EnsembleManager::find_step(const GroupStatus& status,
                                                 const Node& node) const {
    const auto own = std::find_if(status.members.begin(), status.members.end(),
                                  [&](const MemberInfo& member) { return member.id == status.id; });
    if (own == status.members.end() || !status.quorum) return {};
    // Other servers derive this server's id from its member name. A server that first ran
    // standalone has no id in that name, so it publishes the id as a member property.
    if (server_id_of(*own) != config_.id) return {Step::Kind::publish_id};
    if (must_publish_file(status, node)) return {Step::Kind::publish_file};
    if (notes_ != notes_of(node)) return {Step::Kind::save_notes};
    const EnsembleConfig wanted = servers_in(node.data());
    if (wanted.participants() == 0) return {};
    if (changes_role(wanted, status, config_.id, role_)) return {Step::Kind::change_role};
    const std::uint32_t size = next_size(wanted, status);
    // A group of size 1 may have a pending resize to 2 that is no longer wanted. To cancel it,
    // request size 1 once, even though that is the current size.
    const bool resizes = size != status.size || (size == 1 && asked_size_ != 1);
    return status.leader == status.id && resizes ? Step{Step::Kind::resize, size} : Step{};
}

/// Returns true if this server has to write the servers of its zoo.cfg to /zookeeper/config. There
/// are two reasons to do so:
/// - The file's server.N lines have changed since this server last applied them.
/// - The node does not exist yet, and this participant's file needs a larger group.
/// Otherwise the file may be out of date and is ignored. Also returns false if the write would
/// change nothing, or would leave fewer than two participants (one, in a group of size 1).
bool EnsembleManager::must_publish_file(const GroupStatus& status, const Node& node) const {
    const bool has_changed = notes_ && notes_->own_file != config_.serve.ensemble;
    const bool has_to_grow = !node && role_ == Role::member && config_.spec.size > status.size;
    if (!has_changed && !has_to_grow) return false;
    const EnsembleConfig after = with_own_file(node);
    return after.participants() >= std::min(status.size, 2U) && to_string(after) != node.data();
}

/// Returns the server list of `node`, with the changes from this server's zoo.cfg applied and the
/// list's version unchanged. Returns the file's own list if there is no node or no saved state.
EnsembleConfig EnsembleManager::with_own_file(const Node& node) const {
    EnsembleConfig file = servers_in(config_.serve.ensemble);
    if (!node || !notes_) return file;
    return with_changes_of_file(servers_in(node.data()), servers_in(notes_->own_file), file);
}

void EnsembleManager::publish_file(Registry& registry, const Node& node) {
    EnsembleConfig after = with_own_file(node);
    ++after.version;
    Transaction change;
    if (node) {
        change.set(config_node, to_string(after), node.version());
    } else {
        if (!registry.find(config_folder)) change.create(config_folder);
        change.create(config_node, to_string(after),
                      {.access = {{.who = "world:anyone", .read = true}}});
    }
    registry.identify({"super:"});
    is_busy_ = bool(registry.commit(std::move(change), when_done()));
}

ServerNotes EnsembleManager::notes_of(const Node& node) const {
    return {role_, config_.serve.ensemble, std::string(node.data())};
}

void EnsembleManager::save_notes(const Node& node) {
    const ServerNotes notes = notes_of(node);
    const auto problem = write_notes(config_.member.data_dir, notes);
    if (!problem) notes_ = notes;
    if (problem && !std::exchange(has_warned_, true)) complain("serve", problem->message);
}

std::optional<Error> EnsembleManager::take_other_role() {
    const auto set_aside = repair_data(config_.member.data_dir);
    if (!set_aside) return set_aside.error();
    notes_->role = role_ == Role::observer ? Role::member : Role::observer;
    const std::string role = role_ == Role::observer ? "a participant" : "an observer";
    complain("serve", "rejoining as " + role +
                          " to match /zookeeper/config; the old data is no longer needed, and you "
                          "can delete it: " +
                          *set_aside);
    return write_notes(config_.member.data_dir, *notes_);
}

}  // namespace quorate::apps
