"""Tests `quorate registry copy` at the servers' size limits, and checks that --dry-run predicts its failures.

Usage: copy_limits.py [NAME...]      only the tests whose names contain one of these"""

import sys

import servers
import wire
from moving import (ALL, AS_SUPER, READ, SEQUENTIAL, TIMES, WRITTEN, Running, Tree, assert_same, copy, digest,
                    file_with, named_in)
from servers import await_that

LONGEST_REQUEST = 1_048_575
SET_OVERHEAD, CREATE_OVERHEAD = 20, 47  # bytes besides path and data; create uses the open ACL


def fill(tree: Tree, path: str, size: int | None = None) -> None:
    """Creates a node with `size` bytes of data. The default is the most that fits in one setData request."""
    tree.make(path)
    tree.set(path, b"x" * (size or LONGEST_REQUEST - SET_OVERHEAD - len(path)))


def predicted_differences(target: Tree, *words: str) -> dict[str, str]:
    """Runs a copy that fails, checks that a dry run predicts exactly that, and returns the reasons by path."""
    before = target.dump("", WRITTEN)
    predicted = named_in(copy(*words, "--dry-run", status=1))
    assert_same(before, target.dump("", WRITTEN))
    assert named_in(copy(*words, status=1)) == predicted, predicted
    return predicted


def test_copies_the_largest_nodes_in_both_directions(old: Tree, new: Tree) -> None:
    old.make("/a")
    fill(old, "/a/big", 1_048_540)
    fill(old, "/a/full")
    old.make("/a/full/child")
    # The server appends a ten-digit sequence number, so recreating this node by its full path exceeds the size limit.
    numbered = old.make("/a/n", b"y" * (LONGEST_REQUEST - CREATE_OVERHEAD - len("/a/n")), mode=SEQUENTIAL)
    copy(old.address, new.address, "/a", "--dry-run")
    assert "reconnecting" not in copy(old.address, new.address, "/a")
    assert_same(old.dump("/a", TIMES), new.dump("/a", TIMES))
    assert "0 created, 0 changed" in copy(new.address, old.address, "/a")

    back = (new.address + "/a", old.address + "/b")
    copy(*back, "--dry-run")
    assert "gets version 1" in copy(*back)
    wanted, found = new.dump("/a"), old.dump("/b")
    data, acl, _, next_number = wanted.pop(numbered[2:])
    assert found.pop(numbered[2:]) == (data, acl, 1, next_number)
    assert_same(wanted, found)
    assert "0 created, 0 changed" in copy(*back)

    # Simulate a copy that was killed after it created the sequential node but before it set the data.
    new.make("/c")
    new.make("/c" + numbered[2:])
    copy(old.address + "/a", new.address + "/c")
    assert_same(old.dump("/a", TIMES), new.dump("/c", TIMES))


def test_dry_run_predicts_which_nodes_exceed_the_request_size_limit(old: Tree, new: Tree) -> None:
    for source, target, top in ((old, new, "/long"), (new, old, "/long_back")):
        source.make(top)
        fill(source, top + "/full")
        fill(source, top + "/fits", LONGEST_REQUEST - SET_OVERHEAD - len(top + "1/fits"))
        words = (source.address + top, target.address + top + "1")
        named = predicted_differences(target, *words)
        assert named.keys() == {"/full"} and f"at least {LONGEST_REQUEST + 1}" in named["/full"], named
        assert target.children(top + "1") == ["fits"]

        running = Running(*words, "--follow").await_line("caught up")
        source.make(top + "/later")
        await_that(lambda: target.get(top + "1/later"), "the copy still follows")
        assert running.end(1).count("caught up") == 1, running.output


def test_detects_a_lowered_jute_maxbuffer_on_the_target(old: Tree, _: Tree) -> None:
    old.make("/low")
    fill(old, "/low/fits", 4096 - SET_OVERHEAD - len("/low/fits"))
    fill(old, "/low/over", 4097 - SET_OVERHEAD - len("/low/over"))
    with servers.Ensemble(1, 10_000, ["jute.maxbuffer=4096"]) as small:
        named = named_in(copy(old.address, small.hosts, "/low", "--dry-run", status=1))
        assert named.keys() == {"/low/over"}, named
        assert named == named_in(copy(old.address, small.hosts, "/low", status=1)), named


def test_dry_run_predicts_paths_and_acls_that_apache_zookeeper_rejects(old: Tree, new: Tree) -> None:
    new.make("/odd")
    new.make("/odd/\N{GRINNING FACE}")
    new.make("/odd/signed", acl=[(ALL, "world", "anyone"), (READ, "x509", "CN=ann")])
    new.make("/odd/network", acl=[(ALL, "world", "anyone"), (READ, "ip", "10.0.0.0/8")])
    named = predicted_differences(old, new.address, old.address, "/odd")
    assert len(named) == 2, named
    assert "U+FFFF" in named["/odd/\N{GRINNING FACE}"] and "x509:CN=ann" in named["/odd/signed"], named


def test_dry_run_predicts_changes_that_acls_deny(old: Tree, new: Tree) -> None:
    locked = [(READ, "world", "anyone"), (ALL, "digest", digest("ann:secret"))]
    by_network = [(READ, "world", "anyone"), (ALL, "ip", "127.0.0.0/8")]
    for source, target, top in ((old, new, "/acl"), (new, old, "/acl_back")):
        source.make(top)
        for name, acl in (("/locked", locked), ("/network", by_network)):
            for path in ("", "/set", "/relisted", "/removed", "/counted"):
                source.make(top + name + path, acl=acl)
        words = (source.address, target.address, top, "--trim", "--from-auth-file", file_with("super:test"))
        copy(*words, "--to-auth-file", file_with("super:test"))
        for name in ("/locked", "/network"):
            source.make(top + name + "/made")
            source.set(top + name + "/set", b"1")
            source.set_list(top + name + "/relisted", wire.OPEN)
            source.remove(top + name + "/removed")
            source.remove(source.make(top + name + "/counted/child"))
        named = predicted_differences(target, *words)
        denied = {f"{top}/locked/{name}" for name in ("made", "set", "relisted", "removed", "counted")}
        assert denied <= named.keys(), named
        assert all(path.startswith(top + "/locked") for path in named), named

        below_locked = (source.address + top + "/network/made", target.address + top + "/locked/a/b")
        assert "super user" in predicted_differences(target, *below_locked)["/"]
        copy(*below_locked, *AS_SUPER, "--dry-run")


def main() -> None:
    tests = [test for name, test in globals().items()
             if name.startswith("test_") and any(part in name for part in sys.argv[1:] or [""])]
    of_ours = [f"DigestAuthenticationProvider.superDigest={servers.SUPER}"]
    with servers.Apaches(10_000, ["-XX:TieredStopAtLevel=1"]) as apaches, servers.Ensemble(1, 10_000, of_ours) as ours:
        for test in tests:
            trees = Tree(apaches.port), Tree(ours[0].port)
            try:
                test(*trees)
            finally:
                for process in Running.started:
                    process.kill()
            for tree in trees:
                tree.close()
            print(test.__name__, flush=True)


if __name__ == "__main__":
    main()
