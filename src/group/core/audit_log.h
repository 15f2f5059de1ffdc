// Logs what external clients and joining members do, at the level info, with the key and the
// address behind each action (docs/how-to/security.md).
//
//   context.audit.record_join(sender.origin_of(id), name);
//
// Each key has one budget of lines for joins, and one for other actions. A flood therefore neither
// fills the log nor hides the actions of other keys. Without keys, all peers share two budgets.
#pragma once

#include <map>
#include <string>

#include "base/public_key.h"
#include "base/time.h"

namespace quorate::group {

struct Context;

/// The sender of a frame, as this member's transport has identified it.
struct Origin {
    base::PublicKey key = {};   ///< empty if the group has no keys
    std::string key_file = {};  ///< relative to the directory of authorized keys
    std::string address = {};   ///< the host that opened the connection; empty if unknown
    bool read_only = false;
};

class AuditLog {
public:
    static constexpr std::size_t lines_per_period = 100;
    static constexpr base::Nanos period = std::chrono::minutes(1);

    explicit AuditLog(const Context& context) : context_(context) {}

    /// Logs `action` and its origin, or only counts it if the key's budget is spent. The caller
    /// must quote all external text in `action`.
    void record(const Origin& origin, const std::string& action) { write(origin, action, false); }
    /// Records that this member admits the member `name`.
    void record_join(const Origin& origin, const std::string& name);
    /// Renews each budget whose period has ended, and logs how many of its lines were omitted.
    void on_heartbeat();

private:
    struct Budget {
        base::Nanos ends_at{};
        std::size_t actions = 0;
        std::string last_origin = {};
    };

    void write(const Origin& origin, const std::string& action, bool is_join);

    const Context& context_;
    std::map<std::pair<base::PublicKey, bool>, Budget> budgets_;  ///< by key and `is_join`
};

}  // namespace quorate::group
