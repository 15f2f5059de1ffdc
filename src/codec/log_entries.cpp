#include "codec/log_entries.h"

#include <algorithm>
#include <vector>

#include "consensus/schema_values.h"

namespace quorate::codec {

namespace {

using consensus::read_ids;
using consensus::write_ids;

constexpr std::size_t entry_words = 4;
/// The maximum number of seats, which is the upper limit of GroupSpec::max_voters.
constexpr std::size_t max_seats = GroupSpec::max_size;

unsigned count_of(const std::vector<MemberId>& ids) {
    return consensus::count_of(ids.size());
}

}  // namespace

std::size_t words_of(const raft::Configuration& configuration) {
    const std::size_t ids = configuration.voters.size() + configuration.outgoing.size() +
                            configuration.learners.size() + configuration.witnesses.size();
    return 2 * ids + 14;
}

std::size_t words_of(const raft::Entry& entry) {
    const std::size_t data = entry_words + entry.data.size() / 8 + 2;
    return entry.configuration ? data + words_of(*entry.configuration) : data;
}

std::size_t words_of(const raft::TermHistory& terms) {
    return 3 * terms.spans.size() + 1;
}

void write_terms(capnp::List<capn::TermSpan>::Builder builder, const raft::TermHistory& terms) {
    for (unsigned i = 0; i < builder.size(); ++i) {
        builder[i].setTerm(terms.spans[i].term);
        builder[i].setFirst(terms.spans[i].first);
        builder[i].setToken(terms.spans[i].token);
    }
}

bool read_terms(capnp::List<capn::TermSpan>::Reader reader, raft::TermHistory& terms) {
    if (reader.size() > raft::TermHistory::max_terms) return false;
    for (const auto span : reader)
        terms.spans.push_back({span.getTerm(), span.getFirst(), span.getToken()});
    return terms.is_ordered();
}

void write_configuration(capn::Configuration::Builder builder,
                         const raft::Configuration& configuration, const raft::TermHistory& terms) {
    if (!terms.spans.empty())
        write_terms(builder.initTerms(consensus::count_of(terms.spans.size())), terms);
    write_ids(builder.initVoters(count_of(configuration.voters)), configuration.voters);
    write_ids(builder.initOutgoing(count_of(configuration.outgoing)), configuration.outgoing);
    write_ids(builder.initLearners(count_of(configuration.learners)), configuration.learners);
    builder.setSeats(configuration.seats);
    builder.setOutgoingSeats(configuration.outgoing_seats);
    if (configuration.witnesses.empty()) return;
    write_ids(builder.initWitnesses(count_of(configuration.witnesses)), configuration.witnesses);
}

bool read_configuration(capn::Configuration::Reader reader, std::size_t members,
                        raft::Configuration& configuration) {
    configuration.seats = reader.getSeats();
    configuration.outgoing_seats = reader.getOutgoingSeats();
    return read_ids(reader.getVoters(), std::min(max_seats, members), configuration.voters) &&
           read_ids(reader.getOutgoing(), std::min(max_seats, members), configuration.outgoing) &&
           read_ids(reader.getLearners(), members, configuration.learners) &&
           read_ids(reader.getWitnesses(), std::min(2 * max_seats, members),
                    configuration.witnesses);
}

void write_entry(capn::Entry::Builder builder, const raft::Entry& entry) {
    builder.setTerm(entry.term);
    builder.setToken(entry.kind == raft::EntryKind::noop ? entry.token() : entry.checksum);
    switch (entry.kind) {
        case raft::EntryKind::noop:
            builder.setNoop();
            break;
        case raft::EntryKind::configuration:
            write_configuration(builder.initConfiguration(), *entry.configuration);
            break;
        case raft::EntryKind::command:
            builder.setCommand(consensus::as_data(entry.data.view()));
            break;
        case raft::EntryKind::application:
            builder.setApplication(consensus::as_data(entry.data.view()));
            break;
    }
}

bool read_entry(capn::Entry::Reader reader, const std::shared_ptr<const void>& owner,
                std::size_t members, raft::Entry& entry) {
    entry.term = reader.getTerm();
    if (!reader.isNoop()) entry.checksum = reader.getToken();
    switch (reader.which()) {
        case capn::Entry::NOOP:
            entry.kind = raft::EntryKind::noop;
            entry.data = raft::noop_data(reader.getToken());
            return true;
        case capn::Entry::CONFIGURATION: {
            raft::Configuration configuration;
            if (!read_configuration(reader.getConfiguration(), members, configuration)) {
                return false;
            }
            entry.kind = raft::EntryKind::configuration;
            entry.configuration =
                std::make_shared<const raft::Configuration>(std::move(configuration));
            return true;
        }
        case capn::Entry::COMMAND:
            entry.kind = raft::EntryKind::command;
            entry.data = Payload(consensus::view(reader.getCommand()), owner);
            return true;
        case capn::Entry::APPLICATION:
            entry.kind = raft::EntryKind::application;
            entry.data = Payload(consensus::view(reader.getApplication()), owner);
            return true;
    }
    return false;
}

}  // namespace quorate::codec
