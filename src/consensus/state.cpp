// Serializes and restores the state machine, for snapshots.
#include <algorithm>

#include "consensus/machine_fields.h"
#include "consensus/state_fields.h"
#include "consensus/state_parser.h"
#include "registry/image.h"

namespace quorate::consensus {

namespace {

constexpr std::uint16_t state_version = 1;

/// Returns an upper bound on the words of a list of the values of `map`.
template <class Schema, class Map>
std::size_t words_of_values(const Map& map) {
    std::size_t words = 1;
    for (const auto& [key, value] : map) words += record_words<Schema>(value);
    return words;
}

std::size_t words_of_roster(const std::vector<MemberRecord>& roster) {
    std::size_t words = 1;
    for (const MemberRecord& each : roster) words += record_words<schema_log::MemberRecord>(each);
    return words;
}

void write_roster(capnp::List<schema_log::MemberRecord>::Builder builder,
                  const std::vector<MemberRecord>& roster) {
    for (unsigned i = 0; i < roster.size(); ++i) write_record(builder[i], roster[i]);
}

std::vector<MemberRecord> read_roster(capnp::List<schema_log::MemberRecord>::Reader reader) {
    require(reader.size() <= StateMachine::max_roster, "too many members");
    std::vector<MemberRecord> roster(reader.size());
    for (unsigned i = 0; i < roster.size(); ++i) read_record(reader[i], nullptr, roster[i]);
    require_distinct(roster);
    return roster;
}

void write_seen(schema_log::SeenRequests::Builder builder, MemberId member,
                const SeenRequests::OfMember& seen) {
    write_id(builder.getMember(), member);
    builder.setBase(seen.base);
    builder.setLastIndex(seen.last_index);
    auto applied = builder.initApplied(count_of(seen.span()));
    for (const SeenRequests::Range& range : seen.applied) {
        for (std::uint64_t i = 0; i < range.count; ++i)
            applied.set(static_cast<unsigned>(range.serial - seen.base + i), range.index + i);
    }
}

bool read_seen(schema_log::SeenRequests::Reader reader, SeenRequests& all) {
    SeenRequests::OfMember seen;
    seen.base = reader.getBase();
    seen.last_index = reader.getLastIndex();
    const auto applied = reader.getApplied();
    if (applied.size() > SeenRequests::window) return false;
    for (unsigned i = 0; i < applied.size(); ++i) {
        if (seen.base + i < seen.base) return false;
        if (applied[i] != 0) seen.applied.push_back({seen.base + i, applied[i]});
    }
    return all.add(read_id<MemberId>(reader.getMember()), std::move(seen));
}

}  // namespace

Payload StateMachine::serialize() const {
    std::string whole(serialize_beginning().view());
    for (const Payload& topic : topics()) whole += topic.view();
    const registry::Tree& tree = registry_.tree();
    whole += clients_.write();
    for (const Payload& part : bulk_data_of(user_machines_)) whole += part.view();
    const std::size_t before_tree = whole.size();
    whole.resize(before_tree + tree.bytes());
    if (!tree.is_untouched()) {
        registry::read_image(tree.root(), 0, std::span(whole).subspan(before_tree));
    }
    return Payload(std::move(whole));
}

std::vector<Payload> StateMachine::topics() const {
    std::vector<Payload> all;
    for (const auto& [id, poll] : polls_) all.push_back(poll.topic);
    for (const auto& [id, action] : actions_) all.push_back(action.topic);
    return all;
}

Payload StateMachine::serialize_beginning() const {
    std::size_t words = 1 + capnp::sizeInWords<schema_log::State>() +
                        record_words<schema_log::Founding>(founding_) + words_of_roster(roster_) +
                        roster_.size() + words_of_roster(departed_) +
                        words_of_values<schema_log::Poll>(polls_) +
                        words_of_values<schema_log::PollResult>(results_) +
                        words_of_values<schema_log::Action>(actions_) + 1;
    if (growing_) words += record_words<schema_log::Growing>(*growing_);
    if (retiming_) words += record_words<schema_log::Retiming>(*retiming_);
    for (const auto& [member, requests] : seen_requests_.all())
        words += capnp::sizeInWords<schema_log::SeenRequests>() + requests.span();
    const bool has_machines = !user_machines_.all().empty();
    if (has_machines) words += words_of(user_machines_);
    FlatBuilder message(words, 1);
    auto state = message.initRoot<schema_log::State>();
    state.setVersion(state_version);
    state.setApplied(applied_);
    write_record(state.initFounding(), founding_);
    write_roster(state.initRoster(count_of(roster_.size())), roster_);
    if (growing_) write_record(state.initGrowing(), *growing_);
    if (retiming_) write_record(state.initRetiming(), *retiming_);
    auto polls = state.initPolls(count_of(polls_.size()));
    unsigned i = 0;
    for (const auto& [id, poll] : polls_) write_record(polls[i++], poll);
    auto results = state.initResults(count_of(results_by_age_.size()));
    i = 0;
    for (const PollId& id : results_by_age_) write_record(results[i++], results_.at(id));
    auto actions = state.initActions(count_of(actions_.size()));
    i = 0;
    for (const auto& [id, action] : actions_) write_record(actions[i++], action);
    auto seen = state.initSeenRequests(count_of(seen_requests_.all().size()));
    i = 0;
    for (const auto& [member, requests] : seen_requests_.all()) {
        write_seen(seen[i++], member, requests);
    }
    auto registry_sessions = state.initRegistrySessions(count_of(roster_.size()));
    for (i = 0; i < roster_.size(); ++i) registry_sessions.set(i, sessions_.at(roster_[i].id));
    state.setSessionsEver(sessions_ever_);
    state.setClients(count_of(clients_.size()));
    state.setRegistryChangedAt(registry_.changed_at());
    state.setLevel(level_);
    state.setEpoch(raised_epoch_);
    state.setEmptyArbiterSeats(empty_arbiter_seats_);
    if (has_machines) write_machines(state.initMachines(), user_machines_);
    if (!departed_.empty()) write_roster(state.initDeparted(count_of(departed_.size())), departed_);
    return message.finish_behind_length();
}

Result<StateMachine> StateMachine::restore(const Payload& bytes) {
    StateParser parser;
    std::optional<StateMachine> machine;
    if (parser.add(bytes.view())) machine = parser.take();
    if (machine) return std::move(*machine);
    return Error{ErrorCode::bad_argument,
                 "cannot restore the group's state: the snapshot is malformed or incomplete"};
}

void StateMachine::take_registry(registry::Registry registry) {
    registry.raise_changed_at(registry_.changed_at());
    registry_ = std::move(registry);
    find_orphaned_locks();
}

Result<StateMachine> StateMachine::restore_beginning(std::string_view bytes,
                                                     BehindBeginning& behind) {
    const Error bad{ErrorCode::bad_argument,
                    "cannot restore the group's state: the snapshot is malformed or incomplete"};
    try {
        const Payload aligned = align({bytes.substr(word_bytes), nullptr});
        FlatReader message(aligned.view());
        const auto state = message.root<schema_log::State>();
        if (state.getVersion() != state_version) return bad;
        Founding founding;
        read_record(state.getFounding(), nullptr, founding);
        StateMachine machine(std::move(founding));
        machine.applied_ = state.getApplied();
        machine.level_ = state.getLevel();
        machine.raised_epoch_ = std::min<std::uint64_t>(state.getEpoch(), max_epoch);
        machine.roster_ = read_roster(state.getRoster());
        machine.departed_ = read_roster(state.getDeparted());
        // Drop the departed record of a member that is in the roster. Otherwise its Leave would add
        // a second one, and the next snapshot could not be restored.
        std::erase_if(machine.departed_, [&machine](const MemberRecord& member) {
            return machine.find_member(member.id) != nullptr;
        });
        machine.empty_arbiter_seats_ = state.getEmptyArbiterSeats();
        if (machine.empty_arbiter_seats_ > machine.spec().size) return bad;
        if (state.getGrowing().getSize() != 0) {
            read_record(state.getGrowing(), nullptr, machine.growing_.emplace());
            if (machine.growing_->size <= machine.spec().size) return bad;
        }
        if (state.hasRetiming()) {
            read_record(state.getRetiming(), nullptr, machine.retiming_.emplace());
            if (machine.retiming_->former_lease <= machine.spec().timing.election_min) return bad;
        }
        const auto polls = state.getPolls();
        const auto results = state.getResults();
        if (polls.size() > max_open_polls || results.size() > max_closed_polls) return bad;
        for (const auto reader : polls) {
            Poll poll;
            read_record(reader, nullptr, poll);
            const PollId id = poll.id;
            const auto [added, is_new] = machine.polls_.emplace(id, std::move(poll));
            if (!is_new) return bad;
            behind.topics.emplace_back(&added->second.topic, reader.getTopicBytes());
        }
        for (const auto reader : results) {
            PollClosed result;
            read_record(reader, nullptr, result);
            const bool known = machine.find_poll(result.poll) || machine.find_result(result.poll);
            if (known) return bad;
            machine.keep_result(std::move(result));
        }
        const auto actions = state.getActions();
        if (actions.size() > max_actions) return bad;
        for (const auto reader : actions) {
            Action action;
            read_record(reader, nullptr, action);
            const PollId id = action.poll;
            if (machine.find_poll(id) != nullptr) return bad;
            const auto [added, is_new] = machine.actions_.emplace(id, std::move(action));
            if (!is_new) return bad;
            behind.topics.emplace_back(&added->second.topic, reader.getTopicBytes());
        }
        const auto seen = state.getSeenRequests();
        if (seen.size() > max_roster) return bad;
        for (const auto reader : seen) {
            if (!read_seen(reader, machine.seen_requests_)) return bad;
        }
        const auto registry_sessions = state.getRegistrySessions();
        if (registry_sessions.size() != machine.roster_.size()) return bad;
        machine.sessions_.clear();
        for (unsigned i = 0; i < registry_sessions.size(); ++i) {
            machine.sessions_[machine.roster_[i].id] = registry_sessions[i];
        }
        machine.sessions_ever_ = state.getSessionsEver();
        behind.clients = state.getClients();
        read_machines(state.getMachines(), machine.applied_, behind.machines);
        machine.registry_.raise_changed_at(state.getRegistryChangedAt());
        return machine;
    } catch (const Invalid&) {
        return bad;
    } catch (const kj::Exception&) {
        return bad;
    }
}

}  // namespace quorate::consensus
