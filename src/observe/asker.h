// Questions to running members, to several at a time: asked again until each has its answer, or a
// sentence that says why there is none.
//
//   Asker asker(options);
//   asker.begin("tcp://10.0.0.7:5601", {.subject = wire::Inspect::Subject::status});
//   while (asker.under_way() > 0) {
//       for (const Asker::Outcome& outcome : asker.wait(base::never)) use(outcome);
//   }
//
// One thread. begin() may ask a name server; wait() and ask() block.
#pragma once

#include <list>
#include <map>
#include <memory>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "net/transport/tcp_transport.h"
#include "quorate/inspector.h"
#include "wire/frame.h"

namespace quorate::observe {

/// By which an answer is known, and who asked.
std::uint64_t random_number();

class Asker {
public:
    /// Takes `listen`, `timeout`, `security` and `group` from them.
    explicit Asker(InspectorOptions options);
    ~Asker();

    struct Answer {
        wire::Header from;
        wire::Inspection said;
    };
    struct Outcome {
        std::string endpoint;
        Result<Answer> answer;
    };

    /// Binds the address where the member at `endpoint` is to answer, unless that is bound.
    Result<net::TcpTransport*> reach(const std::string& endpoint);
    /// Exactly one Outcome follows, within the timeout. Errors: those of reach().
    Result<> begin(const std::string& endpoint, wire::Inspect question);
    /// Until there are outcomes, one of `others` (descriptors) may be read, or `until` has come.
    /// May return sooner.
    std::vector<Outcome> wait(base::Nanos until, std::span<const int> others = {});
    std::size_t under_way() const { return questions_.size(); }

    /// One question by itself. Those under way are given up.
    Result<Answer> ask(const std::string& endpoint, wire::Inspect question);
    /// Gives up the questions under way, and the links to all but that member.
    void stay_with(const std::string& endpoint);

private:
    struct Question {
        std::string endpoint;
        net::TcpTransport* transport = nullptr;
        wire::Inspect asked;
        base::Nanos ask_at{};
        base::Nanos probe_at{};
        base::Nanos offer_at{};  ///< a way back
        base::Nanos deadline{};
        std::optional<Answer> answer = {};
        bool refused = false;          ///< nobody listens there
        bool other_version = false;    ///< who answers speaks another version of the protocol
        std::string other_group = {};  ///< that answers there instead
        std::string of_keys = {};  ///< why keys keep the two apart; empty: they don't, or not known
    };

    void send_what_is_due(Question& question, base::Nanos now);
    void send(const Question& question, const std::string& group, const wire::Inspect& asked);
    void sleep(base::Nanos longest, std::span<const int> others);
    void take(const io::TransportEvent& event);
    void take_frame(const Payload& bytes);
    Result<Answer> end(Question& question);
    Error no_answer(const Question& question) const;

    const InspectorOptions options_;
    const MemberId self_;
    /// By where they listen: members on several networks answer at several addresses.
    std::map<std::string, std::unique_ptr<net::TcpTransport>> transports_;
    std::map<std::string, net::TcpTransport*> ways_;  ///< by the member's endpoint
    std::set<std::string> answering_;                 ///< members that answered their last question
    std::list<Question> questions_;
};

}  // namespace quorate::observe
