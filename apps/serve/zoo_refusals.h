// Settings of a zoo.cfg that can't be obeyed here, and must not be ignored: they say who the
// servers are, where they listen, or who is let in.
#pragma once

#include "apps/serve/zoo_settings.h"

namespace quorate::apps {

/// Refuses the first of them that is switched on. Takes those that ask for what is done anyway.
/// `serves_tls`: without it, settings of TLS concern nobody.
void refuse_what_cannot_be_obeyed(ZooSettings& settings, bool serves_tls);

/// Refuses a name that is a near miss of a setting that defines the ensemble, its data or its
/// addresses, or that restricts access, unless that setting would have no effect. Also refuses a
/// server that is defined twice. Call it before any setting is taken.
void refuse_misspelled_settings(ZooSettings& settings);

}  // namespace quorate::apps
