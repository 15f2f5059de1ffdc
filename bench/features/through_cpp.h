// The operations of the C++ interface, by area.
#pragma once

#include "bench/features/interfaces.h"

namespace quorate::bench::features {

Operations<Group> cpp_registry_operations();
Operations<Group> cpp_recipe_operations();

}  // namespace quorate::bench::features
