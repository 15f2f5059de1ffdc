#include "base/check.h"

#include <atomic>
#include <cstdio>
#include <cstdlib>

#include "base/misuse.h"

namespace quorate::base {

namespace {
std::atomic<CheckHandler> handler{nullptr};

[[noreturn]] void stop(std::string_view where, std::string_view what, const char* line) {
    if (CheckHandler set = handler.load()) set(where, what);
    std::fprintf(stderr, "quorate: %s\n", line);
    std::abort();
}
}  // namespace

void check_failed(const char* file, int line, const char* condition, const std::string& what) {
    const std::string where = std::string(file) + ":" + std::to_string(line);
    const std::string sentence = std::string(condition) + ": " + what;
    stop(where, sentence, ("broken invariant at " + where + ": " + sentence).c_str());
}

void out_of_memory(const char* what) {
    stop("operator new", what, what);
}

void misused(const std::string& where, const std::string& what) {
    stop(where, what, what.c_str());
}

}  // namespace quorate::base

quorate::CheckHandler quorate::set_check_handler(CheckHandler handler) {
    return base::handler.exchange(handler);
}
