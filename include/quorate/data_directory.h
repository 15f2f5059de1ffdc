// Inspects and repairs the data directory of a durable member (docs/how-to/durability.md) while no member uses it: `quorate inspect`,
// `repair` and `recover` in the library.
//
//   const auto kept = quorate::inspect_data("/var/lib/relay");
//   if (kept && kept->damage) alarm(kept->damage->message);
//
// All functions block until the data is read, or is on disk. Any thread. Errors: unusable_data, with
// a sentence.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "quorate/id.h"
#include "quorate/result.h"

namespace [[gnu::visibility("default")]] quorate {

struct KeptFile {
    std::string name;
    std::uint64_t bytes = 0;
    std::uint64_t last_index = 0;  ///< of its entries; 0: it has none. Of a state: the last entry in it
    std::uint64_t first_index = 0;  ///< of its entries; 0: it has none, or is a state
    std::uint64_t term = 0;         ///< of the last one
    std::optional<Error> damage = {};  ///< a checksum doesn't match the content, or something is missing
};

struct KeptData {
    std::string group;
    MemberId id;                    ///< the member's in its group; none: it was never in
    std::vector<std::string> members = {};  ///< of the group, by name, as far as this one knows
    std::uint64_t runs = 0;         ///< how often it was started
    bool in_use = false;            ///< a member uses it now; what it is writing may look damaged
    bool stopped = false;           ///< the last run ended by itself, not by a kill or a power cut
    std::uint64_t term = 0;
    MemberId vote;                  ///< in that term
    std::uint64_t state_index = 0;  ///< of the last entry that the state stands for
    std::uint64_t state_bytes = 0;
    std::uint64_t last_index = 0;  ///< of the last entry of the log
    std::uint64_t told_index = 0;  ///< of the last one that the component was told of, or a little less
    std::vector<KeptFile> files = {};
    /// Names the file and the byte. If the member can't start with this damage, the other fields tell what
    /// can still be read.
    std::optional<Error> damage = {};
};

/// Changes nothing, and works while a member runs, and on a damaged directory.
Result<KeptData> inspect_data(const std::string& path);

/// Sets the files aside, within the directory. The member then starts as a new one, and the others give it everything.
/// It only joins: members that were repaired don't found a group among themselves. Returns where the old files are: one
/// folder or, if there are several from before, `path/set-aside-*`; empty if there were no files.
Result<std::string> repair_data(const std::string& path);

/// For a group whose majority is lost for good: starts a new group with the data of this member, which is alone in it until
/// others join. Repair all others before they start. What only the lost members knew is gone. Entries that this member has
/// and that were never decided are decided now. Returns where the old files are, as repair_data() does.
Result<std::string> recover_data(const std::string& path);

}  // namespace quorate
