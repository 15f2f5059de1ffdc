// What clients read, and what they watch.
#pragma once

#include <functional>
#include <string_view>

#include "registry/tree.h"
#include "zookeeper/server/client_rights.h"
#include "zookeeper/server/protocol.h"
#include "zookeeper/server/records.h"
#include "zookeeper/server/seen_tree.h"
#include "zookeeper/server/watches.h"

namespace quorate::zookeeper {

struct Reads {
    const registry::Tree& tree;
    const SeenTree& seen;
    Watches& watches;
    ConnectionId connection;
    const ClientRights& rights;
    /// Of what is different already when the client asks to be told.
    const Watches::Tell& tell;

    /// Writes what follows the header, which has the code that is returned: unknown_operation where
    /// it isn't one of these.
    Code answer(Operation operation, RecordReader& reader, RecordWriter& writer) const;

    /// Whether set_watches() does it, which may tell the client something.
    static bool tells(Operation operation) {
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
    void write_children(const Found& found, RecordWriter& writer) const;

    Code exists(RecordReader& reader, RecordWriter& writer) const;
    Code get_data(RecordReader& reader, RecordWriter& writer) const;
    Code get_access(RecordReader& reader, RecordWriter& writer) const;
    Code get_children(bool with_stat, RecordReader& reader, RecordWriter& writer) const;
    Code count_all_below(RecordReader& reader, RecordWriter& writer) const;
    Code read_several(RecordReader& reader, RecordWriter& writer) const;
    Code who_am_i(RecordWriter& writer) const;

    Code add_watch(RecordReader& reader, RecordWriter& writer) const;
    Code look_for_watch(bool remove, RecordReader& reader) const;
};

}  // namespace quorate::zookeeper
