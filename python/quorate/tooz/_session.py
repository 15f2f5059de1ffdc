"""A coordinator from start() to stop(): it waits for the group, and knows what must end with it."""

import contextlib
import os
import queue
import threading
import time
import urllib.parse
from collections.abc import Callable, Iterator
from concurrent import futures
from typing import Any, Protocol

from tooz import coordination  # type: ignore[import]

import quorate
from quorate import ErrorCode

from ._link import PERIOD, attach, detach
from ._url import Settings

# In front of a node's data, it asks the node's owner to give it up. The owner would make a removed node again.
DISMISSED = b"dismissed:"

_UNKNOWN = (ErrorCode.unknown_outcome, ErrorCode.no_leader)
_FOR_NOW = (*_UNKNOWN, ErrorCode.no_quorum, ErrorCode.would_block)
# The request had no effect that lasts.
_VOID = (ErrorCode.lost, ErrorCode.left, ErrorCode.too_late, ErrorCode.rolled_back, ErrorCode.session_lost)


def to_name(id_: bytes | str) -> str:
    """Any id as the name of a node."""
    if not id_:
        raise coordination.ToozError("an id can't be empty")
    name = urllib.parse.quote(id_, safe=":@")
    return name if name.strip(".") else name.replace(".", "%2E")


def to_id(name: bytes | str) -> bytes:
    return urllib.parse.unquote_to_bytes(name)


class Holding(Protocol):
    """A membership, or a place in a lock's queue."""

    path: str  # of its node, or of that one's parent

    def close(self) -> None: ...

    def is_gone(self) -> bool: ...


class Session:
    """Deadlines are moments of time.monotonic(). Handlers never wait, and take no mutex."""

    def __init__(self, settings: Settings, member_id: bytes) -> None:
        self.settings = settings
        self.name = to_name(member_id)
        self.link = attach(settings, self.name[:64])
        self.group = self.link.group
        self.registry = self.link.registry
        self.holdings: set[Holding] = set()
        self._process = os.getpid()
        self._stopped = False
        self._jobs: queue.SimpleQueue[Callable[[], None] | None] = queue.SimpleQueue()
        self._worker = threading.Thread(target=self._work, name="quorate.tooz", daemon=True)
        self._worker.start()

    def problem(self) -> str:
        """Why nothing can be done any more; empty: it can."""
        if os.getpid() != self._process:
            return "the coordinator was started before fork(): stop it and start it again"
        return "the coordinator was stopped" if self._stopped else self.link.failure

    def check(self) -> None:
        if problem := self.problem():
            raise coordination.ToozConnectionError(problem)

    @contextlib.contextmanager
    def translated(self) -> Iterator[None]:
        """Raises tooz's exceptions in place of Quorate's."""
        self.check()
        try:
            yield
        except (quorate.Error, OSError) as error:
            self.check()
            raise coordination.ToozError(str(error), cause=error) from error

    def submit(self, job: Callable[[float], object]) -> Any:
        """Runs the job with its deadline, after all earlier ones. Returns tooz's asynchronous result."""
        self.check()
        future: futures.Future[object] = futures.Future()
        deadline = self.deadline()

        def run() -> None:
            try:
                with self.translated():
                    future.set_result(job(deadline))
            except Exception as error:
                future.set_exception(error)

        self._jobs.put(run)
        if self._stopped:  # The worker may have ended before the job came.
            self.check()
        return coordination.CoordinatorResult(future)

    def _work(self) -> None:
        while job := self._jobs.get():
            job()

    def deadline(self) -> float:
        return time.monotonic() + self.settings.timeout

    def holds_by(self, deadline: float, condition: Callable[[], object]) -> bool:
        """Waits for a condition. It is tested after each dispatch."""
        while True:
            self.check()
            seen = self.link.dispatches
            if condition():
                return True
            if (left := deadline - time.monotonic()) <= 0:
                return False
            self.link.wait_for_dispatch(seen, left)

    def wait(self, deadline: float, condition: Callable[[], object]) -> None:
        if self.holds_by(deadline, condition):
            return
        if self.group.has_quorum():
            raise coordination.OperationTimedOut(f"{self.group.name()} did not answer in time")
        spec = self.settings.spec
        raise coordination.ToozConnectionError(
            f"{self.group.name()} has no quorum: {spec.founders()} of its {spec.size} members must run and meet")

    def ask(self, deadline: float, request: Callable[..., int], *arguments: object, **options: object) -> None:
        """Has a request done once, through elections and new foundings. Raises the quorate.Error that refuses it."""
        unknown = 0  # a change that may have been done
        while True:
            self.wait(deadline, self.group.has_quorum)
            told: list[quorate.RequestDone] = []
            try:
                if unknown:
                    self.registry.retry(unknown, done=told.append)
                else:
                    request(*arguments, **options, done=told.append)
                self.wait(deadline, lambda: told)
                if not told[0].error:
                    return
                if told[0].error.code in _UNKNOWN and request != self.group.sync:
                    unknown = unknown or told[0].request
                raise told[0].error
            except quorate.Error as error:
                if error.code in _VOID:
                    unknown = 0
                elif error.code not in _FOR_NOW:
                    raise
            self.pause(deadline)
            self.wait(deadline, lambda: time.monotonic() < deadline)

    def pause(self, deadline: float) -> None:
        time.sleep(max(0.0, min(PERIOD / 4, deadline - time.monotonic())))

    def sync(self, deadline: float) -> None:
        """Later reads show all that the group has decided by now."""
        self.ask(deadline, self.group.sync)

    def dismiss(self, deadline: float, path: str) -> bool:
        """Takes an ephemeral node from its owner. False: there is none."""
        node = self.registry.find(path)

        def is_gone() -> bool:
            return self.registry.find(path).created_at() != node.created_at()

        try:
            with self._woken_by(path):
                self.ask(deadline, self.registry.set, path, DISMISSED + node.data())
                # By then an owner has heard of it, or is out, or is not this driver.
                if not self.holds_by(time.monotonic() + 2 * self.settings.spec.timing.peer_timeout, is_gone):
                    self.ask(deadline, self.registry.remove, path)
        except quorate.Error as error:
            if error.code != ErrorCode.no_node:
                raise
        return node.exists()

    def give_up(self, deadline: float, *holdings: Holding) -> None:
        """Waits until the others can see it. Without a quorum it doesn't wait: the link removes the nodes later."""
        for each in holdings:
            each.close()
            self.holdings.discard(each)
        for each in holdings if not self.problem() else ():
            with self._woken_by(each.path):
                self.holds_by(deadline, lambda: each.is_gone() or not self.group.has_quorum())

    def _woken_by(self, path: str) -> contextlib.closing[quorate.View]:
        """The link dispatches only for changes that somebody watches."""
        return contextlib.closing(self.registry.watch(path, lambda _: None))

    def close(self) -> None:
        if os.getpid() != self._process:
            return
        try:
            with contextlib.suppress(coordination.ToozError, quorate.Error):
                deadline = self.deadline()
                last = self.submit(lambda _: None)
                while not last.done() and self.group.has_quorum() and time.monotonic() < deadline:
                    with contextlib.suppress(coordination.OperationTimedOut):
                        last.get(PERIOD)
                self.give_up(deadline, *self.holdings)
        finally:
            self._stopped = True
            self._jobs.put(None)
            self._worker.join()
            for late in list(self.holdings):
                late.close()
            detach(self.link)
