#include "group/budget/status.h"

#include <algorithm>

#include "base/text.h"
#include "group/budget/layout.h"
#include "registry/differences.h"
#include "registry/path.h"
#include "wire/frame.h"

namespace quorate::group::budget {

namespace {

constexpr std::size_t max_listed_text = 256;

/// Any client can write these nodes, but a status must hold only short, printable text.
void assign_printable(std::string& to, std::string_view text) {
    if (text.size() <= max_listed_text && base::count_printable(text)) {
        to = text;
    } else {
        to = base::quote_for_log(text, max_listed_text / 4);
    }
}

bool is_holders_lock(std::string_view path) {
    const std::string_view name = registry::name_in(path);
    return name.starts_with(holder_prefix) || name.starts_with(notice_prefix);
}

void find_notices(const registry::Node& node, base::RecyclingVector<Notice>& notices) {
    for (const registry::ChildEntry& child : node.children) {
        if (child.node->lifetime == registry::Lifetime::lock &&
            registry::view(child.name).starts_with(notice_prefix))
            notices.push_back(read_notice(*child.node));
    }
}

void describe_holders(const State& state, base::RecyclingVector<Notice>& notices, std::size_t most,
                      std::vector<HolderStatus>& holders) {
    std::size_t count = 0;
    const auto add = [&](const Holder& holder, std::string_view problem) {
        if (count == most) return;
        if (count == holders.size()) holders.emplace_back();
        HolderStatus& status = holders[count++];
        assign_printable(status.name, holder.name);
        assign_printable(status.problem, problem);
        status.want = holder.want;
        status.share = problem.empty() ? sum_of(state.terms->floor, holder.claim) : 0;
        status.hung = holder.is_hung && holder.is_present();
        status.gone = holder.record && !holder.is_present();
    };
    for (const Holder& holder : state.holders) {
        if (!holder.record) continue;
        // A surplus holder has both a record and a notice.
        const auto notice = std::ranges::find(notices, holder.token, &Notice::token);
        add(holder, notice != notices.end() ? notice->problem : std::string_view());
        if (notice != notices.end()) notices.erase(notice);
    }
    for (const Notice& notice : notices) add({.name = notice.name}, notice.problem);
    holders.resize(count);
}

}  // namespace

void BudgetFinder::update(const registry::Registry& registry, std::vector<BudgetStatus>& budgets) {
    const registry::Tree& tree = registry.tree();
    if (seen_ == tree) return;
    std::size_t locks = 0;
    for (const auto& [session, paths] : registry.locks()) locks += paths.size();
    const auto visit = [this](std::string_view path, const registry::Node* node) {
        note(path, node);
    };
    if (!seen_ || !registry::for_each_difference(*seen_, tree, visit, locks)) {
        paths_.clear();
        for (const auto& [session, paths] : registry.locks()) {
            for (const std::string& path : paths) note_lock(path);
        }
    }
    seen_ = locks > 0 ? std::optional(tree) : std::nullopt;
    describe(tree, budgets);
}

void BudgetFinder::note(std::string_view path, const registry::Node* node) {
    if (node != nullptr) {
        if (node->lifetime == registry::Lifetime::lock) note_lock(path);
    } else if (const auto budget = paths_.find(path); budget != paths_.end()) {
        paths_.erase(budget);
    }
}

void BudgetFinder::note_lock(std::string_view path) {
    if (is_holders_lock(path)) paths_.emplace(registry::parent_of(path));
}

void BudgetFinder::describe(const registry::Tree& tree, std::vector<BudgetStatus>& budgets) {
    std::size_t count = 0;
    std::size_t listed_holders = 0;
    for (auto next = paths_.begin(); next != paths_.end() && count < wire::max_listed_budgets;) {
        const std::string_view path = *next;
        const registry::Node* node = tree.find(path);
        const State state = read_state(node);
        base::RecyclingVector<Notice> notices;
        if (node != nullptr) find_notices(*node, notices);
        if (notices.empty() && std::ranges::none_of(state.holders, &Holder::is_present)) {
            next = paths_.erase(next);
            continue;
        }
        ++next;
        if (!state.is_complete()) continue;
        if (count == budgets.size()) budgets.emplace_back();
        BudgetStatus& status = budgets[count++];
        assign_printable(status.path, path);
        const Setting setting = accept_setting(state.setting, {.is_mixed = state.is_mixed()});
        status.requested_total = std::max(setting.current(), state.terms->floors());
        status.total = std::max(status.requested_total, state.limit.total);
        status.floor = state.terms->floor;
        status.floors = state.limit.holders;
        describe_holders(state, notices, wire::max_listed_holders - listed_holders, status.holders);
        listed_holders += status.holders.size();
    }
    budgets.resize(count);
}

void describe_budgets(const registry::Registry& registry, std::vector<BudgetStatus>& budgets) {
    BudgetFinder().update(registry, budgets);
}

std::string quote_budgets_of(const registry::Registry& registry, std::uint64_t session) {
    constexpr std::size_t max_value_bytes = 1024;  // of a property
    const auto own = registry.locks().find(session);
    if (own == registry.locks().end()) return {};
    std::string text;
    for (const std::string& lock : own->second) {
        std::string path;
        assign_printable(path, registry::parent_of(lock));
        path = '"' + path + '"';
        if (is_holders_lock(lock) && text.find(path) == std::string::npos &&
            text.size() + 2 + path.size() <= max_value_bytes)
            text += (text.empty() ? "" : ", ") + path;
    }
    return text;
}

}  // namespace quorate::group::budget
