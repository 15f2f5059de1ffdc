// The executable's owned file descriptor.
#pragma once

#include "support/descriptor.h"

namespace quorate::apps {

/// A child of fork() inherits it, because `quorate run` passes descriptors to its children.
using Descriptor = support::BasicDescriptor<support::InheritedOnFork>;

}  // namespace quorate::apps
