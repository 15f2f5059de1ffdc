#include "group/loop/program.h"

namespace quorate::group {

class Program::Impl {};

Program::Program(Context&, const GroupState&, Leadership&, Properties&, Proposer&, Messages&,
                 StatusPublisher&) {}
Program::~Program() = default;
void Program::on_readiness() {}
void Program::on_news(std::string_view) {}
void Program::on_leader_elected(FencingToken, ElectionTrigger) {}
void Program::on_planned_stop(const char*) {}
void Program::on_turn() {}
Nanos Program::next_deadline() const { return base::never; }

}  // namespace quorate::group
