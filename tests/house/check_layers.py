#!/usr/bin/env python3
"""Checks the includes between modules (docs/internals/architecture.md), and that pure modules do no I/O.

Usage: check_layers.py REPOSITORY; prints each violation and exits 1 if there is one."""

import pathlib
import re
import sys

# Maps each module to the modules that it may include, apart from itself and include/quorate.
ALLOWED = {
    # Header-only utilities without global state. Every module and the executable may include them.
    "support": set(),
    "base": set(),
    "raft": {"base"},
    "registry": {"base"},
    "consensus": {"base", "registry"},
    "io": {"base", "raft", "registry", "consensus"},
    # Serializes log entries for both the network and the disk.
    "codec": {"base", "raft", "registry", "consensus"},
    "wire": {"base", "raft", "registry", "consensus", "codec"},
    # The HTTP server for metrics and the status web page. The executable links it too.
    "http": {"io"},
    "channel": {"base"},
    "net": {"base", "io", "wire", "channel"},
    "storage": {"base", "io", "raft", "consensus", "codec"},
    # The rules and formats of a standby group. The executable links it too.
    "standby": set(),
    # The diagnosis of a status. The executable links it too.
    "health": {"standby"},
    "group": {"base", "raft", "registry", "consensus", "codec", "io", "wire", "net", "storage", "standby"},
    # The ZooKeeper protocol on top of an abstract store, and an implementation of that store backed by a group member.
    "zookeeper/server": {"base", "registry", "io"},
    "zookeeper/serving": {"base", "registry", "consensus", "io", "zookeeper/server", "group"},
    # The registry API, backed by a ZooKeeper client instead of a group's worker.
    "zookeeper/ensemble": {"base", "registry", "io", "zookeeper/server", "group"},
    # The test kit, and the simulated network, clocks and disks. No other module may include it.
    "testing": {"base", "raft", "registry", "consensus", "codec", "io", "channel", "storage", "group"},
    # Recipes use only the public headers, as user code does.
    "recipes": set(),
    # The C interface wraps the public headers.
    "c": set(),
    # Monitoring: queries remote members, and formats a Group's status and metrics.
    "observe": {"base", "registry", "io", "wire", "net", "http", "standby", "health"},
    # Copies a tree of nodes from one ZooKeeper ensemble to another, as a client of both.
    "zookeeper/copying": {"base", "registry", "io", "zookeeper/server"},
}
# The (file, header) pairs that ALLOWED does not cover. The public API can read a property only by copying the roster,
# has no timer, and counts every read of the registry as the program's.
ALLOWED_INCLUDES = {("recipes/adverts.cpp", "group/component/group_lookups.h"),
                    ("c/queries.cpp", "group/component/group_lookups.h"),
                    ("recipes/waiting_line.h", "group/component/registry_timer.h"),
                    *((f"recipes/{name}.cpp", "group/component/recipe_reads.h") for name in (
                        "barrier", "hash_ring", "lease", "links", "partition", "queue", "remove_all", "servers",
                        "update", "waiting_line"))}
# The layers of src/group. A folder may include earlier layers, but no other folder of its own layer. A source file
# may also include any subsystem's front class, because the subsystems need each other.
ROOMS = [{"core", "lock_free", "memory", "budget"}, {"reconfiguration"}, {"voting", "messages", "sessions"},
         {"membership"}, {"log"}, {"machines"}, {"lease"}, {"status"}, {"loop"}, {"thread"}, {"component"}]
FLOOR = {room: floor for floor, rooms in enumerate(ROOMS) for room in rooms}
PURE = {"base", "raft", "registry", "consensus", "channel", "standby", "health", "zookeeper/server"}
# Pure modules may use threads, clocks, sockets, files, logging and randomness only through injected interfaces.
IMPURE = re.compile(
    r"#include\s*<(thread|mutex|atomic|condition_variable|future|fstream|iostream|filesystem|"
    r"sys/.*|unistd\.h|pthread\.h|zmq.*|spdlog/.*|ctime)>|std::random_device|system_clock::now|"
    r"steady_clock::now|\bgetenv\(")
# Maps each (file, header) that is exempt from the IMPURE check to the reason.
EXCUSED = {("base/check.cpp", "atomic"): "the host's handler may be set from any thread",
           ("base/block_owner.cpp", "atomic"): "any thread returns a block to its owner",
           ("base/block_pool.h", "sys/mman.h"): "a destroyed pool must return its memory to the system",
           ("base/large_blocks.cpp", "atomic"): "all threads of the process share its blocks",
           ("base/large_blocks.cpp", "sys/mman.h"): "the longest ones are on large pages",
           **{("zookeeper/server/sockets.cpp", header): "where its clients connect"
              for header in ("sys/epoll.h", "sys/socket.h", "sys/timerfd.h", "unistd.h")}}
# In src/group, only the threaded code and the estimate of its memory may refer to ZeroMQ or to the transport.
SOCKETS = re.compile(r"zmq|\"net/")
MAY_NAME_SOCKETS = {"memory", "thread", "component"}
FOR_APPS = {"support", "http", "standby", "health"}
INCLUDE = re.compile(r'^\s*#include\s*"([^"]+)"')


def module_of(path: str) -> str:
    """Returns the module of a path relative to src. Each folder of zookeeper is a module of its own."""
    parts = path.split("/")
    return "/".join(parts[:2]) if parts[0] == "zookeeper" else parts[0]


def main(root: pathlib.Path) -> int:
    problems = []
    seen = 0
    for path in sorted((root / "src").rglob("*")):
        if path.suffix not in {".h", ".cpp"}:
            continue
        seen += 1
        name = path.relative_to(root / "src").as_posix()
        module = module_of(name)
        if module not in ALLOWED or (module == "group" and path.parent.name not in FLOOR):
            problems.append(f"src/{name}: ALLOWED has no such module, or ROOMS no such room")
            continue
        text = path.read_text()
        for number, line in enumerate(text.splitlines(), 1):
            where = f"src/{name}:{number}"
            include = INCLUDE.match(line)
            if include and (name, include.group(1)) not in ALLOWED_INCLUDES:
                target = module_of(include.group(1))
                if target in ALLOWED and target not in (module, "support") and target not in ALLOWED[module]:
                    problems.append(f"{where}: {module} may not include {include.group(1)}")
                if module == target == "group":
                    room, other = path.parent.name, include.group(1).split("/")[1]
                    is_front = path.suffix == ".cpp" and FLOOR[room] > 0 and include.group(1).endswith("_subsystem.h")
                    if room != other and not is_front and FLOOR[room] <= FLOOR.get(other, len(ROOMS)):
                        problems.append(f"{where}: the room {room} may not include {include.group(1)}")
            if module in PURE and not line.lstrip().startswith("//"):
                hit = IMPURE.search(line)
                if hit and not any(name == n and what in line for n, what in EXCUSED):
                    problems.append(f"{where}: {module} is pure, but has {hit.group(0)}")
            if module == "group" and SOCKETS.search(line) and not line.lstrip().startswith("//"):
                if path.parent.name not in MAY_NAME_SOCKETS:
                    problems.append(f"{where}: only {' and '.join(sorted(MAY_NAME_SOCKETS))} name ZeroMQ")
    for folder in ("apps", "examples"):
        for path in sorted((root / folder).rglob("*")):
            if path.suffix not in {".h", ".cpp"}:
                continue
            seen += 1
            for number, line in enumerate(path.read_text().splitlines(), 1):
                include = INCLUDE.match(line)
                target = module_of(include.group(1)) if include else None
                if target in ALLOWED and not (folder == "apps" and target in FOR_APPS):
                    problems.append(f"{path.relative_to(root)}:{number}: {folder} include only "
                                    f"include/quorate, not {include.group(1)}")
    if seen < 20:
        problems.append(f"only {seen} sources found below {root}: is this the repository?")
    print("\n".join(problems) or f"{seen} files keep to the layers")
    return 1 if problems else 0


if __name__ == "__main__":
    sys.exit(main(pathlib.Path(sys.argv[1])))
