// Implements Budget: connects the rules in group/budget to the registry, the session and the
// component's handler (docs/internals/budgets.md).
#include "quorate/recipes/budget.h"

#include <algorithm>
#include <atomic>
#include <chrono>
#include <utility>

#include "base/drift.h"
#include "base/hidden.h"
#include "group/budget/own_record.h"
#include "group/budget/surplus.h"
#include "group/budget/terms_check.h"
#include "group/budget/upkeep.h"
#include "group/component/budget_notice.h"
#include "group/component/budget_setting.h"
#include "group/component/persistent_node.h"
#include "group/component/registry_impl.h"

namespace quorate {

namespace budget = group::budget;

class QUORATE_HIDDEN Budget::Impl final : public group::TreeListener,
                                          public std::enable_shared_from_this<Budget::Impl> {
public:
    Impl(Registry::Impl& registry, std::string path, BudgetOptions options)
        : path_(std::move(path)),
          options_(std::move(options)),
          invalid_options_(budget::check_options(path_, options_)),
          backend_(registry.backend()),
          // Sequence numbers begin again if the registry loses the budget, so they alone could
          // give this holder's former path to another holder.
          node_(registry.keep({.path = budget::child_path(path_, budget::sealing_holder_prefix) +
                                       backend_->unique_name() + "-",
                               .lifetime = registry::Lifetime::lock,
                               .numbered = true,
                               .make_parents = true},
                              [this](const PartDone& done) {
                                  if (done.error) node_->drop();  // evaluate() tries again
                                  note_outcome(done.error);
                              })),
          notice_(registry, path_),
          total_(options_.total) {
        // The first read of a component switches to the latest tree.
        (void)registry.find("/", Registry::Impl::Reader::recipe);
    }

    void begin();
    void end() {
        has_ended_ = true;
        identify(nullptr);
        node_->drop();
        notice_.end();
    }
    std::size_t recheck() override;

    void want(budget::Amount amount) {
        if (std::exchange(want_, amount) != amount) schedule();
    }
    budget::Amount held() const;
    budget::Amount total() const { return total_; }
    Request set_total(budget::Amount total, std::optional<Duration> valid_for, Completion done);
    void on_change(std::function<void(std::uint64_t)> handler) {
        handler_ = std::move(handler);
        reported_.reset();
        schedule();
    }
    std::optional<Error> problem() const;

private:
    using Facts = group::RegistryBackend::MemberFacts;

    void schedule() {
        if (backend_->usable()) backend_->recheck(shared_from_this());
    }
    /// Returns the contents of the budget's node, and parses them only if they have changed.
    const budget::State& stored_state();
    void check_at(base::Nanos elapsed);
    void evaluate(const Facts& facts);
    void restore_terms(budget::State& state);
    void check_terms(const budget::State& state, const Facts& facts, budget::Amount total);
    void raise_terms(budget::State& state, const Facts& facts, const budget::Setting& setting);
    void show_total(const budget::State& state, const Facts& facts, const budget::Setting& setting);
    void identify(const registry::Node* own);
    base::Nanos time_until_free(const Facts& facts);
    void take_part(budget::State& state, const Facts& facts, const budget::Setting& setting);
    std::vector<registry::Part> repairs(const budget::State& state,
                                        const budget::Setting& setting) const;
    registry::Part terms_update() const;
    bool may_write();
    void write(std::vector<registry::Part> parts);
    void note_outcome(const std::optional<Error>& error);
    std::size_t report();

    const std::string path_;
    const BudgetOptions options_;
    const std::string within_ = budget::encode_branches(options_.within);
    const std::optional<Error> invalid_options_;
    const std::shared_ptr<const group::RegistryBackend> backend_;
    const std::shared_ptr<group::PersistentNode> node_;
    const std::shared_ptr<group::BudgetSetting> setting_ = std::make_shared<group::BudgetSetting>(
        backend_, path_, options_.total, options_.takes_share);
    group::BudgetNotice notice_;
    budget::State stored_;  ///< It points into the tree, so read it only through stored_state().
    budget::OwnRecord record_;
    budget::Upkeep upkeep_;
    budget::Surplus surplus_;
    /// The terms that should be stored: at first those of the options, and then the stored ones
    /// with each value at the highest that it has had. A reset or an import may lose those.
    budget::Terms terms_;
    std::uint32_t stored_holders_ = 0;    ///< the highest Terms::holders that was stored
    std::uint64_t terms_created_at_ = 0;  ///< identifies the node that `terms_` is from, or is 0
    bool has_read_terms_ = false;
    bool knows_total_ = false;
    base::Nanos longest_lease_{};  ///< the greatest election_min that the group has had
    budget::Amount want_ = 0;
    std::optional<Error> misfit_;   ///< why the options do not suit the registry
    std::optional<Error> refusal_;  ///< the permanent error of the last write
    bool is_writing_ = false;
    bool wrote_record_last_ = false;  ///< lets duties alternate with wishes that always change
    base::Nanos write_at_{};          ///< the earliest time of the next write
    bool has_ended_ = false;
    std::function<void(std::uint64_t)> handler_;
    std::optional<budget::Amount> reported_;

    // These are for any thread. `share_` is 0 whenever `session_`, `token_` or `hold_time_`
    // changes.
    std::atomic<budget::Amount> total_;
    std::atomic<budget::Amount> floor_{0};
    std::atomic<budget::Amount> share_{0};
    std::atomic<budget::Amount> lasting_share_{0};  ///< limits `share_` from `falls_at_` on
    std::atomic<base::Nanos> falls_at_{base::long_ago};
    std::atomic<std::uint64_t> session_{0};
    std::atomic<std::uint64_t> token_{0};
    std::atomic<base::Nanos> hold_time_{};
    /// The last token whose node the worker has found removed.
    const std::shared_ptr<std::atomic<std::uint64_t>> removed_ =
        std::make_shared<std::atomic<std::uint64_t>>(0);
};

void Budget::Impl::begin() {
    node_->set_dependent(weak_from_this());
    if (!backend_->usable()) return;
    backend_->listeners.watch(shared_from_this(), {&path_, 1});
    if (!backend_->member) {
        misfit_ = Error{ErrorCode::bad_argument,
                        "budget " + path_ +
                            ": a ZooKeeper ensemble has no leases that bound a share: use the "
                            "registry of a group"};
        return schedule();
    }
    setting_->begin(stored_state());
    check_terms({}, backend_->member(), options_.total);
    floor_ = misfit_ || !options_.takes_share ? 0 : options_.floor;
    schedule();
}

budget::Amount Budget::Impl::held() const {
    if (!backend_->open) return floor_;
    if (backend_->is_defunct()) return 0;
    backend_->published.count_call();
    // Read the share after its owner, so that an old share never counts under a new session.
    const std::uint64_t session = session_;
    const std::uint64_t token = token_;
    const budget::Amount share = share_;
    const group::PublishedSession& shown = backend_->session();
    if (share == 0 || token <= shown.revoked()) return floor_;
    // The worker publishes a removal before a lease that waited for it, so read the lease first.
    const base::Nanos until = shown.last_until(session);
    if (token == *removed_) return floor_;
    // After a reset, the group may know only its present timing, and waits by that.
    const base::Nanos hold_time = options_.hold_time == Duration{}
                                      ? std::min(hold_time_.load(), shown.time_to_recover())
                                      : hold_time_.load();
    const base::Nanos falls_at = falls_at_;
    // Read the clock last, so that a preemption cannot make an expired share look valid.
    const base::Nanos now = backend_->elapsed();
    if (now - hold_time >= until) return floor_;
    return floor_ + (now < falls_at ? share : std::min(share, lasting_share_.load()));
}

std::optional<Error> Budget::Impl::problem() const {
    if (misfit_ || !surplus_.is_surplus()) return misfit_ ? misfit_ : refusal_;
    return Error{ErrorCode::refused, "budget " + path_ +
                                         ": this holder is surplus, because all reserved floors "
                                         "are taken: stop another holder, or raise `holders`"};
}

Request Budget::Impl::set_total(budget::Amount total, std::optional<Duration> valid_for,
                                Completion done) {
    if (!backend_->usable())
        return Error{ErrorCode::left, "budget " + path_ + ": the group has ended"};
    if (misfit_) return *misfit_;
    if (valid_for && (*valid_for <= Duration{} || *valid_for > budget::max_valid_for)) {
        return Error{ErrorCode::bad_argument,
                     "budget " + path_ + ": valid_for must be above 0, and at most 366 days"};
    }
    return setting_->set(total, valid_for, std::move(done));
}

std::size_t Budget::Impl::recheck() {
    if (has_ended_ || !backend_->usable()) return 0;
    if (!backend_->member) return report();
    const Facts facts = backend_->member();
    evaluate(facts);
    const std::size_t handled = report();
    if (has_ended_ || !backend_->usable()) return handled;
    const base::Nanos now = backend_->elapsed();
    record_.release_at(terms_.release_time == base::Nanos{}
                           ? now
                           : now + base::longer_than(terms_.release_time, facts.clock_drift));
    record_.next_release() <= now ? schedule() : check_at(record_.next_release());
    return handled;
}

void Budget::Impl::check_at(base::Nanos elapsed) {
    if (elapsed != base::never)
        backend_->look_later(shared_from_this(),
                             backend_->monotonic() + (elapsed - backend_->elapsed()));
}

std::size_t Budget::Impl::report() {
    const budget::Amount now = held();
    if (std::exchange(reported_, now) == now || !handler_) return 0;
    const auto handler = handler_;  // copied, because it may be replaced while it runs
    handler(now);
    return 1;
}

const budget::State& Budget::Impl::stored_state() {
    if (take_change()) stored_ = budget::read_state(backend_->tree().find(path_));
    return stored_;
}

void Budget::Impl::evaluate(const Facts& facts) {
    budget::State state = stored_state();
    restore_terms(state);
    const budget::Setting setting = setting_->dispatch(state, facts);
    check_terms(state, facts, std::max(setting.current(), setting.base.value_or(0)));
    if (!misfit_ && state.terms) raise_terms(state, facts, setting);
    terms_.is_extended |= setting.temporary.has_value();
    show_total(state, facts, setting);
    record_.expire(backend_->elapsed());
    const bool fits = !misfit_ && options_.takes_share && state.is_complete() && state.joined_node;
    if (misfit_) node_->drop();
    if (fits && !node_->is_wanted() && may_write()) node_->want();
    identify(fits ? node_->find() : nullptr);
    if (token_ != 0) {
        take_part(state, facts, setting);
    } else if (!misfit_ && !fits) {
        if (auto parts = repairs(state, setting); !parts.empty() && may_write())
            write(std::move(parts));
    }
    if (setting.temporary) {
        // Until the group clock can be read, `earliest` is in the past, so the check is repeated.
        const budget::LocalDeadline& deadline = setting_->deadline();
        if (setting.will_fall()) falls_at_ = deadline.earliest;
        const bool is_early = setting.will_fall() || deadline.latest == base::never;
        check_at(std::max(is_early ? deadline.earliest : deadline.latest, backend_->elapsed()));
    }
    floor_ = misfit_ || surplus_.is_surplus() || !options_.takes_share ? 0 : options_.floor;
    notice_.show(problem(), facts.name, token_, state.terms.has_value() && !refusal_);
}

/// Replaces terms that were imported or edited by those that this holder has read from their node.
void Budget::Impl::restore_terms(budget::State& state) {
    if (!options_.takes_share) {
        // A controller stays up while the budget is removed and created with other terms.
        terms_ = {};
        stored_holders_ = 0;
    }
    if (state.terms) state.terms->is_extended |= terms_.is_extended;
    if (state.are_terms_altered() && state.terms_node->created_at == terms_created_at_)
        state.terms = terms_;
}

/// Updates `misfit_`. `total` is the one that has to cover further floors.
void Budget::Impl::check_terms(const budget::State& state, const Facts& facts,
                               budget::Amount total) {
    std::optional<Error> problem = backend_->never();
    if (!problem) problem = invalid_options_;
    const budget::Terms own = budget::terms_of(options_, facts.spec);
    if (problem || (!options_.takes_share && (state.terms || !state.terms_node))) {
        misfit_ = problem;
    } else if (state.terms_node) {
        has_read_terms_ = true;
        misfit_ = budget::check_stored(path_, own, state);
        if (!misfit_ && options_.holders > std::max(state.terms->holders, stored_holders_))
            misfit_ = budget::check_floors(path_, own, total);
    } else if (!has_read_terms_) {
        // Once it has read terms, a holder that contradicts them never stores its own instead.
        terms_ = own;
        const bool awaits_total = options_.total == 0 && backend_->session().session() == 0;
        misfit_ = awaits_total ? std::nullopt
                               : budget::check_floors(path_, own, std::max(options_.total, total));
    }
}

/// Updates `terms_` from the stored terms, and puts it in their place in `state`.
void Budget::Impl::raise_terms(budget::State& state, const Facts& facts,
                               const budget::Setting& setting) {
    budget::Terms terms = *state.terms;
    const budget::Amount total = std::max(setting.current(), setting.base.value_or(0));
    if (state.are_terms_altered() && terms.floor != 0)
        terms.holders = static_cast<std::uint32_t>(
            std::min<budget::Amount>(terms.holders, total / terms.floor));
    if (options_.takes_share) terms_created_at_ = state.terms_node->created_at;
    stored_holders_ =
        std::max({stored_holders_, terms.holders, state.limit.is_sealed ? state.limit.holders : 0});
    terms.holders = stored_holders_;
    terms.is_extended |= setting.temporary.has_value();
    if (terms.floor == 0 && state.is_mixed()) {
        // Holders of 0.5.0 leave out the holders beyond this number, even without a floor.
        const auto present = std::ranges::count_if(state.holders, &budget::Holder::is_present);
        terms.holders = std::max(terms.holders, static_cast<std::uint32_t>(present));
    }
    terms_ = budget::raised_terms(terms, options_, facts.spec.size, total);
    state.terms = terms_;
}

void Budget::Impl::show_total(const budget::State& state, const Facts& facts,
                              const budget::Setting& setting) {
    if (!state.is_complete()) {
        // A controller can know a total before any holder has created the budget.
        if (state.setting.is_sealed && !knows_total_) total_ = setting.current();
        return;
    }
    // Until the budget is open, shares that no record shows may still use an earlier total.
    const bool is_open = state.limit.opened_in == facts.incarnation.hex() && state.is_intact();
    const bool is_believed = state.limit.is_sealed || state.is_mixed() || !knows_total_;
    total_ =
        std::max({setting.current(), state.terms->floors(), is_believed ? state.limit.total : 0,
                  is_open || !knows_total_ ? 0 : total_.load()});
    knows_total_ = true;
}

/// Ties the share to the lock node `own`, which may be null.
void Budget::Impl::identify(const registry::Node* own) {
    const std::uint64_t token = own != nullptr ? own->created_at : 0;
    if (token == token_ && terms_.hold_time == hold_time_.load()) return;
    record_.drop();
    share_ = 0;
    hold_time_ = terms_.hold_time;
    token_ = token;
    session_ = own != nullptr ? own->session : 0;
    if (backend_->usable()) backend_->published.guard({node_->path(), token, removed_});
}

/// Returns how long a share and its release may outlast a lock node.
base::Nanos Budget::Impl::time_until_free(const Facts& facts) {
    // A session's lease may outlast a lock node that a client has removed.
    longest_lease_ = std::max<base::Nanos>(longest_lease_, facts.spec.timing.election_min);
    // A holder may have read a longer default, which an import has replaced since.
    const base::Nanos hold_time = std::max(
        terms_.hold_time,
        terms_.is_default_hold ? budget::time_to_recover(facts.spec.timing) : base::Nanos{});
    return base::longer_than(longest_lease_ + hold_time + terms_.release_time, facts.clock_drift);
}

void Budget::Impl::take_part(budget::State& state, const Facts& facts,
                             const budget::Setting& setting) {
    const base::Nanos now = backend_->elapsed();
    const budget::Upkeep::Moment moment{
        .now = now,
        .incarnation = facts.incarnation.hex(),
        .token = token_,
        .is_confirmed = now < backend_->session().last_until(session_),
        .until_free = time_until_free(facts),
        .patience = facts.spec.timing.peer_timeout,
        .stagger = facts.spec.timing.heartbeat,
        .setting = setting,
        .in_force = total_};
    // The worker does not wake the component when hold_time ends.
    if (!moment.is_confirmed) check_at(now);
    upkeep_.observe(state, moment);

    const auto index = static_cast<std::size_t>(
        std::ranges::find(state.holders, moment.token, &budget::Holder::token) -
        state.holders.begin());
    record_.substitute(state, index,
                       {.want = want_,
                        .name = facts.name,
                        .stated = options_.total,
                        .priority = options_.priority,
                        .weight = options_.weight,
                        .minimum = options_.minimum,
                        .within = within_});
    const budget::Branches branches(state);
    check_at(surplus_.check(
        state, branches, index,
        {now, facts.term, moment.is_confirmed, budget::time_to_recover(facts.spec.timing)}));
    if (surplus_.is_surplus()) state.holders[index].want = 0;

    const auto above_floors = [&](budget::Amount total) {
        return state.limit.opened_in == moment.incarnation
                   ? budget::excess_of(std::min(total, state.limit.total), terms_.floors())
                   : 0;
    };
    const budget::Plan plan = record_.follow(
        state, branches,
        {above_floors(setting.current()), above_floors(setting.lasting()), setting.will_fall()},
        now);
    lasting_share_ = record_.lasting_share();
    share_ = record_.share();

    budget::Upkeep::Duties duties = upkeep_.find_duties(path_, state, plan.current, moment);
    check_at(duties.next_check);
    const bool is_record_due = record_.due_at() <= now;
    if (!is_record_due) check_at(record_.due_at());
    const bool are_terms_due = stored_.terms != terms_;
    if ((!is_record_due && !are_terms_due && duties.due.empty()) || !may_write()) return;

    wrote_record_last_ =
        !are_terms_due && is_record_due && (duties.due.empty() || !wrote_record_last_);
    if (wrote_record_last_) return write(record_.write(path_, state, now));
    // A request may be delayed into a later session or incarnation, where it must have no effect.
    std::vector<registry::Part> parts{registry::Check{node_->path()}};
    if (are_terms_due) {
        parts.push_back(terms_update());
    } else {
        parts.insert(parts.end(), duties.due.begin(), duties.due.end());
    }
    write(std::move(parts));
}

registry::Part Budget::Impl::terms_update() const {
    return registry::Set{budget::child_path(path_, budget::terms_name),
                         Payload(text_of(terms_, stored_.terms_node)), stored_.terms_node->version};
}

/// Returns the writes that need no lock node. A holder creates the nodes that are missing. A
/// controller does not know the terms, so it only raises those.
std::vector<registry::Part> Budget::Impl::repairs(const budget::State& state,
                                                  const budget::Setting& setting) const {
    std::vector<registry::Part> parts;
    const auto add = [&](const std::optional<budget::Stamp>& node, std::string_view name,
                         std::string text) {
        if (node) return;
        parts.emplace_back(registry::Create{.path = budget::child_path(path_, name),
                                            .data = Payload(std::move(text)),
                                            .make_parents = true});
    };
    if (options_.takes_share) {
        if (terms_.holders == 0) return parts;
        add(state.terms_node, budget::terms_name, text_of(terms_, std::nullopt));
        add(state.limit_node, budget::limit_name,
            text_of(budget::Limit{setting.current(), terms_.holders}, std::nullopt));
        add(state.joined_node, budget::joined_name, {});
    } else if (state.terms && stored_.terms != terms_ && !state.are_terms_altered()) {
        parts.push_back(terms_update());
    }
    const bool has_total = options_.takes_share || setting.base || setting.temporary;
    if (has_total && !state.setting.holds(setting))
        budget::write_setting(path_, state.setting, setting, parts);
    return parts;
}

/// Returns whether a write may begin now. Otherwise a later check follows by itself.
bool Budget::Impl::may_write() {
    if (is_writing_ || backend_->session().session() == 0) return false;
    if (backend_->elapsed() >= write_at_) return true;
    check_at(write_at_);
    return false;
}

/// Every write is conditional and is derived from the tree again, so none needs retry().
void Budget::Impl::write(std::vector<registry::Part> parts) {
    if (parts.empty()) return;
    const Request request =
        backend_->ask(std::move(parts), [weak = weak_from_this()](const RequestDone& done) {
            if (const auto self = weak.lock()) {
                self->is_writing_ = false;
                self->note_outcome(done.error);
            }
        });
    is_writing_ = request.ok();
    if (!request) note_outcome(request.error());
}

void Budget::Impl::note_outcome(const std::optional<Error>& error) {
    using namespace std::chrono_literals;
    const ErrorCode code = error ? error->code : ErrorCode::bad_version;
    const bool is_permanent = code == ErrorCode::no_access || code == ErrorCode::too_large ||
                              code == ErrorCode::bad_argument ||
                              code == ErrorCode::ephemeral_parent;
    refusal_ = is_permanent ? error : std::nullopt;
    if (!backend_->usable()) return;
    // After a conflict, the tree has changed, and the next write is a different one.
    if (code != ErrorCode::bad_version && code != ErrorCode::node_exists)
        write_at_ = backend_->elapsed() + (is_permanent ? 1000ms : 50ms);
    schedule();
}

Budget::Budget(Registry& registry, std::string path, BudgetOptions options)
    : impl_(std::make_shared<Impl>(registry.impl_, std::move(path), std::move(options))) {
    impl_->begin();
}
Budget::Budget(Budget&&) noexcept = default;
Budget& Budget::operator=(Budget&& other) noexcept {
    if (impl_) impl_->end();
    impl_ = std::move(other.impl_);
    return *this;
}
Budget::~Budget() {
    if (impl_) impl_->end();
}

void Budget::want(std::uint64_t amount) {
    impl_->want(amount);
}
std::uint64_t Budget::held() const {
    return impl_->held();
}
std::uint64_t Budget::total() const {
    return impl_->total();
}
Request Budget::set_total(std::uint64_t total, Completion done) {
    return impl_->set_total(total, std::nullopt, std::move(done));
}
Request Budget::set_total(std::uint64_t total, Duration valid_for, Completion done) {
    return impl_->set_total(total, valid_for, std::move(done));
}
void Budget::on_change(std::function<void(std::uint64_t)> handler) {
    impl_->on_change(std::move(handler));
}
std::optional<Error> Budget::problem() const {
    return impl_->problem();
}

}  // namespace quorate
