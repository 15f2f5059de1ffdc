#include "quorate/result.h"

#include "base/misuse.h"

namespace quorate {

namespace detail {

void bad_result_access(const Error* error) {
    const std::string where = "quorate::Result";
    if (error == nullptr) {
        base::misused(where, "error() was called on a successful Result");
    }
    base::misused(where, "the program accessed the value of a failed Result: " +
                             std::string(to_string(error->code)) + ": " + error->message);
}

}  // namespace detail

}  // namespace quorate
