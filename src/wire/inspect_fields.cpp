// Describes the requests of non-members, and the responses that concern the registry.
#include "consensus/registry_parts.h"
#include "wire/frame_fields.h"

namespace quorate::wire {

namespace {

/// The schema's enumeration ends at `change`. The later subjects are encoded as `status` plus a
/// field of their own.
void describe_query(Fields<capn::Inspect>& fields, Inspect& request) {
    using Query = Inspect::Subject;
    Query subject = request.subject <= Query::change ? request.subject : Query::status;
    bool polls = request.subject == Query::polls;
    bool continue_alone = request.subject == Query::continue_alone;
    FIELD(Subject, subject, Query::change);
    FIELD(Polls, polls);
    FIELD(ContinueAlone, continue_alone);
    if (fields.reads()) {
        request.subject = subject != Query::status        ? subject
                          : polls                         ? Query::polls
                          : continue_alone                ? Query::continue_alone
                          : fields.reader.hasTransferTo() ? Query::transfer
                                                          : Query::status;
    }
    if (request.subject == Query::transfer) ID(TransferTo, request.transfer_to);
}

void describe(Fields<capn::Inspect::Subtree> fields, registry::Subtree& subtree) {
    FIELD(Path, subtree.path, registry::max_path_bytes);
    FIELD(Levels, subtree.levels);
    FIELD(MaxDataBytes, subtree.max_data_bytes);
}

void describe(Fields<capn::RegistryNode> fields, RegistryNode& node) {
    FIELD(Path, node.path, registry::max_path_bytes);
    FIELD(Data, node.data);
    FIELD(Version, node.version);
    FIELD(Ephemeral, node.ephemeral);
    FIELD(CreatedAt, node.created_at);
    FIELD(ChangedAt, node.changed_at);
    FIELD(CreatedMs, node.created_ms);
    FIELD(ChangedMs, node.changed_ms);
    FIELD(Children, node.children);
    FIELD(ChildrenAt, node.children_at);
    FIELD(Withheld, node.withheld);
    FIELD(OmittedBytes, node.omitted_bytes);
}

template <class Schema>
void describe_error(Fields<Schema>& fields, std::optional<Error>& error) {
    if (!FLAG(Failed, error)) return;
    FIELD(Error, error->code, ErrorCode::unusable_data);
    FIELD(Message, error->message, 2 * registry::max_path_bytes);
}

void describe(Fields<capn::PartDone> fields, PartDone& part) {
    FIELD(Path, part.path, registry::max_path_bytes);
    FIELD(Version, part.version);
    FIELD(CreatedAt, part.created_at);
    describe_error(fields, part.error);
}

}  // namespace

void describe(Fields<capn::Inspect> fields, Inspect& request) {
    describe_query(fields, request);
    FIELD(Nonce, request.nonce);
    FIELD(ReplyTo, request.reply_to, base::is_dialable);
    FIELD(Path, request.path, registry::max_path_bytes);
    FIELD(Levels, request.levels);
    FIELD(After, request.after, registry::max_path_bytes);
    FIELD(View, request.view);
    FIELD(Paced, request.paced);
    FIELD(SyncWithinMs, request.sync_within_ms);
    FIELD(MaxDataBytes, request.max_data_bytes);
    FIELD(Continues, request.continues);
    if (fields.carries(request.further)) LIST(Further, request.further, Inspect::max_further);
    if (request.subject == Inspect::Subject::change && fields.carries(request.parts))
        describe_parts(fields, request.parts);
}

void describe(Fields<capn::RegistryPage> fields, RegistryPage& page) {
    FIELD(More, page.more);
    FIELD(Synced, page.synced);
    FIELD(ChangedAt, page.changed_at);
    FIELD(Finished, page.finished);
    if (fields.carries(page.nodes)) LIST(Nodes, page.nodes, RegistryPage::most_nodes);
}

void describe(Fields<capn::ChangeDone> fields, RequestDone& done) {
    FIELD(Index, done.index);
    describe_error(fields, done.error);
    if (fields.carries(done.parts)) LIST(Parts, done.parts, registry::max_parts);
}

}  // namespace quorate::wire
