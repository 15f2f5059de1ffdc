#include "quorate/recipes/update.h"

#include <memory>
#include <utility>

#include "recipes/until_known.h"
#include "support/number.h"

namespace quorate {

void update(Registry& registry, const std::string& path, const Edit& edit, const Completion& done) {
    const Node node = registry.find(path);
    // Read these before calling `edit`, which may await() and invalidate `node`.
    const bool exists = node.exists();
    const std::uint32_t version = node.version();
    const std::optional<std::string> data = edit(std::string(node.data()));
    if (!data) {
        if (done) done(RequestDone{});
        return;
    }
    // The write is conditional on the version that was edited, so retries apply it at most once.
    const Transaction write = exists ? Transaction{}.set(path, *data, version)
                                     : Transaction{}.create(path, *data, {.make_parents = true});
    recipes::retry_until_known(registry, write, recipes::RetryLimit::brief,
                               [&registry, path, edit, done](const RequestDone& outcome) {
                                   if (recipes::lost_race(outcome)) {
                                       return update(registry, path, edit, done);
                                   }
                                   if (done) done(outcome);
                               });
}

void add(Registry& registry, const std::string& path, std::int64_t amount,
         const std::function<void(Result<std::int64_t> sum)>& done) {
    const auto sum = std::make_shared<std::optional<std::int64_t>>();
    const auto edit = [sum, amount](const std::string& data) -> std::optional<std::string> {
        *sum = data.empty() ? 0 : support::parse_number<std::int64_t>(data);
        if (*sum && __builtin_add_overflow(**sum, amount, &**sum)) sum->reset();
        if (!*sum) return std::nullopt;
        return std::to_string(**sum);
    };
    update(registry, path, edit, [sum, path, done](const RequestDone& outcome) {
        if (!done) return;
        if (outcome.error) return done(*outcome.error);
        if (!*sum)
            return done(Error{ErrorCode::bad_argument,
                              "cannot add to " + path +
                                  ": its data is not an integer, or the sum overflows 64 bits"});
        done(**sum);
    });
}

}  // namespace quorate
