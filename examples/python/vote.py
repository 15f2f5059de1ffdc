"""vote: each member has a file, and votes yes if its contents match the leader's file. The leader requests a vote every
second, which passes only if all members vote yes. Demonstrates request_vote(), send_vote(), and the handling of both
immediate and asynchronous errors.

To try it, in three terminals:
    echo 'set point 0.8' | tee /tmp/anna.txt /tmp/bert.txt /tmp/carl.txt
    python3 examples/python/vote.py anna /tmp/anna.txt
    python3 examples/python/vote.py bert /tmp/bert.txt
    python3 examples/python/vote.py carl /tmp/carl.txt
Edit a file to see the decisions change, or kill -9 one of the three. Any member can be replaced by ../consensus.cpp.
The members find each other through the beacon, or through a seed address: vote.py bert bert.txt tcp://127.0.0.1:40123
"""

import signal
import sys
import time
from contextlib import suppress
from pathlib import Path

import quorate


def say(line: str) -> None:
    print(line, flush=True)  # flush even if stdout is a pipe


def take_part(me: quorate.Coordinator, file: Path) -> None:
    group = me.join_group("consensus", "A", size=3)
    say(f"listening at {group.status().endpoint}")

    def vote(asked: quorate.VoteRequest) -> None:
        group.send_vote(asked.poll, asked.topic == file.read_bytes())

    def show(result: quorate.VoteResult) -> None:
        # All members see the same decisions in the same order. `index` is the decision's log index.
        counts = f"{result.yes_votes} yes and {result.no_votes} no of {result.electorate}"
        absent = f", {result.absent} absent" if result.absent else ""
        say(f"decision {result.index}: {result.outcome}, {counts}{absent}")

    def check(done: quorate.RequestDone) -> None:
        if done.error:  # the request was accepted but failed later, for example because the leader was lost
            say(f"request failed: {done.error.message}")

    group.on_leader_elected(lambda elected: say(f"{elected.name} leads, term {elected.term}"))
    group.on_vote_request(vote)
    group.on_vote_result(show)
    group.on_request_done(check)
    group.on_refused(lambda refused: sys.exit(refused.reason))  # a handler's exception propagates from dispatch()

    next_vote = time.monotonic()
    while True:
        me.dispatch(0.05)
        if time.monotonic() >= next_vote and group.am_leader():
            next_vote = time.monotonic() + 1
            try:
                group.request_vote(file.read_bytes(), kind=quorate.Voting.consensus, timeout=5.0)
            except quorate.Error as error:  # rejected immediately, for example because the topic exceeds 64 KiB
                say(f"cannot request a vote: {error.message}")


if __name__ == "__main__":
    if len(sys.argv) < 3:
        sys.exit("usage: vote.py NAME FILE [SEED...]")
    name, path, *seeds = sys.argv[1:]
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # treat SIGTERM like Ctrl-C
    options = quorate.CoordinatorOptions(component=name, seeds=seeds)
    if seeds:
        options.beacon = ""
    with suppress(KeyboardInterrupt), quorate.Coordinator(options) as coordinator:  # leaves the group on exit
        take_part(coordinator, Path(path))
