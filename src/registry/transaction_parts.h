// The private contents of the public class quorate::Transaction.
#pragma once

#include <vector>

#include "quorate/registry.h"
#include "registry/changes.h"

namespace quorate {

struct Transaction::Parts {
    std::vector<registry::Part> all;
};

}  // namespace quorate
