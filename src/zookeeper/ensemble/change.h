// A request for a change, as an ensemble can do it: with the parents that are missing, which
// ZooKeeper doesn't make by itself.
//
//   Change change(request, parts);
//   if (auto refused = change.find_refusal()) return tell(*refused);
//   const auto operations = change.operations(tree);     // all are done together
//   if (change.is_decided(operations, answer)) tell(change.outcome(operations, answer));
//   else …                                               // others were faster: once more
//
// Pure.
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
    std::size_t of = 0;      ///< the part of the request for which it is done
    bool is_parent = false;  ///< that part needs it
};

class Change {
public:
    Change(RequestId request, std::vector<registry::Part> parts)
        : request_(request), parts_(std::move(parts)) {}

    /// What its outcome is told by.
    void number(RequestId request) { request_ = request; }
    /// Why it can't be done whatever the ensemble holds.
    std::optional<RequestDone> find_refusal() const;
    /// What is to be done next, by what is known to be there. Parents alone: the rest comes behind.
    std::vector<Operation> operations(const registry::Tree& tree) const;
    /// False: parents came or went, or were all that was asked for so far.
    bool is_decided(std::span<const Operation> operations, const Answer& answer);
    /// `tree`: with what was done, where the ensemble says too little of it.
    RequestDone outcome(std::span<const Operation> operations, const Answer& answer,
                        const registry::Tree& tree) const;
    /// None of it was done.
    RequestDone refused(std::size_t part, Error why) const;

private:
    bool is_there(const registry::Tree& tree, const std::string& path) const;

    RequestId request_;
    std::vector<registry::Part> parts_;
    std::set<std::string> there_;    ///< whatever the tree says
    std::set<std::string> missing_;  ///< likewise
    std::size_t tries_ = 0;
};

}  // namespace quorate::ensemble
