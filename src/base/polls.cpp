#include "quorate/polls.h"

namespace quorate {

std::string_view to_string(PollAnswer answer) {
    switch (answer) {
        case PollAnswer::none:
            return "none";
        case PollAnswer::yes:
            return "yes";
        case PollAnswer::no:
            return "no";
        case PollAnswer::unsynchronised:
            return "unsynchronised";
        case PollAnswer::gone:
            return "gone";
    }
    return "unknown";
}

std::string_view to_string(ActionFate fate) {
    switch (fate) {
        case ActionFate::none:
            return "none";
        case ActionFate::armed:
            return "armed";
        case ActionFate::done:
            return "done";
        case ActionFate::missed:
            return "missed";
        case ActionFate::cancelled:
            return "cancelled";
    }
    return "unknown";
}

}  // namespace quorate
