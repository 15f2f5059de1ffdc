#include "quorate/recipes/update.h"

#include <charconv>
#include <memory>
#include <utility>

#include "recipes/until_known.h"

namespace quorate {

namespace {

std::optional<std::int64_t> number_in(std::string_view text) {
    if (text.empty()) return 0;
    std::int64_t number = 0;
    const auto [end, problem] = std::from_chars(text.data(), text.data() + text.size(), number);
    if (problem != std::errc() || end != text.data() + text.size()) return std::nullopt;
    return number;
}

}  // namespace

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
    const auto write = [&registry, path, data = *data, exists, version](Completion then) {
        return exists ? registry.set(path, data, version, std::move(then))
                      : registry.create(path, data, {.make_parents = true}, std::move(then));
    };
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
        *sum = number_in(data);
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
