// Rejects zoo.cfg settings that this server does not support and cannot safely ignore, because they
// define the servers, their addresses or access control.
#pragma once

#include "apps/serve/zoo_settings.h"

namespace quorate::apps {

/// Consumes all unsupported settings, and records an error in `settings` for the first whose value
/// would change the server's behaviour. Skips the TLS settings unless `serves_tls` is true.
void refuse_what_cannot_be_obeyed(ZooSettings& settings, bool serves_tls);

/// Records an error for a misspelling of a setting that defines the ensemble, its data or its
/// addresses, or that restricts access, unless that setting would have no effect. Also rejects a
/// server that is defined twice. Must be called before any setting is consumed.
void refuse_misspelled_settings(ZooSettings& settings);

}  // namespace quorate::apps
