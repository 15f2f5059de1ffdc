// Loads a server's certificate, trust store and their passwords, and reloads them when their files
// change (ServeTls::reloads).
//
//   if (const auto loaded = reloader.poll(now); loaded && *loaded) use(**loaded);
//
// Not thread-safe.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "base/time.h"
#include "zookeeper/server/tls.h"

namespace quorate::serving {

class TlsReloader {
public:
    using Loaded = Result<std::shared_ptr<const zookeeper::TlsContext>>;

    explicit TlsReloader(ServeTls settings) : settings_(std::move(settings)) {}

    /// Reads the password files, and calls TlsContext::load(). Also fails if a certificate that is
    /// not valid now would replace one that is.
    Loaded load();
    /// Returns the result of load() if a file has changed since the last attempt, or if a repeated
    /// attempt succeeds. Otherwise returns nullopt. Checks the files at most once a second.
    std::optional<Loaded> poll(base::Nanos now);

private:
    std::string stat_files() const;

    const ServeTls settings_;
    std::shared_ptr<const zookeeper::TlsContext> current_;
    std::string attempted_;  ///< the result of stat_files() before the last attempt
    base::Nanos check_at_ = base::long_ago;
    /// When to repeat a failed attempt, whose cause may have been a lack of descriptors, or the
    /// date.
    base::Nanos retry_at_ = base::never;
};

}  // namespace quorate::serving
