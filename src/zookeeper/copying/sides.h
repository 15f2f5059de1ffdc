// The source and target ensembles of a copy: reads znodes from either, and waits for the responses.
//
//   sides.from.read_list("/web", seen);
//   if (!sides.await()) return *sides.failure;
//
// Paths are relative to the root of the copied subtree: "" is that root and "/web" is a child of
// it.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "quorate/registry_copy.h"
#include "registry/access.h"
#include "zookeeper/copying/link.h"

namespace quorate::copying {

using Acl = std::vector<registry::Access>;

/// A znode as read from one ensemble.
struct ZnodeState {
    /// The result of the reads so far: `ok`, or the first error. It is `no_node` before any read.
    /// Side::read_numbers() and Side::read_numbers_at() do not change it.
    Code code = Code::no_node;
    Acl list;
    std::optional<std::string> data;
    std::vector<std::string> children;  ///< The children's names, sorted.
    std::int64_t created_at = 0;
    std::int64_t children_at = 0;
    std::int64_t created_ms = 0;
    std::int64_t changed_ms = 0;
    std::uint32_t version = 0;
    std::uint32_t access_version = 0;
    /// The next sequential child's suffix, which equals the number of children ever created.
    std::uint32_t next_number = 0;
    std::uint32_t data_bytes = 0;
    std::uint32_t child_count = 0;
    bool is_ephemeral = false;
    bool is_torn = false;  ///< True if the znode was deleted and recreated between two reads.

    bool is_there() const { return code == Code::ok; }
    bool is_unreadable() const { return code != Code::ok && code != Code::no_node; }
};

/// The location of the source or the target: an ensemble's servers and a subtree.
struct Location {
    std::vector<base::HostPort> servers;
    std::string top;  ///< The chroot joined with the copied path; empty for the ensemble's root.

    /// Parses "HOST:PORT,...[/CHROOT]" and a path. Returns bad_argument if either is invalid, or if
    /// the resulting subtree is /zookeeper or lies under it.
    static Result<Location> parse(const std::string& servers, const std::string& path);
};

/// Returns true if the absolute path `path` is /zookeeper or lies under it.
bool is_reserved_path(std::string_view path);
/// Returns the start of a request body: the encoded absolute `path`.
std::string body_at(std::string_view path);

class Side {
public:
    Side(std::string name, const Location& place, const CopySide& options)
        : link(std::move(name), place.servers, options.logins), top(place.top) {}

    /// Converts a path in the copied subtree to an absolute path in the ensemble.
    std::string whole(std::string_view path) const;
    /// Returns the start of a request body: the encoded absolute form of `path`.
    std::string body_for(std::string_view path) const { return body_at(whole(path)); }

    /// These functions queue a read, and Sides::await() stores the response in `into`. Call
    /// read_list() first: it reads the ACL and the whole Stat. read_data() reads the data, and
    /// refreshes `version` and `changed_ms`. read_children() reads the children's names, and
    /// refreshes `next_number`.
    void read_list(std::string_view path, ZnodeState& into);
    void read_data(std::string_view path, ZnodeState& into);
    void read_children(std::string_view path, ZnodeState& into);
    /// Queues a read of the Stat only. On failure, calls `failed` and leaves `into` unchanged.
    void read_numbers(std::string_view path, ZnodeState& into, std::function<void(Code)> failed) {
        read_numbers_at(whole(path), into, std::move(failed));
    }
    /// Like read_numbers(), but takes an absolute path.
    void read_numbers_at(std::string_view path, ZnodeState& into, std::function<void(Code)> failed);

    Link link;
    const std::string top;
};

class Sides {
public:
    Sides(const Location& source, const Location& target, const CopyOptions& options);

    /// Waits for the responses to all requests. Returns false if `failure` is set. After a failure
    /// no more callbacks run, so the objects that they refer to may be destroyed.
    bool await();
    /// Performs I/O on both links, and sets `failure` if a link has failed. Waits for at most 100
    /// ms, plus the time to resolve host names.
    void turn();
    void report(const CopyNews& news) const;

    Side from;
    Side to;
    std::optional<Error> failure;

private:
    const CopyOptions& options_;
};

}  // namespace quorate::copying
