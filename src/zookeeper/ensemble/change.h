// Translates a registry write into ZooKeeper operations. It adds an operation for each missing
// parent, because ZooKeeper does not create parents automatically.
//
//   Change change(request, parts);
//   if (auto refused = change.find_refusal()) return complete(*refused);
//   const auto operations = change.operations(tree);     // sent as one atomic request
//   if (change.is_decided(operations, answer)) complete(change.outcome(operations, answer, tree));
//   else …                                               // the parents changed: try again
//
// This class does no I/O.
#pragma once

#include <cstddef>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "quorate/events.h"
#include "registry/changes.h"
#include "registry/tree.h"
#include "zookeeper/ensemble/answer.h"

namespace quorate::ensemble {

struct Operation {
    registry::Part part;
    std::size_t of = 0;      ///< The index of the request part that this operation belongs to.
    bool is_parent = false;  ///< True if the operation creates a missing parent for that part.
};

class Change {
public:
    Change(RequestId request, std::vector<registry::Part> parts)
        : request_(request), parts_(std::move(parts)) {}

    /// Sets the request id under which the outcome is reported.
    void number(RequestId request) { request_ = request; }
    /// Returns a failed outcome if the request is invalid regardless of the ensemble's contents,
    /// and nullopt otherwise.
    std::optional<RequestDone> find_refusal() const;
    /// Returns the operations to send next, given the znodes known to exist. A container or TTL
    /// znode is never created in a multi, so the operations that create its missing parents are
    /// returned first, on their own.
    std::vector<Operation> operations(const registry::Tree& tree) const;
    /// Returns true if `answer` is final. Returns false if the caller must call operations() again
    /// and send the result. That happens if only the creations of missing parents were sent so far,
    /// or if another client created or deleted a parent concurrently. After 20 retries for such
    /// conflicts, the next failure is final.
    bool is_decided(std::span<const Operation> operations, const Answer& answer);
    /// Builds the request's outcome. `tree` should already reflect the write, because it supplies
    /// the versions and zxids that the response omits.
    RequestDone outcome(std::span<const Operation> operations, const Answer& answer,
                        const registry::Tree& tree) const;
    /// Returns an outcome in which the part at index `part` fails with `why` and all other parts
    /// are rolled back.
    RequestDone refused(std::size_t part, Error why) const;

private:
    bool is_there(const registry::Tree& tree, const std::string& path) const;

    RequestId request_;
    std::vector<registry::Part> parts_;
    /// Parents that responses showed to exist, whatever the local tree shows.
    std::set<std::string> there_;
    /// Parents that responses showed to be missing, whatever the local tree shows.
    std::set<std::string> missing_;
    std::size_t tries_ = 0;
};

}  // namespace quorate::ensemble
