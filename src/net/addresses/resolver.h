// Host names to addresses without blocking: the system's resolver may take many seconds. So each
// name is looked up in a short-lived thread of its own.
//
// One thread, the owner's; no call of a Resolver blocks.
//
//   Resolver resolver;
//   auto addresses = resolver.look_up({"relay-7", 5555});  // none yet
//   … when wake_fd() is readable:  resolver.collect();     // now, or it can't be resolved
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/time.h"
#include "net/addresses/address.h"

namespace quorate::net {

/// Asks at once, and blocks until the system has answered: for who can wait. The one of a name's
/// addresses to listen on: others reach it, if they reach any. Nothing: it can't be resolved.
std::optional<SocketAddress> resolve_blocking(const std::string& host);
/// Likewise, all of them, as Resolver::look_up() gives them.
std::vector<SocketAddress> resolve_all_blocking(const HostPort& where);
/// The host that `listen` names, in digits; as it is where it is an interface, a wildcard or no
/// name that anybody knows. Blocks if it is a name.
std::string listening_host(const std::string& listen);

class Resolver {
public:
    /// So many names at most: they come from the network. One more takes the place of another that
    /// nobody has wanted for long.
    explicit Resolver(std::size_t most = 1024);

    /// The addresses as far as they are known, IPv4 before IPv6: digits at once; names once looked
    /// up, and again after 10 s (the old answer is good until then); a link-local address without
    /// its interface on each interface that this host has. None: not known yet, or not now; ask
    /// again later.
    std::vector<SocketAddress> look_up(const HostPort& where);
    /// Readable when look-ups have ended; -1 before the first, or if the system had none to give.
    int wake_fd() const;
    /// Takes in the look-ups that have ended. False: there were none.
    bool collect();

    static constexpr int max_threads = 8;
    /// A name may stand for many hosts, but who answers for it is not always a friend.
    static constexpr std::size_t max_addresses = 64;

private:
    struct Shared;  // outlives the Resolver while a look-up is still under way
    struct Name {
        std::vector<SocketAddress> addresses;
        base::Nanos asked = base::long_ago;
        bool asking = false;
        std::uint64_t wanted = 0;  // when it was asked for last, counted in wishes
    };
    bool make_room();
    void ask(const std::string& host, Name& name);

    const std::size_t most_;
    std::shared_ptr<Shared> shared_;
    std::map<std::string, Name> names_;
    std::uint64_t wishes_ = 0;
    int threads_ = 0;
};

}  // namespace quorate::net
