// The side that is written: what its servers take, who the copier is there, and each kind of
// change.
//
//   Target target(sides, options);
//   target.get_to_know();
//   target.make("/web", data, list, [](Code code) { … });
//   sides.await();
//
// Changes are only asked for; their outcome is told while the answers are awaited. In a dry run
// each is told as done at once.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>

#include "zookeeper/copying/request_limit.h"
#include "zookeeper/copying/sides.h"

namespace quorate::copying {

class Target {
public:
    using Told = std::function<void(Code)>;
    using Data = std::optional<std::string>;

    /// The child that raise_next_number() creates and removes.
    static constexpr const char* scratch_child = "/.quorate-copy";

    Target(Sides& sides, const CopyOptions& options)
        : sides_(sides), options_(options), limit_(sides) {}

    /// Asks the servers, and waits.
    void get_to_know();
    /// Makes the nodes above the top that are missing, and waits.
    void make_parents();

    /// Whether the servers are Quorate's, which can be told a node's numbers and times.
    bool takes_numbers() const { return takes_numbers_; }
    /// A list of the source's, with the identities that it is to have here.
    List translated(const List& list) const;

    // These four may wait for the servers. They change nothing, so a dry run uses them too.
    /// Returns why the servers cannot hold a node with this path and list, or nothing if they can.
    std::optional<std::string> find_objection(std::string_view path, const List& list);
    /// Returns whether a request that creates the node with that much data is short enough.
    bool fits_create(std::string_view path, std::size_t data_bytes, const List& list);
    /// Returns whether a request that sets that much data is short enough.
    bool fits_set(std::string_view path, std::size_t data_bytes);
    /// Returns whether the servers deny the copier a change of `path` that needs `right`: creating,
    /// removing, writing or administering it. Sends that change in a form that always fails.
    bool denies(std::uint8_t right, std::string_view path, const Seen& node);
    /// Forgets the rejected sizes and identities, because the servers may have been reconfigured.
    void forget_rejections();

    /// Whether the copier is known to have all of these rights.
    bool may(std::uint8_t rights, const List& list) const;
    /// The list that a node has while the copier works on it, if its own would lock the copier
    /// out. Empty: the copier has no identity.
    List working_list();

    void make(std::string_view path, const Data& data, const List& list, Told told);
    void remove(std::string_view path, std::uint32_t version, Told told);
    /// Sets the data so often that `version` grows by `steps`, which is 1 or more. Tells of each
    /// request. May wait for answers.
    void set_data(std::string_view path, const Data& data, std::uint32_t version,
                  std::uint32_t steps, const Told& told);
    void set_list(std::string_view path, const List& list, std::uint32_t access_version, Told told);
    /// Only if takes_numbers().
    void set_numbers(std::string_view path, const Seen& numbers, Told told);
    /// Makes and removes a child up to `steps` times, as often as fits into one transaction.
    void raise_next_number(std::string_view path, std::uint32_t steps, Told told);

private:
    bool accepts_identity(const std::string& identity);
    std::size_t transaction_bytes();
    /// Sends a request, also in a dry run, and waits for its outcome.
    Code call(Operation operation, std::string_view body);
    void change(Operation operation, std::string_view body, Told told,
                Link::Repeat repeat = Link::Repeat::after_a_break);

    Sides& sides_;
    const CopyOptions& options_;
    RequestLimit limit_;
    std::map<std::string, bool> accepted_identities_;
    bool takes_numbers_ = false;
    bool is_super_user_ = false;
    std::vector<std::string> identities_;  ///< logins first
    bool has_told_of_address_ = false;
};

}  // namespace quorate::copying
