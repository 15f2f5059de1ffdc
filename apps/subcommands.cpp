#include "apps/subcommands.h"

namespace quorate::apps {

namespace {

constexpr Subcommand subcommand_table[] = {
    {"member", "join a group as one member, driven by standard input", member_command,
     member_manual},
    {"run", "run a program at one member at a time: a hot standby", run_command, run_manual},
    {"demo", "watch a group live: founding, votes, the leader killed, its replacement",
     demo_command, demo_manual},
    {"keygen", "make a key pair for a member, or a deployment's token", keygen_command,
     keygen_manual},
    {"groups", "list the groups that run here, with their members", groups_command, groups_manual},
    {"status", "ask a running member how its group is", status_command, status_manual},
    {"members", "ask a running member who is in its group", members_command, members_manual},
    {"watch", "tell what changes in a running member's group, as it does", watch_command,
     watch_manual},
    {"elections", "ask a running member for the elections it saw: why, who voted how, how long",
     elections_command, elections_manual},
    {"page", "serve a live page of a running group, for a browser", page_command, page_manual},
    {"registry", "read and change the named data that a running member's group holds",
     registry_command, registry_manual},
    {"serve", "serve ZooKeeper's clients in place of a server of its own", serve_command,
     serve_manual},
    {"doctor", "look whether this machine and its network are fit for a member", doctor_command,
     doctor_manual},
    {"inspect", "tell what a durable member has kept in its data directory", inspect_command,
     inspect_manual},
    {"repair", "let a member whose data directory is damaged come back from the others",
     repair_command, repair_manual},
    {"recover", "make a new group of what one member has, when most are lost for good",
     recover_command, recover_manual},
    {"bench", "measure one thing beside its baseline in the same run", bench_command, bench_manual},
};

}  // namespace

std::span<const Subcommand> subcommands() {
    return subcommand_table;
}

}  // namespace quorate::apps
