#include "codec/stored.h"

#include "codec/log_entries.h"
#include "consensus/flat_message.h"

namespace quorate::codec {

namespace {

/// The member limit for decoding a stored configuration. It is effectively unlimited, because this
/// member validated the configuration before storing it.
constexpr std::size_t any_number = 1 << 20;

}  // namespace

Payload to_bytes(const raft::Configuration& configuration, const raft::TermHistory& terms) {
    consensus::FlatBuilder message(words_of(configuration) + words_of(terms) + 1);
    write_configuration(message.initRoot<capn::Configuration>(), configuration, terms);
    return message.finish();
}

std::optional<raft::Configuration> configuration_of(const Payload& bytes,
                                                    raft::TermHistory* terms) {
    try {
        consensus::FlatReader message(bytes.view());
        const auto reader = message.root<capn::Configuration>();
        raft::Configuration configuration;
        if (!read_configuration(reader, any_number, configuration)) return std::nullopt;
        if (terms != nullptr && !read_terms(reader.getTerms(), *terms)) return std::nullopt;
        return configuration;
    } catch (const kj::Exception&) {
        return std::nullopt;
    }
}

}  // namespace quorate::codec
