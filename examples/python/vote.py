"""vote: each member has a file, and votes yes when it holds the same as the leader's. The leader asks every second;
only if all say yes, the files are taken for equal. Shows request_vote(), send_vote(), and both kinds of errors.

To try it, in three terminals:
    echo 'set point 0.8' | tee /tmp/anna.txt /tmp/bert.txt /tmp/carl.txt
    python3 examples/python/vote.py anna /tmp/anna.txt
    python3 examples/python/vote.py bert /tmp/bert.txt
    python3 examples/python/vote.py carl /tmp/carl.txt
Change a file, and see the decisions change; kill -9 one of the three. Any of them may be ../consensus.cpp instead.
The beacon brings them together, or seeds do: vote.py bert bert.txt tcp://127.0.0.1:40123
"""

import signal
import sys
import time
from contextlib import suppress
from pathlib import Path

import quorate


def say(line: str) -> None:
    print(line, flush=True)  # at once, also into a pipe


def take_part(me: quorate.Coordinator, file: Path) -> None:
    group = me.join_group("consensus", "A", size=3)
    say(f"listening at {group.status().endpoint}")

    def vote(asked: quorate.VoteRequest) -> None:
        group.send_vote(asked.poll, asked.topic == file.read_bytes())

    def show(result: quorate.VoteResult) -> None:
        # The same decisions in the same order at all members, each with its place in the log.
        counts = f"{result.yes_votes} yes and {result.no_votes} no of {result.electorate}"
        say(f"decision {result.index}: {result.outcome}, {counts}")

    def check(done: quorate.RequestDone) -> None:
        if done.error:  # the request was taken, and failed later: the leader was lost, for instance
            say(f"that failed: {done.error.message}")

    group.on_leader_elected(lambda elected: say(f"{elected.name} leads, term {elected.term}"))
    group.on_vote_request(vote)
    group.on_vote_result(show)
    group.on_request_done(check)
    group.on_refused(lambda refused: sys.exit(refused.reason))  # an exception in a handler comes out of dispatch()

    next_vote = time.monotonic()
    while True:
        me.dispatch(0.05)
        if time.monotonic() >= next_vote and group.am_leader():
            next_vote = time.monotonic() + 1
            try:
                group.request_vote(file.read_bytes(), kind=quorate.Voting.consensus, timeout=5.0)
            except quorate.Error as error:  # the request wasn't taken: a topic has 64 KiB at most, for instance
                say(f"can't ask: {error.message}")


if __name__ == "__main__":
    if len(sys.argv) < 3:
        sys.exit("usage: vote.py NAME FILE [SEED...]")
    name, path, *seeds = sys.argv[1:]
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # as Ctrl-C
    # A leader that doesn't dispatch for a second is replaced.
    options = quorate.CoordinatorOptions(component=name, seeds=seeds, component_timeout=1.0)
    if seeds:
        options.beacon = ""
    with suppress(KeyboardInterrupt), quorate.Coordinator(options) as coordinator:  # it leaves the group at the end
        take_part(coordinator, Path(path))
