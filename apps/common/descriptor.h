// The RAII file descriptor type that the quorate executable uses.
#pragma once

#include "support/descriptor.h"

namespace quorate::apps {

/// Owns a file descriptor. The descriptor stays usable in a child of fork(), because `quorate run`
/// passes descriptors to its children.
using Descriptor = support::BasicDescriptor<support::InheritedOnFork>;

}  // namespace quorate::apps
