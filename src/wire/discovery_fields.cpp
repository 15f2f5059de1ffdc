// Describes the frames of peer discovery: Hello, HelloReply and Beacon.
#include <algorithm>

#include "codec/log_entries.h"
#include "wire/frame_fields.h"

namespace quorate::wire {

namespace {

void describe(Fields<capn::Application> fields, Introduction& self) {
    FIELD(Name, self.application, base::is_name);
    FIELD(Adopted, self.is_adopted);
}

void describe(Fields<capn::Seniority> fields, Seniority& seniority) {
    FIELD(AgeNs, seniority.age, valid_time);
    FIELD(LedForNs, seniority.led_for, valid_time);
    FIELD(Size, seniority.size);
    FIELD(Versions, seniority.versions, Versions::mixed);
    FIELD(Verdict, seniority.verdict, Verdict::concedes);
    FIELD(Ground, seniority.ground, Ground::age);
    FIELD(Grows, seniority.grows);
    FIELD(Adopts, seniority.adopts);
    OPTIONAL(Origin, seniority.origin);
}

void describe(Fields<capn::Standing> fields, Standing& standing) {
    ID(Incarnation, standing.incarnation);
    ID(Leader, standing.leader);
    FIELD(Epoch, standing.epoch, max_epoch);
    FIELD(TokenEpoch, standing.token_epoch, max_epoch);
    FIELD(Quorum, standing.quorum);
    FIELD(Lease, standing.lease);
    FIELD(Company, standing.company);
    FIELD(OtherSize, standing.other_size);
    FIELD(Retimings, standing.retimings);
    FIELD(UptimeMs, standing.uptime_ms);
    FIELD(Recovered, standing.recovered);
    FIELD(Empty, standing.empty);
    FIELD(Unused, standing.unused);
    FIELD(OnlyJoins, standing.only_joins);
    FIELD(NewestLevel, standing.newest_level);
    FIELD(Level, standing.level);
    FIELD(TieBreaker, standing.tie_breaker);
    FIELD(Dissolves, standing.dissolves);
    OPTIONAL(Inheritance, standing.inheritance);
    OPTIONAL(Seniority, standing.seniority);
    if (fields.carries(standing.leader_endpoint))
        FIELD(LeaderEndpoint, standing.leader_endpoint, is_endpoint_or_empty);
    fields.require(
        standing.incarnation || (!standing.leader && !standing.quorum && !standing.lease),
        "peer status claims a leader, quorum or lease but has no incarnation");
}

void describe(Fields<capn::Provenance> fields, Provenance& provenance) {
    LIST(Tokens, provenance.tokens, base::Lineage::max_tokens);
    if (provenance.tokens.empty()) return;
    FIELD(Admitted, provenance.admitted);
    FIELD(Objection, provenance.objection, Objection::confirmed);
    FIELD(Commit, provenance.commit);
    FIELD(Unstored, provenance.unstored);
    // The term history shares its hand-written codec with snapshots.
    raft::TermHistory& terms = provenance.terms;
    if (fields.reads()) {
        require(codec::read_terms(fields.reader.getTerms(), terms), "invalid term history");
        provenance.unstored = std::min(provenance.commit, provenance.unstored);
    } else if (fields.writes()) {
        codec::write_terms(fields.builder.initTerms(consensus::count_of(terms.spans.size())),
                           terms);
    } else {
        *fields.words += codec::words_of(terms);
    }
}

template <class Schema>
void describe_key(Fields<Schema>& fields, base::PublicKey& key) {
    std::string_view bytes;
    if (key) bytes = {reinterpret_cast<const char*>(key.bytes.data()), key.bytes.size()};
    if (fields.carries(bytes)) FIELD(Key, bytes);
    if (!fields.reads()) return;
    require(bytes.empty() || bytes.size() == key.bytes.size(), "invalid public key length");
    std::ranges::copy(bytes, key.bytes.begin());
}

template <class SomeHello>
void describe_hello(Fields<capn::Hello>& fields, SomeHello& hello, const DecodeLimits& limits) {
    RECORD(Self, hello.self, &hello.standing.keys_digest);
    RECORD(Standing, hello.standing);
    RECORD(Spec, hello.spec);
    FIELD(Nonce, hello.nonce);
    if (fields.carries(hello.contacts)) LIST(Contacts, hello.contacts, limits.contacts);
    if (fields.carries(hello.provenance.tokens)) RECORD(Provenance, hello.provenance);
}

}  // namespace

void describe(Fields<capn::LogEnd> fields, LogEnd& end) {
    FIELD(Epoch, end.epoch);
    FIELD(Term, end.term);
    FIELD(Index, end.index);
    FIELD(TokenEpoch, end.token_epoch);
}

void describe(Fields<capn::Introduction> fields, Introduction& self, std::uint64_t* keys_digest) {
    FIELD(Name, self.name, base::is_name);
    FIELD(Endpoint, self.endpoint, base::is_dialable);
    FIELD(Role, self.role, Role::witness);
    FIELD(Level, self.level);
    if (keys_digest != nullptr) FIELD(KeysDigest, *keys_digest);
    if (fields.reader.hasApplication() || !self.application.empty()) RECORD(Application, self);
}

void describe(Fields<capn::Contact> fields, Contact& contact) {
    ID(Id, contact.id, required);
    FIELD(Endpoint, contact.endpoint, base::is_dialable);
    describe_key(fields, contact.key);
}

void describe(Fields<capn::Hello> fields, Hello& hello, const DecodeLimits& limits) {
    describe_hello(fields, hello, limits);
}

void describe(Fields<capn::Hello> fields, HelloReply& reply, const DecodeLimits& limits) {
    describe_hello(fields, reply, limits);
}

void describe(Fields<capn::Beacon> fields, Beacon& beacon) {
    RECORD(Self, beacon.self);
    RECORD(Standing, beacon.standing);
    describe_key(fields, beacon.key);
    if (fields.carries(beacon.also_at))
        LIST(AlsoAt, beacon.also_at, max_endpoints_per_member - 1, base::is_dialable);
}

}  // namespace quorate::wire
