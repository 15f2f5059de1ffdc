// Rejects zoo.cfg settings that this server does not support and cannot safely ignore, because they
// define the servers, their addresses or access control.
#pragma once

#include "apps/serve/zoo_settings.h"

namespace quorate::apps {

/// Consumes the settings that this server cannot safely ignore and does not support, such as
/// sslQuorum. Records an error in `settings` for the first whose value requests behaviour that this
/// server lacks. Skips the ssl.* settings unless `serves_tls` is true.
void refuse_what_cannot_be_obeyed(ZooSettings& settings, bool serves_tls);

/// Records an error in `settings` for a misspelling of a critical setting: one that defines the
/// ensemble, its data or its addresses, or that restricts access. A misspelling is tolerated if
/// correcting it would have no effect. Also records an error if a server.N is set to two different
/// values. Must be called before any setting is consumed.
void refuse_misspelled_settings(ZooSettings& settings);

}  // namespace quorate::apps
