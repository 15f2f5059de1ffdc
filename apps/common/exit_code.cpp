#include <iostream>

#include "apps/common/option_words.h"
#include "apps/common/subcommand.h"
#include "support/safe_text.h"

namespace quorate::apps {

ExitCode exit_code_of(const Error& error) {
    switch (error.code) {
        case ErrorCode::bad_argument:
        case ErrorCode::not_permitted:
            return exit_usage;
        case ErrorCode::cannot_bind:
            return exit_cannot_bind;
        case ErrorCode::unusable_data:
            return exit_data_dir;
        case ErrorCode::no_answer:
            return exit_no_answer;
        case ErrorCode::no_leader:
        case ErrorCode::no_quorum:
        case ErrorCode::too_large:
        case ErrorCode::would_block:
        case ErrorCode::not_coordinated:
        case ErrorCode::unknown_outcome:
        case ErrorCode::no_node:
        case ErrorCode::node_exists:
        case ErrorCode::not_empty:
        case ErrorCode::bad_version:
        case ErrorCode::no_access:
        case ErrorCode::session_lost:
        case ErrorCode::ephemeral_parent:
            return exit_not_seen;
        default:
            return exit_internal;
    }
}

std::string error_line(const std::string& who, const std::string& message) {
    // Escaping comes before shortening, because it can make the text four times as long.
    return "quorate" + (who.empty() ? "" : ' ' + who) + ": " +
           message_for_user(support::escaped(message)) + '\n';
}

void complain(const std::string& who, const std::string& sentence) {
    std::cerr << error_line(who, sentence);
}

int end_with(const std::string& who, const Result<>& done) {
    if (done) return exit_ok;
    complain(who, done.error().message);
    return exit_code_of(done.error());
}

}  // namespace quorate::apps
