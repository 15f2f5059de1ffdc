// Implements Replicated, the public handle of a MachineReplica.
#include <utility>

#include "base/shared_array.h"
#include "group/component/group_impl.h"
#include "quorate/state_machine.h"

namespace quorate {

StateMachine::~StateMachine() = default;

std::function<std::string()> StateMachine::snapshot_in_background() const {
    return {};
}

class QUORATE_HIDDEN Replicated::Impl {
public:
    Impl(Group::Impl& group, std::string name, StateMachine& machine,
         const ReplicatedOptions& options)
        : link_(group.link()),
          replica_(group.replicas().add(std::move(name), machine, options)),
          rejection_(replica_->problem()) {}
    ~Impl() {
        if (Group::Impl* const group = link_->get()) group->replicas().remove(*replica_);
        replica_->stop();
    }
    Impl(const Impl&) = delete;
    Impl& operator=(const Impl&) = delete;

    group::MachineReplica& replica() { return *replica_; }
    bool is_current() const { return link_->get() != nullptr && replica_->is_current(); }

    static Error moved_from() {
        return {ErrorCode::bad_argument, "this Replicated has been moved from"};
    }
    /// Returns `issue(group)`, or an error if `impl` is null, the replica was rejected or the group
    /// is gone.
    template <class Issue>
    static Request request(const Impl* impl, Issue&& issue) {
        if (impl == nullptr) return moved_from();
        if (impl->rejection_) return *impl->rejection_;
        Group::Impl* const group = impl->link_->get();
        if (group == nullptr) return impl->link_->error();
        return issue(*group);
    }

    Request submit(Group::Impl& group, std::string_view command, bool as_leader,
                   Completion&& done) {
        if (auto refusal = check_accepts_commands()) return std::move(*refusal);
        return with_encoding({replica_->name(), command}, [&](Payload&& data) {
            return group.submit({.data = std::move(data), .as_leader = as_leader}, std::move(done));
        });
    }
    Request submit_once(Group::Impl& group, const consensus::NumberedCommand& command,
                        Completion done) {
        constexpr std::size_t longest = consensus::NumberedCommand::max_source_bytes;
        if (command.source.empty() || command.source.size() > longest) {
            return Error{ErrorCode::bad_argument,
                         "invalid source name of " + std::to_string(command.source.size()) +
                             " bytes: expected 1 to " + std::to_string(longest) + " bytes"};
        }
        if (command.sequence == 0)
            return Error{ErrorCode::bad_argument, "invalid sequence number 0: expected 1 or more"};
        // An attempt counts even if it fails below, because the caller's loop may go on.
        auto start = replica_->on_submit(command);
        if (!start) return start.error();
        if (auto refusal = check_accepts_commands()) return std::move(*refusal);
        const std::string name = replica_->name() + consensus::AddressedCommand::numbered_mark;
        const bool starts_source = *start && (*start)->sequence == command.sequence;
        return with_encoding({name, command.encode()}, [&](Payload&& data) {
            return group.submit({.data = std::move(data),
                                 .is_numbered = true,
                                 .starts_source = starts_source,
                                 .start = std::move(*start)},
                                std::move(done));
        });
    }
    Request propose(Group::Impl& group, std::string_view command, VoteOptions options,
                    Completion done) {
        if (auto refusal = check_accepts_commands()) return std::move(*refusal);
        return group.start_poll(replica_->name(), command, std::move(options), std::move(done));
    }
    Request remove(Group::Impl& group, Completion done) {
        // If this replica's machine was already removed, a new machine may have taken its name. To
        // avoid removing that new machine, send an empty name, which makes the removal a no-op.
        const std::string name = replica_->signals().removed ? "" : replica_->name();
        const consensus::AddressedCommand removal{"", name};
        std::string bytes(removal.size(), '\0');
        removal.write(bytes.data());
        return group.submit({.data = Payload(std::move(bytes))}, std::move(done));
    }
    Request sync(Group::Impl& group, Completion done) {
        return group.sync_replica(replica_, std::move(done));
    }

private:
    std::optional<Error> check_accepts_commands() const {
        if (replica_->signals().removed) {
            return Error{ErrorCode::lost, "cannot submit a command, because the state machine \"" +
                                              replica_->name() + "\" has been removed"};
        }
        if (replica_->accepts_commands()) return std::nullopt;
        return Error{ErrorCode::machine_failed,
                     "cannot submit a command, because the replica of \"" + replica_->name() +
                         "\" has no valid state: wait until it is current"};
    }
    /// Returns `issue(data)`, where `data` is the encoding of `addressed`. A short encoding has no
    /// owner, and is valid only during that call.
    template <class Issue>
    static Request with_encoding(const consensus::AddressedCommand& addressed, const Issue& issue) {
        if (addressed.size() <= preallocated_message_bytes) {
            char bytes[preallocated_message_bytes];
            addressed.write(bytes);
            return issue(Payload({bytes, addressed.size()}, nullptr));
        }
        auto bytes = base::shared_array_for_overwrite<char, std::allocator>(addressed.size());
        addressed.write(bytes.get());
        const std::string_view view(bytes.get(), addressed.size());
        return issue(Payload(view, std::move(bytes)));
    }

    const std::shared_ptr<const Group::Impl::Link> link_;
    const std::shared_ptr<group::MachineReplica> replica_;
    const std::optional<Error> rejection_;  ///< the reason if an argument was invalid
};

Replicated::Replicated(Group& group, std::string name, StateMachine& machine,
                       ReplicatedOptions options)
    : impl_(std::make_unique<Impl>(group.impl(), std::move(name), machine, options)) {}
Replicated::Replicated(Replicated&&) noexcept = default;
Replicated& Replicated::operator=(Replicated&&) noexcept = default;
Replicated::~Replicated() = default;

Request Replicated::submit(ByteArgument command, Completion done) {
    return Impl::request(impl_.get(), [&](Group::Impl& group) {
        return impl_->submit(group, command.view(), false, std::move(done));
    });
}

Request Replicated::submit_as_leader(ByteArgument command, Completion done) {
    return Impl::request(impl_.get(), [&](Group::Impl& group) {
        return impl_->submit(group, command.view(), true, std::move(done));
    });
}

Request Replicated::submit_once(std::string source, std::uint64_t sequence, std::string command,
                                Completion done) {
    return Impl::request(impl_.get(), [&](Group::Impl& group) {
        return impl_->submit_once(group, {source, sequence, command}, std::move(done));
    });
}

std::uint64_t Replicated::last_sequence(std::string_view source) const {
    return impl_ ? impl_->replica().last_sequence(source) : 0;
}

Request Replicated::propose(std::string command, VoteOptions options, Completion done) {
    return Impl::request(impl_.get(), [&](Group::Impl& group) {
        return impl_->propose(group, command, std::move(options), std::move(done));
    });
}

Request Replicated::retry(RequestId request, Completion done) {
    return Impl::request(impl_.get(),
                         [&](Group::Impl& group) { return group.retry(request, std::move(done)); });
}

Request Replicated::sync(Completion done) {
    return Impl::request(impl_.get(),
                         [&](Group::Impl& group) { return impl_->sync(group, std::move(done)); });
}

Request Replicated::remove(Completion done) {
    return Impl::request(impl_.get(),
                         [&](Group::Impl& group) { return impl_->remove(group, std::move(done)); });
}

std::uint32_t Replicated::common_version() const {
    return impl_ ? impl_->replica().common_version() : 0;
}

void Replicated::confirm_update() {
    // The worker reads the value within a heartbeat.
    if (impl_) impl_->replica().signals().rollback_version = 0;
}

bool Replicated::is_current() const {
    return impl_ && impl_->is_current();
}

std::optional<Error> Replicated::problem() const {
    return impl_ ? impl_->replica().problem() : Impl::moved_from();
}

void Replicated::on_current(std::function<void(bool)> handler) {
    if (impl_) impl_->replica().on_current = std::move(handler);
}

void Replicated::on_error(std::function<void(const Error&)> handler) {
    if (impl_) impl_->replica().on_error = std::move(handler);
}

}  // namespace quorate
