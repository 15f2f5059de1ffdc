// Keeps apart applications that use the same group name (docs/internals/members.md, Applications).
//
//   if (!filter.accepts(frame)) return;
//
// A member with MemberOptions::application is *named*. A nameless member adopts the application of
// the named members that it knows, so that it cannot join two applications into one group.
#pragma once

#include <map>
#include <set>
#include <string>

#include "group/core/services.h"

namespace quorate::group {

class ApplicationFilter : Services {
public:
    explicit ApplicationFilter(const Services& services) : Services(services) {}

    /// Returns false if `frame` must be dropped, because its sender belongs or may belong to
    /// another application. Call it only for a frame whose sender has been authenticated.
    bool accepts(const wire::Frame& frame);
    /// Like accepts(), for a datagram. It never makes this member adopt an application, and is not
    /// remembered if the group uses keys.
    bool accepts_beacon(const wire::Header& from, const wire::Beacon& beacon);
    /// Updates FrameSender::application of a nameless member, whose named peers may have gone.
    void refresh();

private:
    bool is_nameless() const { return context_.options.member.application.empty(); }
    bool is_foreign(const wire::Header& from, const wire::Introduction& self) const;
    void remember_foreign(const wire::Header& from, const wire::Introduction& self);
    bool queries_roster();
    void adopt();

    /// The applications of a nameless member's named peers. refresh() drops those that are neither
    /// in the roster nor alive in the peer table, which bounds the size.
    std::map<MemberId, std::string> named_;
    /// The named members of other applications, whose frames without an introduction are dropped.
    std::set<MemberId> foreign_members_;
    /// Their incarnations, whose nameless members may have adopted nothing yet, each with the time
    /// of its last frame.
    std::map<IncarnationId, Nanos> foreign_incarnations_;
};

}  // namespace quorate::group
