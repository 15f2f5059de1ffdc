"""What the headers don't tell the generator. All else in them becomes Python by itself."""

# Headers, classes and functions that have no counterpart, and why.
LEFT_OUT = {
    "typed.h": "templates for Cap'n Proto's C++ code; pycapnp makes and reads the same bytes",
    "bytes.h": "C++ views of bytes; Python passes bytes or str",
    "ensemble.h": "needs Apache's C library; Python programs reach an ensemble by kazoo",
    "registry_copy.h": "runs for minutes, where Ctrl-C couldn't reach it; `quorate registry copy` does it",
    "zookeeper_servers.h": "reads zoo.cfg for `quorate serve`",
    "log_to_stderr.h": "a sink is any function of a line, such as print",
    "safety.h": "a process that aborts can't wait for the interpreter's lock; faulthandler tells where it was",
    "Payload": "is bytes",
    "Result": "an error is raised",
    "JoinResult": "an error is raised",
    "Done": "is None",
    "Node::Children": "is a list",
    "Queue::Priority": "is a number",
}

# Classes that by_hand.py has in Python's own manner: an exception, a number, a string.
BY_HAND = {"Error", "Request", "Id"}

# Functions whose second overload only appends parameters. Python has one function with optional ones.
EXTENDED = {"Group::request_vote", "Group::request_action"}

# Structs that compare field by field, as by <=> in C++.
ORDERED = {"FencingToken"}

# Names that Python has taken.
RENAMED = {"await": "wait", "from": "from_"}

# Strings that may hold any bytes. They come back as bytes, all others as str.
BYTES = {"data", "topic"}

# Strings that repr() leaves out, so that no log has them.
SECRETS = {"secret_key", "token", "key_password", "trust_password", "super_digest"}

# Classes that stand on no Coordinator, and need no close().
PLAIN = {"Transaction", "Lease", "DurationHistogram", "Node"}

# Functions that may wait. Other threads of Python run meanwhile. They call no handlers.
WAITING = {
    "Coordinator::join_group",
    "Coordinator::serve_registry",
    "Inspector::change",
    "Inspector::elections",
    "Inspector::open",
    "Inspector::polls",
    "Inspector::registry",
    "Inspector::status",
    "MetricsServer::start",
    "examine",
    "find_groups",
    "inspect_data",
    "recover_data",
    "repair_data",
}


def is_for_any_thread(owner: str, name: str, returns: str, is_const: bool) -> bool:
    """Whether C++ lets any thread call it. Then it needs no turn (native/component.h)."""
    if owner in ("Group", "Registry") and returns == "Request":
        return True
    return (owner == "Group" and is_const) or (owner, name) == ("Lock", "held")
