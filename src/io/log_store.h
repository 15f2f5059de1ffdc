// Where a durable member's log is kept, as a seam: a disk (storage/disk.h), or one that a test
// holds up. A volatile member has none: what is in the core's memory is all there is.
//
//   store.write(7, std::move(write));        // begins; several may be under way
//   inputs.written.push_back({7});           // it is on disk, and so is all before it
//
// Whatever stands on a write (an acknowledgement, a vote) leaves when it is done.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "quorate/metrics.h"
#include "quorate/result.h"
#include "raft/entries.h"

namespace quorate::io {

/// Write `number`, and all before it, is on disk; or the disk has failed, and nothing more will be.
struct Written {
    std::uint64_t number = 0;
    std::optional<Error> failure = {};
    bool full = false;             ///< there is no room for the next one: it waits until there is
    bool no_descriptor = false;    ///< … as this process can open no file for it
    DurationHistogram syncs = {};  ///< how long all took until now
};

/// The reason that a data directory must never be used again.
struct Refusal {
    std::string reason;
    /// True if the directory is outdated or cloned, and false if its incarnation has lost a split.
    bool is_copy = false;
};

/// What is still known of a damaged or copied directory. A leader's log must include all of it
/// before MemberOptions::auto_repair may set the directory aside.
struct Remains {
    std::string problem;
    IncarnationId incarnation = {};  ///< empty if the member never joined one
    /// A committed entry, from the manifest. Its term is 0 if none is known.
    raft::TermHistory::Span committed = {};
    raft::Index readable = 0;  ///< The last committed entry that `terms` describes.
    raft::TermHistory terms = {};
};

/// How long an incarnation has existed (group/membership/age_tracker.h).
struct Age {
    IncarnationId incarnation;
    base::Nanos age{};
    /// When it had that age, on the monotonic clock; `never` if the host may have rebooted since.
    base::Nanos measured_at = base::never;
    base::Nanos wall_time{};  ///< CLOCK_REALTIME at that moment
};

/// A peer that has reported application data to a member without data.
struct DataHolder {
    std::string endpoint;
    std::string name;
    bool is_witness = false;
};

class LogStore {
public:
    virtual ~LogStore() = default;

    /// What one turn wants on disk, in this order. It owns what it names.
    struct Write {
        std::optional<MemberId> self = {};  ///< it goes by this id from here on
        std::optional<raft::HardState> hard_state = {};
        std::shared_ptr<const raft::Snapshot> received = {};  ///< replaces everything
        std::optional<raft::Index> truncate_from = {};  ///< entries from here on are forgotten
        raft::Entries entries = {};                     ///< behind what is left
        /// The component has been told of all entries up to here. Nobody waits for that.
        raft::Index applied = 0;
        /// An action was done at that moment, by the clock of actions. Likewise.
        base::Nanos acted = {};
        /// With `applied`: replaces the list of agreed actions that a restart must not arm again.
        std::optional<std::vector<PollId>> settled_actions = {};
        PollId performed = {};  ///< With `acted`: the action, if this member has performed it.
        IncarnationId incarnation = {};  ///< With `self`: the incarnation that the member enters.
        std::shared_ptr<const Refusal> refusal =
            {};  ///< becomes Stored::refusal at every later start
        /// Sets all files aside, and continues the current start with an empty log.
        bool sets_aside = false;
        /// Replaces Stored::data_holders. The write's other fields are ignored.
        std::shared_ptr<const std::vector<DataHolder>> data_holders = {};
        /// The highest protocol level that `received` has or that one of `entries` adopts. May be 0
        /// if that is below 8.
        std::uint16_t level = 0;
    };
    /// Never blocks. Numbers go up; Written tells of each, in their order.
    virtual void write(std::uint64_t number, Write write) = 0;
    /// The state stands for all entries up to its index: they may be forgotten. Nobody waits for
    /// it.
    virtual void compact(std::shared_ptr<const raft::Snapshot> state) = 0;

    /// Replaces Stored::age in the background. Never blocks, and reports no failure: an outdated
    /// age is still a valid lower bound.
    virtual void store_age(const Age& age) = 0;

    /// A state from before the last one, and the entries between the two.
    struct Earlier {
        std::shared_ptr<const raft::Snapshot> base;
        raft::Entries entries;
    };
    /// What a former life has left (storage/recovery.h).
    struct Stored {
        MemberId self = {};
        std::uint64_t run = 0;                            ///< the how many-th start this is
        std::shared_ptr<const raft::Snapshot> base = {};  ///< the state before the log; null: none
        raft::HardState hard_state = {};
        raft::Entries entries = {};
        raft::Index applied = 0;  ///< as written, or a little less
        base::Nanos acted = {};   ///< the latest moment
        bool only_joins = false;  ///< others have its data: it founds no group
        bool rebooted =
            false;  ///< the machine was started anew since its last run, or since `acted`
        /// For a component that wants to hear again what the state stands for, if that is there.
        std::optional<Earlier> earlier = {};
        /// As last written; nullopt if no list was ever written.
        std::optional<std::vector<PollId>> settled_actions = {};
        std::vector<std::uint32_t> tokens = {};  ///< base::Lineage::tokens, including this start
        /// If one of these two is set, there is no state, and the store accepts only
        /// Write::sets_aside.
        std::optional<Refusal> refusal = {};
        std::optional<Remains> remains = {};
        std::optional<Age> age = {};                ///< may describe an earlier incarnation
        std::vector<DataHolder> data_holders = {};  ///< empty if `base` is set
    };
};

}  // namespace quorate::io
