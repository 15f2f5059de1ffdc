// Implements Budget: connects the rules in group/budget to the registry, the session and the
// component's handler (docs/internals/budgets.md).
#include "quorate/recipes/budget.h"

#include <algorithm>
#include <atomic>
#include <chrono>
#include <utility>

#include "base/drift.h"
#include "base/hidden.h"
#include "group/budget/own_claim.h"
#include "group/budget/terms_check.h"
#include "group/budget/upkeep.h"
#include "group/component/persistent_node.h"
#include "group/component/registry_impl.h"

namespace quorate {

namespace budget = group::budget;

class QUORATE_HIDDEN Budget::Impl final : public group::TreeListener,
                                          public std::enable_shared_from_this<Budget::Impl> {
public:
    Impl(Registry::Impl& registry, std::string path, const BudgetOptions& options)
        : path_(std::move(path)),
          options_(options),
          invalid_options_(budget::check_options(path_, options)),
          backend_(registry.backend()),
          // Sequence numbers begin again if the registry loses the budget, so they alone could
          // give this holder's former path to another holder.
          node_(registry.keep({.path = budget::child_path(path_, budget::holder_prefix) +
                                       backend_->unique_name() + "-",
                               .lifetime = registry::Lifetime::lock,
                               .numbered = true,
                               .make_parents = true},
                              [this](const PartDone& done) {
                                  if (done.error) node_->drop();  // evaluate() tries again
                                  note_outcome(done.error);
                              })),
          requested_total_(options.total),
          total_(options.total) {}

    void begin();
    void end() {
        has_ended_ = true;
        identify(nullptr);
        node_->drop();
    }
    std::size_t recheck() override;

    void want(budget::Amount amount) {
        if (std::exchange(want_, amount) != amount) schedule();
    }
    budget::Amount held() const;
    budget::Amount total() const { return total_; }
    Request set_total(budget::Amount total, Completion done);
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
    void read_terms(const budget::State& state, const Facts& facts);
    void identify(const registry::Node* own);
    void take_part(budget::State state, const Facts& facts);
    void check_surplus(const budget::State& state, const Facts& facts, bool is_confirmed);
    std::vector<registry::Part> missing_nodes(const budget::State& state) const;
    bool may_write();
    void write(std::vector<registry::Part> parts);
    void note_outcome(const std::optional<Error>& error);
    std::size_t report();

    const std::string path_;
    const BudgetOptions options_;
    const std::optional<Error> invalid_options_;
    const std::shared_ptr<const group::RegistryBackend> backend_;
    const std::shared_ptr<group::PersistentNode> node_;
    budget::State stored_;  ///< It points into the tree, so read it only through stored_state().
    budget::OwnClaim claim_;
    budget::Upkeep upkeep_;
    /// The last stored values that this holder has accepted, or at first those of its options. It
    /// restores them if the registry loses the budget.
    budget::Terms terms_;
    budget::Amount requested_total_;
    /// The highest number of holders that was stated or stored. A reset may lose the stored one.
    std::uint32_t most_holders_ = options_.holders;
    bool has_read_terms_ = false;
    bool knows_total_ = false;
    budget::Amount want_ = 0;
    std::optional<Error> misfit_;   ///< why the options do not suit the registry
    std::optional<Error> refusal_;  ///< the permanent error of the last write
    bool is_surplus_ = false;
    base::Nanos surplus_at_ = base::never;  ///< when a holder beyond the limit becomes surplus
    std::uint64_t surplus_term_ = 0;        ///< the term in which that wait began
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
    read_terms({}, backend_->member());
    floor_ = misfit_ ? 0 : options_.floor;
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
    if (share == 0 || token <= shown.revoked() || token == *removed_) return floor_;
    // Read the clock last, so that a preemption cannot make an expired share look valid.
    const base::Nanos until = shown.last_until(session);
    return backend_->elapsed() - hold_time_.load() < until ? floor_ + share : floor_.load();
}

std::optional<Error> Budget::Impl::problem() const {
    if (misfit_ || !is_surplus_) return misfit_ ? misfit_ : refusal_;
    return Error{ErrorCode::refused, "budget " + path_ +
                                         ": this holder is surplus, because all reserved floors "
                                         "are taken: stop another holder, or raise `holders`"};
}

Request Budget::Impl::set_total(budget::Amount total, Completion done) {
    if (!backend_->usable())
        return Error{ErrorCode::left, "budget " + path_ + ": the group has ended"};
    if (misfit_) return *misfit_;
    if (auto problem = budget::check_floors(path_, terms_, total)) return *problem;
    // A member's requests apply in order, so these nodes exist in time.
    const budget::State& state = stored_state();
    auto missing = missing_nodes(state);
    if (!missing.empty()) (void)backend_->ask(std::move(missing), [](const RequestDone&) {});
    std::vector<registry::Part> parts{registry::Set{budget::child_path(path_, budget::total_name),
                                                    Payload(std::to_string(total))}};
    if (state.terms_node != nullptr) {
        // Another holder may be reserving more floors than `total` covers.
        parts.emplace_back(registry::Check{budget::child_path(path_, budget::terms_name),
                                           state.terms_node->version});
    }
    return backend_->ask(std::move(parts), std::move(done));
}

std::size_t Budget::Impl::recheck() {
    if (has_ended_ || !backend_->usable()) return 0;
    if (!backend_->member) return report();
    const Facts facts = backend_->member();
    evaluate(facts);
    const std::size_t handled = report();
    if (has_ended_ || !backend_->usable()) return handled;
    const base::Nanos now = backend_->elapsed();
    claim_.release_at(terms_.release_time == base::Nanos{}
                          ? now
                          : now + base::longer_than(terms_.release_time, facts.clock_drift));
    claim_.next_release() <= now ? schedule() : check_at(claim_.next_release());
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
    const budget::State& state = stored_state();
    read_terms(state, facts);
    claim_.expire(backend_->elapsed());
    const bool fits = !misfit_ && state.is_complete();
    if (misfit_) node_->drop();
    if (fits && !node_->is_wanted() && may_write()) node_->want();
    identify(fits ? node_->find() : nullptr);
    if (token_ != 0) {
        take_part(state, facts);
    } else if (!misfit_ && !fits && may_write()) {
        write(missing_nodes(state));
    }
    floor_ = misfit_ || is_surplus_ ? 0 : options_.floor;
}

/// Updates `misfit_`, `terms_` and the total.
void Budget::Impl::read_terms(const budget::State& state, const Facts& facts) {
    std::optional<Error> problem = backend_->never();
    if (!problem) problem = invalid_options_;
    const budget::Terms own = budget::terms_of(options_, facts.spec);
    if (problem) {
        misfit_ = problem;
    } else if (state.terms_node != nullptr) {
        has_read_terms_ = true;
        misfit_ = budget::check_stored(path_, own, state);
        if (!misfit_ && state.is_complete() && options_.holders > state.terms->holders)
            misfit_ = budget::check_floors(path_, own, state.total);
        if (!misfit_) {
            terms_ = *state.terms;
            most_holders_ = std::max(most_holders_, terms_.holders);
        }
    } else if (!has_read_terms_) {
        // Once it has read terms, a holder that contradicts them never stores its own instead.
        terms_ = own;
        const bool awaits_total = options_.total == 0 && backend_->session().session() == 0;
        misfit_ = awaits_total ? std::nullopt : budget::check_floors(path_, own, options_.total);
    }
    if (!state.is_complete()) return;
    requested_total_ = state.total;
    // Until the budget is open, shares of an earlier incarnation may still use the earlier total.
    const bool may_fall = state.limit.opened_in == facts.incarnation.hex() || !knows_total_;
    total_ = std::max({state.total, state.limit.total, may_fall ? 0 : total_.load()});
    knows_total_ = true;
}

/// Ties the share to the lock node `own`, which may be null.
void Budget::Impl::identify(const registry::Node* own) {
    const std::uint64_t token = own != nullptr ? own->created_at : 0;
    if (token == token_ && terms_.hold_time == hold_time_.load()) return;
    claim_.drop();
    share_ = 0;
    hold_time_ = terms_.hold_time;
    token_ = token;
    session_ = own != nullptr ? own->session : 0;
    if (backend_->usable()) backend_->published.guard({node_->path(), token, removed_});
}

void Budget::Impl::take_part(budget::State state, const Facts& facts) {
    const base::Nanos now = backend_->elapsed();
    const budget::Upkeep::Moment moment{
        .now = now,
        .incarnation = facts.incarnation.hex(),
        .token = token_,
        .is_confirmed = now < backend_->session().until(session_),
        // A session's lease may outlast a lock node that a client has removed.
        .until_free = base::longer_than(
            facts.spec.timing.election_min + terms_.hold_time + terms_.release_time,
            facts.clock_drift),
        .patience = facts.spec.timing.peer_timeout,
        .stagger = facts.spec.timing.heartbeat};
    // The worker does not wake the component when hold_time ends.
    if (!moment.is_confirmed) check_at(now);
    upkeep_.observe(state, moment);
    check_surplus(state, facts, moment.is_confirmed);

    const auto found = std::ranges::find(state.holders, moment.token, &budget::Holder::token);
    const auto index = static_cast<std::size_t>(found - state.holders.begin());
    const budget::Holder stored = *found;
    budget::Holder& own = *found;
    own.want = is_surplus_ ? 0 : want_;
    own.is_hung = false;
    own.name = facts.name;
    const budget::Amount pool =
        state.limit.opened_in == moment.incarnation
            ? budget::excess_of(std::min(state.total, state.limit.total), terms_.floors())
            : 0;
    const budget::Shares shares = budget::compute_shares(state, pool);
    const budget::Amount claimed = state.claimed();
    const budget::Amount others = claimed == budget::max_amount ? claimed : claimed - own.claim;
    claim_.follow(stored, shares.fair[index], budget::excess_of(pool, others));
    share_ = claim_.share();

    budget::Upkeep::Duties duties = upkeep_.find_duties(path_, state, shares, moment);
    check_at(duties.next_check);
    own.claim = claim_.due_claim(stored, shares.fair[index], shares.next[index]);
    // A new version also cancels a lower claim whose outcome is unknown.
    const bool is_current = stored.version && !stored.is_hung && stored.want == own.want &&
                            stored.claim == own.claim && claim_.sure_claim(stored) == own.claim;
    budget::Terms raised = terms_;
    raised.holders = most_holders_;
    const bool reserves_more = raised.holders > terms_.holders && raised.floors() <= state.total;
    if ((is_current && !reserves_more && duties.due.empty()) || !may_write()) return;

    // A request may be delayed into a later session or incarnation, where it must have no effect.
    std::vector<registry::Part> parts{registry::Check{node_->path()}};
    if (reserves_more) {
        parts.emplace_back(registry::Check{budget::child_path(path_, budget::total_name),
                                           state.total_node->version});
        parts.emplace_back(registry::Set{budget::child_path(path_, budget::terms_name),
                                         Payload(text_of(raised)), state.terms_node->version});
    } else if (!is_current && (duties.due.empty() || !wrote_record_last_)) {
        wrote_record_last_ = true;
        const std::string path = budget::record_path(path_, own.token);
        claim_.note_write(stored, own.claim);
        parts.push_back(stored.version ? registry::Part(registry::Set{path, Payload(text_of(own)),
                                                                      *stored.version})
                                       : registry::Create{path, Payload(text_of(own))});
    } else {
        wrote_record_last_ = false;
        parts.insert(parts.end(), duties.due.begin(), duties.due.end());
    }
    write(std::move(parts));
}

/// A restarted holder finds its own former node ahead of it. So a holder beyond the limit is
/// surplus only once one leader has had the time to remove such a node.
void Budget::Impl::check_surplus(const budget::State& state, const Facts& facts,
                                 bool is_confirmed) {
    std::size_t ahead = 0;
    std::size_t gone = 0;
    for (const budget::Holder& holder : state.holders) {
        if (!holder.is_present) ++gone;
        if (holder.is_present && holder.token < token_) ++ahead;
    }
    if (is_surplus_) {
        // A holder that is gone may still use its floor.
        is_surplus_ = ahead + gone >= state.limit.holders;
        return;
    }
    if (std::exchange(surplus_term_, facts.term) != facts.term) surplus_at_ = base::never;
    const base::Nanos now = backend_->elapsed();
    surplus_at_ = ahead >= state.limit.holders && is_confirmed
                      ? std::min(surplus_at_, now + budget::time_to_recover(facts.spec.timing))
                      : base::never;
    is_surplus_ = now >= surplus_at_;
    if (is_surplus_) surplus_at_ = base::never;
    check_at(surplus_at_);
}

std::vector<registry::Part> Budget::Impl::missing_nodes(const budget::State& state) const {
    std::vector<registry::Part> parts;
    const auto add = [&](const registry::Node* node, std::string_view name, std::string text) {
        if (node != nullptr || terms_.holders == 0) return;
        parts.emplace_back(registry::Create{.path = budget::child_path(path_, name),
                                            .data = Payload(std::move(text)),
                                            .make_parents = true});
    };
    add(state.terms_node, budget::terms_name, text_of(terms_));
    add(state.total_node, budget::total_name, std::to_string(requested_total_));
    add(state.limit_node, budget::limit_name,
        text_of(budget::Limit{requested_total_, terms_.holders}));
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
    : impl_(std::make_shared<Impl>(registry.impl_, std::move(path), options)) {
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
    return impl_->set_total(total, std::move(done));
}
void Budget::on_change(std::function<void(std::uint64_t)> handler) {
    impl_->on_change(std::move(handler));
}
std::optional<Error> Budget::problem() const {
    return impl_->problem();
}

}  // namespace quorate
