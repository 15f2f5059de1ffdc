// Handles read requests and the requests that set, check or remove watches.
#pragma once

#include <functional>
#include <string_view>

#include "registry/tree.h"
#include "zookeeper/server/client_rights.h"
#include "zookeeper/server/protocol.h"
#include "zookeeper/server/records.h"
#include "zookeeper/server/visible_tree.h"
#include "zookeeper/server/watches.h"

namespace quorate::zookeeper {

struct Reads {
    const registry::Tree& tree;
    const VisibleTree& seen;
    Watches& watches;
    ConnectionId connection;
    const ClientRights& rights;
    /// Sends a watch event for a change that happened before the client re-registered the watch.
    const Watches::Notify& notify;

    /// Executes a read, writes the response body, and returns the error code for the reply header.
    /// Returns unknown_operation if this class does not handle `operation`.
    Code answer(Operation operation, RecordReader& reader, RecordWriter& writer) const;

    /// Returns true if the caller must pass `operation` to set_watches() instead of answer().
    /// Unlike answer(), set_watches() may send watch events.
    static bool restores_watches(Operation operation) {
        return operation == Operation::set_watches ||
               operation == Operation::set_watches_of_all_kinds;
    }
    Code set_watches(Operation operation, RecordReader& reader) const;

private:
    struct Found {
        const registry::Node* node = nullptr;
        std::string_view path;
        Code code = Code::ok;
    };
    Found find(RecordReader& reader, std::uint8_t rights) const;
    void write_stat_of(const Found& found, RecordWriter& writer) const;

    Code exists(RecordReader& reader, RecordWriter& writer) const;
    Code get_data(RecordReader& reader, RecordWriter& writer) const;
    Code get_access(RecordReader& reader, RecordWriter& writer) const;
    Code get_children(bool with_stat, RecordReader& reader, RecordWriter& writer) const;
    Code count_all_below(RecordReader& reader, RecordWriter& writer) const;
    Code read_several(RecordReader& reader, RecordWriter& writer) const;
    Code who_am_i(RecordWriter& writer) const;

    Code add_watch(RecordReader& reader, RecordWriter& writer) const;
    Code check_or_remove_watch(bool remove, RecordReader& reader) const;
};

}  // namespace quorate::zookeeper
