// Tries TCP between this host and others, for an examination: both directions, with short packets
// and with long ones. Each endpoint is tried once, however many groups listen there.
//
// The way out is tried by a TrialCall. The way in needs somebody who dials: so the trials listen
// where the member would, and ask what `quorate status` asks. A member answers over a connection of
// its own, first with something short, then with something long. Other examinations answer alike.
//
//   TcpTrials trials(transport.get(), id);
//   trials.tell(transport->endpoint());
//   trials.add_seed("tcp://10.0.0.8:5600", now);
//   while (!trials.are_over(now)) trials.go_on(false);
//   judge_trials(trials, options, findings);
//
// One thread.
#pragma once

#include <deque>
#include <optional>
#include <string>

#include "net/addresses/resolver.h"
#include "net/diagnostics/trial_call.h"
#include "net/transport/tcp_transport.h"
#include "wire/frame.h"

namespace quorate::net {

/// No group is called so by anybody else; members hand it on to nobody.
inline constexpr const char* doctors_group = "quorate.doctor";

/// Somebody who is there now.
struct Heard {
    std::string name;  ///< for people; empty: not known
    std::string endpoint;
    base::PublicKey key = {};
    bool examination = false;
};

/// What is known of the ways to one endpoint and back.
struct Trial {
    Heard who;
    bool seed = false;
    bool itself = false;  ///< the endpoint leads to this very examination
    base::Nanos begun{};
    std::optional<base::Nanos> heard_at = {};  ///< last; nothing: a seed, which need not be up

    std::optional<TrialCall> call = {};  ///< none: its name has not been resolved
    base::Nanos refused_at = base::never;
    bool refused_alive = false;  ///< it was heard after a refusal, and has refused again

    Passage short_in = Passage::untried;
    Passage long_in = Passage::untried;
    std::string not_asked = {};  ///< why it can't be asked to dial; a clause

    bool long_asked = false;
    // while a question is under way:
    base::Nanos asked_at{};
    base::Nanos due{};
    std::size_t answers_wanted = 0;
    std::size_t bytes_answered = 0;
    // of another examination, which needs this one for its own trial:
    base::Nanos needed_until = base::long_ago;
    std::optional<wire::Frame> long_answer = {};  ///< that is still to be sent
};

class TcpTrials {
public:
    /// Each takes up to three file descriptors, and all are tried at once.
    static constexpr std::size_t most = 200;

    /// `transport` listens where the member would; null: that can't be had, so only the way out is
    /// tried. `id`: this examination's.
    TcpTrials(TcpTransport* transport, MemberId id) : transport_(transport), id_(id) {}

    /// Where the others are asked to connect to; to be called before the first go_on() that has
    /// anybody to ask.
    void tell(const std::string& endpoint) { endpoint_ = endpoint; }
    const std::string& endpoint() const { return endpoint_; }

    void add_seed(const std::string& endpoint, base::Nanos now);
    /// `is_wanted`: false if only what is being tried already is of interest.
    void hear(const Heard& who, bool is_wanted, base::Nanos now);
    /// Blocks for up to 10 ms. `seeds_may_come`: those that refuse are dialled again.
    void go_on(bool seeds_may_come);
    bool are_over(base::Nanos now) const;

    const std::deque<Trial>& all() const { return trials_; }
    /// How many others have greeted, or have dialled.
    std::size_t met() const;
    /// There were more endpoints than `most`.
    bool left_some_out() const { return left_some_out_; }

private:
    Trial* find(const std::string& endpoint);
    Trial* add(const Heard& who, base::Nanos now);
    void try_out(Trial& trial, bool seeds_may_come, base::Nanos now);
    void send_long_answer(Trial& trial, base::Nanos now);
    void try_in(Trial& trial, std::size_t number, base::Nanos now);
    std::string find_obstacle(const Trial& trial) const;
    void ask(Trial& trial, std::size_t number, std::size_t times, base::Nanos now);
    void take(const io::TransportEvent& event, base::Nanos now);
    void take_answer(std::size_t number, bool is_long, std::size_t bytes, base::Nanos now);
    void answer(MemberId asker, const wire::Inspect& question, base::Nanos now);

    TcpTransport* transport_;
    MemberId id_;
    std::string endpoint_;
    Resolver resolver_;
    std::deque<Trial> trials_;
    bool left_some_out_ = false;
};

}  // namespace quorate::net
