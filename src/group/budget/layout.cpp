#include "group/budget/layout.h"

#include <algorithm>
#include <charconv>

namespace quorate::group::budget {

namespace {

/// Removes `prefix`, a decimal number and the white space after it from `text`. Returns false if
/// `text` does not begin with those.
template <class Number>
bool take_number(std::string_view& text, std::string_view prefix, Number& number) {
    if (!text.starts_with(prefix)) return false;
    const auto read =
        std::from_chars(text.data() + prefix.size(), text.data() + text.size(), number);
    text.remove_prefix(static_cast<std::size_t>(read.ptr - text.data()));
    text.remove_prefix(std::min(text.find_first_not_of(" \r\n"), text.size()));
    return read.ec == std::errc();
}

std::string_view rest_after(std::string_view text, std::string_view prefix) {
    return text.starts_with(prefix) ? text.substr(prefix.size()) : std::string_view();
}

std::optional<Terms> read_terms(std::string_view text) {
    Terms terms;
    std::uint64_t release_ns = 0;
    std::uint64_t hold_ns = 0;
    if (!take_number(text, "floor=", terms.floor) ||
        !take_number(text, "holders=", terms.holders) ||
        !take_number(text, "release_ns=", release_ns) || !take_number(text, "hold_ns=", hold_ns) ||
        std::cmp_greater(std::max(release_ns, hold_ns), max_time.count()))
        return std::nullopt;
    terms.is_default_hold = text.starts_with("default");
    terms.release_time = base::Nanos(release_ns);
    terms.hold_time = base::Nanos(hold_ns);
    return terms;
}

void read_record(const registry::Node& node, Holder& holder) {
    std::string_view text = registry::view(node.data);
    unsigned hung = 0;
    holder.version = node.version;
    if (take_number(text, "want=", holder.want) && take_number(text, "claim=", holder.claim) &&
        take_number(text, "hung=", hung))
        holder.name = rest_after(text, "name=");
    holder.is_hung = hung != 0;
}

void read_holders(const registry::Node& node, base::RecyclingVector<Holder>& holders) {
    for (const registry::ChildEntry& child : node.children) {
        std::string_view name = registry::view(child.name);
        Holder record;
        if (take_number(name, record_prefix, record.token) && name.empty()) {
            read_record(*child.node, record);
            holders.push_back(record);
        }
    }
    std::ranges::sort(holders, {}, &Holder::token);
    const auto records = static_cast<std::ptrdiff_t>(holders.size());
    for (const registry::ChildEntry& child : node.children) {
        if (child.node->lifetime != registry::Lifetime::lock ||
            !registry::view(child.name).starts_with(holder_prefix))
            continue;
        const std::uint64_t token = child.node->created_at;
        const auto end = holders.begin() + records;
        const auto found =
            std::ranges::lower_bound(holders.begin(), end, token, {}, &Holder::token);
        if (found != end && found->token == token) {
            found->is_present = true;
        } else {
            holders.push_back({.token = token, .is_present = true});
        }
    }
    std::ranges::sort(holders, {}, &Holder::token);
}

}  // namespace

Amount State::claimed() const {
    Amount sum = 0;
    for (const Holder& holder : holders) sum = sum_of(sum, holder.claim);
    return sum;
}

State read_state(const registry::Node* node) {
    if (node == nullptr) return {};
    State state{node->children.find(terms_name), node->children.find(total_name),
                node->children.find(limit_name)};
    const auto data_of = [](const registry::Node* child) {
        return child != nullptr ? registry::view(child->data) : std::string_view();
    };
    state.terms = read_terms(data_of(state.terms_node));
    if (state.terms) state.limit.holders = state.terms->holders;
    if (std::string_view text = data_of(state.limit_node);
        take_number(text, "total=", state.limit.total) &&
        take_number(text, "holders=", state.limit.holders))
        state.limit.opened_in = rest_after(text, "opened_in=");
    if (std::string_view text = data_of(state.total_node);
        !take_number(text, "", state.total) || !text.empty())
        state.total = state.limit.total;
    // set_total() may race with a holder that reserves more floors.
    if (state.terms) state.total = std::max(state.total, state.terms->floors());
    read_holders(*node, state.holders);
    return state;
}

std::string text_of(const Terms& terms) {
    return "floor=" + std::to_string(terms.floor) + " holders=" + std::to_string(terms.holders) +
           " release_ns=" + std::to_string(terms.release_time.count()) +
           " hold_ns=" + std::to_string(terms.hold_time.count()) +
           (terms.is_default_hold ? " default" : "");
}

std::string text_of(const Limit& limit) {
    return "total=" + std::to_string(limit.total) + " holders=" + std::to_string(limit.holders) +
           " opened_in=" + std::string(limit.opened_in);
}

std::string text_of(const Holder& holder) {
    return "want=" + std::to_string(holder.want) + " claim=" + std::to_string(holder.claim) +
           (holder.is_hung ? " hung=1" : " hung=0") + " name=" + std::string(holder.name);
}

std::string child_path(std::string_view budget, std::string_view name) {
    return std::string(budget) + "/" + std::string(name);
}

std::string record_path(std::string_view budget, std::uint64_t token) {
    return child_path(budget, record_prefix) + std::to_string(token);
}

}  // namespace quorate::group::budget
