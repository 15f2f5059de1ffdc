// The RAII file descriptor type that the quorate executable uses.
#pragma once

#include "support/descriptor.h"

namespace quorate::apps {

/// Owns a file descriptor that stays usable in a child of fork(). `quorate run` relies on this to
/// pass descriptors to its children.
using Descriptor = support::BasicDescriptor<support::InheritedOnFork>;

}  // namespace quorate::apps
