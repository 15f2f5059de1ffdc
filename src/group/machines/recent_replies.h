// Keeps a state machine's replies until their submitters have received them (Raft thesis, section
// 6.3). A replica needs its own member's replies when the outcomes arrive. It also keeps the other
// members' latest replies and stores them in snapshots, because a submitter that is restored from a
// snapshot never applies the commands that the snapshot covers.
//
// The encoding is a sequence of a consensus::CommandRecord header, one byte (Reply::Kind), and
// the reply, without padding. The header's length field counts the reply, and its flag
// `is_numbered` holds Reply::is_repeated. Releases before 0.6.0 ignore that flag.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "consensus/machine_commands.h"

namespace quorate::group {

class RecentReplies {
public:
    struct Reply {
        /// `failed` means that apply() threw. Only a numbered command can be `refused`, or find its
        /// earlier reply `lost`.
        enum class Kind : std::uint8_t { ok, failed, refused, lost };
        std::string text;  ///< the error message, unless `kind` is `ok`
        Kind kind = Kind::ok;
        bool is_repeated = false;  ///< RequestDone::repeated
    };
    // The limits on the replies that are kept for each other member, and that a snapshot holds. The
    // age is measured by the commands' timestamps.
    static constexpr std::size_t max_count = 1024;
    static constexpr std::size_t max_bytes = 1 << 20;
    static constexpr std::int64_t max_age_ns = 60'000'000'000;
    static constexpr std::size_t max_encoded_bytes = 64 << 20;

    RecentReplies() = default;
    /// `own` is this member's id. Its replies are kept until take() is called for them, or until
    /// max_count plus `own_outstanding` later ones have been added.
    RecentReplies(MemberId own, std::size_t own_outstanding)
        : own_(own), own_limit_(max_count + own_outstanding) {}

    /// Adds the reply to a command, unless that sender's reply to a later command was added before.
    void add(const consensus::CommandRecord& command, Reply&& reply);
    /// Removes and returns the reply to this member's command at `index`. Returns nullopt if that
    /// reply is not kept.
    std::optional<Reply> take(std::uint64_t index);

    /// Discards the other members' old replies, and appends their remaining ones to `encoded`, up
    /// to a total of max_encoded_bytes.
    std::string encode(std::string encoded);
    /// Replaces the other members' replies with the encoded ones, and adds this member's. Stops at
    /// the first malformed entry.
    void merge(std::string_view encoded);

private:
    struct Entry {
        std::uint64_t index = 0;
        std::int64_t timestamp_ns = 0;
        std::optional<Reply> reply;  ///< nullopt once taken
        bool is_undated = false;     ///< true for a proposal's reply until advance_time() has run
    };
    /// One member's replies, sorted by index. They form a ring, so that a steady stream of commands
    /// allocates nothing.
    struct Sender {
        std::vector<Entry> slots;  ///< empty or a power of two; an unused slot has no reply
        std::size_t first = 0;     ///< the slot of the oldest entry
        std::size_t count = 0;
        std::size_t bytes = 0;
        std::uint64_t last_index = 0;

        Entry& operator[](std::size_t i) { return slots[(first + i) & (slots.size() - 1)]; }
        /// Appends an entry without a reply, and returns it.
        Entry& push_back();
        void pop_front();
        /// Returns the entry for the command at `index`, or null.
        Entry* find(std::uint64_t index);
    };
    void advance_time(std::int64_t now_ns);
    bool is_old(const Entry& entry) const;

    MemberId own_;
    std::size_t own_limit_ = 0;
    std::map<MemberId, Sender> senders_;
    std::int64_t now_ns_ = 0;   ///< the timestamp of the last command that was no older proposal
    bool has_undated_ = false;  ///< true if any Entry::is_undated may be set
};

}  // namespace quorate::group
