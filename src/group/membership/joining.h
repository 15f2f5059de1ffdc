// Getting into an incarnation that lives: the newcomer's side (rule 3; docs/internals/protocol.md,
// Joining).
//
//   joining.on_turn();             // outside: finds one that decides, and asks
//   joining.ask_again();           // inside, and evicted or out of touch with its leader
//   joining.answered(from, reply);
//   joining.take_state(from, …);   // the leader's state is what lets it in
//
// One loop owns it.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "codec/snapshot_image.h"
#include "group/core/context.h"
#include "group/core/group_state.h"
#include "group/core/post.h"
#include "group/membership/promises.h"
#include "group/membership/sizes.h"
#include "raft/snapshot_assembly.h"

namespace quorate::group {

/// Reads a state that another member sends, as it comes: anybody may have sent it (rule 12). Takes
/// the state of `incarnation`, of a group like this member's; others are counted as garbage. What
/// is applied after it has later indexes. Before it has a seat, a witness is given the registry,
/// too, which it does without.
class ReceivedStateReader final : public raft::StateReader {
public:
    ReceivedStateReader(Context& context, IncarnationId incarnation)
        : context_(context), incarnation_(incarnation) {}

    bool add(std::string_view piece) override {
        if (parser_.add(piece)) return true;
        ++context_.drops.garbage;
        return false;
    }
    std::optional<raft::State> finish(const raft::Snapshot& snapshot) override {
        std::optional<consensus::StateMachine> read = parser_.take();
        if (!read || read->founding().incarnation != incarnation_ ||
            read->applied() > snapshot.index || !is_of_our_group(read->founding())) {
            ++context_.drops.garbage;
            return std::nullopt;
        }
        if (context_.options.member.role == Role::witness) read->forget_registry();
        return raft::State(std::make_shared<const codec::LoadedImage>(std::move(*read)));
    }

private:
    /// A state may be from before a change of the timing, or from after it.
    bool is_of_our_group(const consensus::Founding& founding) const {
        GroupSpec spec = founding.spec;
        if (founding.retimings > 0 || context_.retimed.ever) spec.timing = context_.timing();
        return differ_in_size_alone(spec, context_.options.spec);
    }

    Context& context_;
    const IncarnationId incarnation_;
    consensus::StateParser parser_;
};

class Joining {
public:
    Joining(Context& context, const GroupState& group, Peers& peers, Post& post, Promises& promises,
            Enter enter)
        : context_(context),
          group_(group),
          peers_(peers),
          post_(post),
          promises_(promises),
          enter_(std::move(enter)) {}

    /// True: it has begun to ask another incarnation than before.
    bool on_turn();
    bool is_under_way() const { return target_.has_value(); }
    bool asks(IncarnationId incarnation) const {
        return target_ && target_->incarnation == incarnation;
    }
    /// The endpoint that is asked; null: none.
    const std::string* asked_endpoint() const { return target_ ? &target_->endpoint : nullptr; }
    void ask(IncarnationId incarnation, const std::string& endpoint);
    void ask_again();
    void stop() { target_.reset(); }
    /// Somebody answers at that endpoint, and can be asked now.
    void reached(const std::string& endpoint);

    /// A member that decides has answered a Hello, and its spec differs in its size at most.
    void note_size(const wire::HelloReply& reply);

    /// Why this member may not come in, if that is the answer.
    std::optional<std::string> answered(const wire::Header& from, const wire::JoinReply& reply);

    // ---- outside, Raft's messages of an incarnation that has let this member in ----
    void take_state(const wire::Header& from, const raft::InstallSnapshot& install);
    void wish_for_state(const wire::Header& from, const raft::Append& append);

    Nanos next_deadline() const { return target_ ? target_->ask_at : base::never; }

private:
    /// The incarnation that this member asks to be let in.
    struct Target {
        IncarnationId incarnation;
        std::string endpoint;  ///< whom to ask
        std::uint64_t nonce = 0;
        Nanos since{};
        Nanos ask_at{};
        bool asked_there = false;  ///< at that endpoint, not somebody who knows of it
        bool waits = false;        ///< for a place, and has said so
    };
    bool decides(const Peer& peer) const;
    void give_up_hope();
    const Peer* find_best() const;
    void take_another_id();
    std::string find_leader_endpoint() const;
    void send_request();
    bool waits_after(const std::string& refusal);

    Context& context_;
    const GroupState& group_;
    Peers& peers_;
    Post& post_;
    Promises& promises_;
    Enter enter_;
    std::optional<Target> target_;
    std::uint32_t wanted_size_ = 0;    ///< with waits_for_place: of newcomers; 0: not known
    raft::SnapshotAssembly arriving_;  ///< the state that lets this member in
    IncarnationId arriving_from_;      ///< whose state that is; terms of others say nothing here
};

}  // namespace quorate::group
