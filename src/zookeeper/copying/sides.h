// The two ensembles of a copy: how a node is read at either, and how their answers are awaited.
//
//   sides.from.read_list("/web", seen);
//   if (!sides.await()) return *sides.failure;
//
// A path here begins at the top of what is copied: "" is that node, "/web" a child of it.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "quorate/registry_copy.h"
#include "registry/access.h"
#include "zookeeper/copying/link.h"

namespace quorate::copying {

using List = std::vector<registry::Access>;

/// A node as one side shows it.
struct Seen {
    Code code = Code::no_node;  ///< of the first read that failed
    List list;
    std::optional<std::string> data;
    std::vector<std::string> children;  ///< sorted
    std::int64_t created_at = 0;
    std::int64_t children_at = 0;
    std::int64_t created_ms = 0;
    std::int64_t changed_ms = 0;
    std::uint32_t version = 0;
    std::uint32_t access_version = 0;
    std::uint32_t next_number = 0;  ///< of a sequential child: how many children were ever made
    std::uint32_t data_bytes = 0;
    std::uint32_t child_count = 0;
    bool is_ephemeral = false;
    bool is_torn = false;  ///< it was removed and made again between two reads

    bool is_there() const { return code == Code::ok; }
    bool is_unreadable() const { return code != Code::ok && code != Code::no_node; }
};

/// Where a side is.
struct Place {
    std::vector<base::HostPort> servers;
    std::string top;  ///< the chroot and the path together; empty: the root

    /// Errors: bad_argument.
    static Result<Place> parse(const std::string& servers, const std::string& path);
};

/// Whether a path from the ensemble's root is /zookeeper or below it.
bool is_the_servers_own(std::string_view path);

class Side {
public:
    Side(std::string name, const Place& place, const CopySide& options)
        : link(std::move(name), place.servers, options.logins), top(place.top) {}

    /// From the ensemble's root.
    std::string whole(std::string_view path) const;
    /// A request's body, which begins with that path.
    std::string body_for(std::string_view path) const;

    /// These ask; `into` is filled while the answers are awaited. The list comes first, and brings
    /// all numbers. Data and children bring those again that have to fit them.
    void read_list(std::string_view path, Seen& into);
    void read_data(std::string_view path, Seen& into);
    void read_children(std::string_view path, Seen& into);
    /// The numbers alone. A failure leaves `into` as it is.
    void read_numbers(std::string_view path, Seen& into, std::function<void(Code)> failed) {
        read_numbers_at(whole(path), into, std::move(failed));
    }
    /// The same by a path from the ensemble's root.
    void read_numbers_at(std::string_view path, Seen& into, std::function<void(Code)> failed);

    Link link;
    const std::string top;
};

class Sides {
public:
    Sides(const Place& source, const Place& target, const CopyOptions& options);

    /// Until all is answered. False: `failure` is set. From then on no answer is told, so that what
    /// waits for one may be destroyed.
    bool await();
    /// Lets both links work for a tenth of a second at most.
    void turn();
    void tell(const CopyNews& news) const;

    Side from;
    Side to;
    std::optional<Error> failure;

private:
    const CopyOptions& options_;
};

}  // namespace quorate::copying
