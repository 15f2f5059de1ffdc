// An examination's two sockets on the beacon: one says that it is there, and the other hears that,
// and everybody else. One thread; no call blocks.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "net/beacon/beacon.h"
#include "net/diagnostics/tcp_trials.h"
#include "wire/bundle.h"

namespace quorate::net {

class Hearing {
public:
    Hearing(const BeaconPlace& place, MemberId id);

    /// From now on it tells other examinations how to get to this one.
    void tell(const std::string& endpoint, const base::PublicKey& key);

    /// Speaks if it is time, and returns who was heard since the last call and can be dialled.
    std::vector<Heard> go_on(base::Nanos now);

    bool heard_itself() const { return heard_itself_; }
    /// In words.
    const std::set<std::string>& others() const { return names_; }
    std::size_t count() const { return others_.size(); }
    std::string interface() const { return mouth_.interface(); }
    bool spans_networks() const { return ear_.spans_networks(); }
    /// If so, this host's address where another host was heard first; empty: none was.
    const std::string& heard_at() const { return heard_at_; }
    bool lacks_network() const { return mouth_.lacks_network(); }
    const std::string& problem() const {
        return mouth_.problem().empty() ? ear_.problem() : mouth_.problem();
    }

private:
    void take(const wire::Announcement& other, std::vector<Heard>& heard);

    Beacon mouth_;
    Beacon ear_;
    MemberId id_;
    std::string frame_;
    std::string heard_at_;
    base::Nanos say_at_ = base::long_ago;
    bool heard_itself_ = false;
    std::set<MemberId> others_;
    std::set<std::string> names_;
};

}  // namespace quorate::net
