// Records in an empty *marker file* that this member has performed a timed action (an action that
// the members perform together at an agreed time). Markers are used when the disk is too full for a
// log write, because an empty file needs no data block. Without the marker, the member would report
// the action as missed after a restart.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "quorate/id.h"
#include "storage/folder.h"

namespace quorate::storage {

class ActionMarkers {
public:
    explicit ActionMarkers(Folder& folder) : folder_(folder) {}

    /// Finds the markers of earlier runs, and returns their actions.
    Result<std::vector<PollId>> load() {
        const auto names = folder_.names();
        if (!names) return names.error();
        for (const std::string& name : *names) {
            if (!name.starts_with(prefix)) continue;
            if (const auto id = PollId::from_hex(name.substr(prefix.size())))
                marked_.push_back(*id);
        }
        return marked_;
    }
    /// Creates the marker file for `action`. Call it when a full disk blocks the log write.
    /// Creating the file may then fail too. Errors are ignored, because the member must keep
    /// running while it waits for space.
    void add(PollId action) {
        is_adding_ = true;
        if (folder_.create(file_of(action))) {
            marked_.push_back(action);
            (void)folder_.sync();
        }
        is_adding_ = false;
    }
    /// Returns true while add() is running. The disk-full callback (Folder::when_short()) checks
    /// this flag, so that creating a marker fails at once instead of waiting for free space.
    bool is_adding() const { return is_adding_; }
    /// Removes all marker files. Call it once the log itself records that the marked actions were
    /// performed.
    void clear() {
        for (const PollId action : marked_) (void)folder_.remove(file_of(action));
        marked_.clear();
    }

private:
    static constexpr std::string_view prefix = "performed-";
    static std::string file_of(PollId action) { return std::string(prefix) + action.hex(); }

    Folder& folder_;
    std::vector<PollId> marked_;
    bool is_adding_ = false;
};

}  // namespace quorate::storage
