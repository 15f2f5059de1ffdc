#include "group/core/audit_log.h"

#include "base/text.h"
#include "group/core/context.h"

namespace quorate::group {

void AuditLog::record_join(const Origin& origin, const std::string& name) {
    write(origin, "admitting member " + base::quote_for_log(name), true);
}

void AuditLog::write(const Origin& origin, const std::string& action, bool is_join) {
    if (!context_.logs(LogModule::group, LogLevel::info)) return;
    Budget& budget =
        budgets_.try_emplace({origin.key, is_join}, Budget{context_.now() + period}).first->second;
    budget.last_origin =
        " (" + (origin.key ? "key file " + base::quote_for_log(origin.key_file) : "no key") +
        ", from " + (origin.address.empty() ? "an unknown address" : origin.address) + ')';
    if (++budget.actions <= lines_per_period)
        context_.log(LogModule::group, LogLevel::info, action + budget.last_origin);
}

void AuditLog::on_heartbeat() {
    std::erase_if(budgets_, [this](const auto& entry) {
        const Budget& budget = entry.second;
        if (context_.now() < budget.ends_at) return false;
        if (budget.actions > lines_per_period) {
            context_.log(LogModule::group, LogLevel::info,
                         "did not log " + std::to_string(budget.actions - lines_per_period) +
                             " further actions of the last minute" + budget.last_origin);
        }
        return true;
    });
}

}  // namespace quorate::group
