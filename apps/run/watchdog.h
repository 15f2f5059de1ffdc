// A program's signs of life, heard as a service manager hears them: sd_notify(3). One for each
// start of the program, so that no word of a former one counts.
#pragma once

#include "run/processes.h"

namespace quorate::apps {

class Watchdog {
public:
    Watchdog(Duration start_within, Duration alive_within);

    /// What tells the program where to show life, and how often.
    Job::Variables variables() const;
    int descriptor() const { return socket_.get(); }
    /// Takes what has come. Never waits.
    void listen();
    /// boot_time(): from then on the program counts as hung.
    Duration deadline() const { return deadline_; }

private:
    Descriptor socket_;
    std::string address_;
    Duration alive_within_;
    Duration deadline_;
};

}  // namespace quorate::apps
