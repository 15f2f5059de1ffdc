// Implements ZMTP's NULL mechanism: no authentication or encryption. Each side sends READY at once.
#pragma once

#include "net/transport/zmtp.h"

namespace quorate::net {

class NullMechanism final : public zmtp::Mechanism {
public:
    explicit NullMechanism(bool dials) : dials_(dials) {}

    std::string_view name() const override { return "NULL"; }
    std::string begin() override {
        return std::string(ready) + zmtp::properties_of(dials_, listener_has_channels);
    }
    State take(std::string_view command, std::string& /*answer*/) override {
        if (command.starts_with("\5ERROR")) return State::refused;
        if (!command.starts_with(ready)) return State::incomplete;  // skip other commands
        command.remove_prefix(ready.size());
        if (dials_) listener_has_channels = zmtp::announces_channels(command);
        return zmtp::are_properties_of(command, !dials_) ? State::whole : State::broken;
    }

private:
    static constexpr std::string_view ready = "\5READY";
    const bool dials_;
};

}  // namespace quorate::net
