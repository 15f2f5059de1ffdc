"""Encodes and decodes ZooKeeper's wire protocol field by field, for tests that compare servers."""

import socket
import struct

CREATE, DELETE, EXISTS, GET_DATA, SET_DATA, GET_ACL, SET_ACL, GET_CHILDREN, SYNC = range(1, 10)
PING, GET_CHILDREN2, CHECK, MULTI, CREATE2 = 11, 12, 13, 14, 15
CHECK_WATCHES, REMOVE_WATCHES, CREATE_CONTAINER, CREATE_TTL, MULTI_READ = 17, 18, 19, 21, 22
AUTH, SET_WATCHES, GET_EPHEMERALS, ALL_CHILDREN, SET_WATCHES2, ADD_WATCH, WHO_AM_I = (
    100, 101, 103, 104, 105, 106, 107)
CLOSE = -11
EVENT, PONG, AUTH_XID = -1, -2, -4
OPEN = [(31, "world", "anyone")]


def data(value):
    value = value.encode() if isinstance(value, str) else value
    return struct.pack(">i", -1) if value is None else struct.pack(">i", len(value)) + value


def number(value):
    return struct.pack(">i", value)


def long_number(value):
    return struct.pack(">q", value)


def flag(value):
    return bytes([bool(value)])


def listed(values, write=data):
    return number(len(values)) + b"".join(write(value) for value in values)


def access(entries):
    return listed(entries, lambda e: number(e[0]) + data(e[1]) + data(e[2]))


class Reader:
    def __init__(self, raw):
        self.raw = raw

    def take(self, count):
        taken, self.raw = self.raw[:count], self.raw[count:]
        if len(taken) < count:
            raise ValueError("an answer is too short")
        return taken

    def number(self):
        return struct.unpack(">i", self.take(4))[0]

    def long_number(self):
        return struct.unpack(">q", self.take(8))[0]

    def flag(self):
        return self.take(1) != b"\0"

    def data(self):
        size = self.number()
        return None if size < 0 else self.take(size)

    def listed(self, read=None):
        return [(read or Reader.data)(self) for _ in range(self.number())]

    def stat(self):
        names = ("czxid mzxid ctime mtime version cversion aversion owner length children pzxid")
        values = struct.unpack(">qqqqiiiqiiq", self.take(68))
        return dict(zip(names.split(), values))


def read_body(operation, r):
    """Parses the body of a successful response into a dict."""
    if operation == CREATE:
        return {"path": r.data()}
    if operation in (CREATE2, CREATE_CONTAINER, CREATE_TTL):
        return {"path": r.data(), "stat": r.stat()}
    if operation in (EXISTS, SET_DATA, SET_ACL):
        return {"stat": r.stat()}
    if operation == GET_DATA:
        return {"data": r.data(), "stat": r.stat()}
    if operation == GET_ACL:
        entries = r.listed(lambda e: (e.number(), e.data(), e.data()))
        return {"acl": entries, "stat": r.stat()}
    if operation == GET_CHILDREN:
        return {"names": sorted(r.listed())}
    if operation == GET_CHILDREN2:
        return {"names": sorted(r.listed()), "stat": r.stat()}
    if operation == SYNC:
        return {"path": r.data()}
    if operation == ALL_CHILDREN:
        return {"count": r.number()}
    if operation == GET_EPHEMERALS:
        return {"paths": sorted(r.listed())}
    if operation == WHO_AM_I:
        return {"who": sorted(r.listed(lambda e: (e.data(), e.data())))}
    if operation == ADD_WATCH:
        return {"err": r.number()}
    if operation in (MULTI, MULTI_READ):
        results = []
        while True:
            head = {"type": r.number(), "last": r.flag(), "err": r.number()}
            results.append(head)
            if head["last"]:
                return {"results": results}
            if head["type"] == -1:
                assert r.number() == head["err"], "an error stands there twice"
            else:
                head.update(read_body(head["type"], r))
    return {}


class Connection:
    """A client connection. `session` is the (id, password, timeout) that the server granted, or None."""

    def __init__(self, port, session=(0, b"\0" * 16, 10000), seen=0, read_only=False, tls=None):
        self.socket = socket.create_connection(("127.0.0.1", port), timeout=30)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        if tls is not None:
            self.socket = tls.wrap_socket(self.socket)
        self.xid = 0
        self.asked = {}
        self.events = []
        greeting = number(0) + long_number(seen) + number(session[2]) + long_number(session[0])
        self.write(greeting + data(session[1]) + (flag(False) if read_only else b""))
        answer = self.frame()
        if answer is None:
            self.session = None
            return
        r = Reader(answer)
        r.number()
        timeout, identity, password = r.number(), r.long_number(), r.data()
        self.session = (identity, password, timeout)
        self.rest = r.raw

    def write(self, raw):
        try:
            self.socket.sendall(number(len(raw)) + raw)
        except ConnectionError:
            pass  # frame() reports the closed connection

    def frame(self):
        """Returns the next frame, or None if the server has closed the connection."""
        raw = b""
        size = 4
        while len(raw) < size:
            try:
                more = self.socket.recv(size - len(raw))
            except ConnectionError:
                more = b""
            if not more:
                return None
            raw += more
            if len(raw) == 4 and size == 4:
                size += struct.unpack(">i", raw)[0]
        return raw[4:]

    def ask(self, operation, body=b""):
        self.xid += 1
        xid = {PING: PONG, AUTH: AUTH_XID, SET_WATCHES: -8, SET_WATCHES2: -8}.get(
            operation, self.xid)
        self.asked[xid] = operation
        self.write(number(xid) + number(operation) + body)
        return xid

    def next(self):
        """Returns the next response, or None if the connection is closed. Appends watch events to `events`."""
        while True:
            frame = self.frame()
            if frame is None:
                return None
            r = Reader(frame)
            xid, zxid, error = r.number(), r.long_number(), r.number()
            if xid == EVENT:
                self.events.append((r.number(), r.number(), r.data()))
                continue
            operation = self.asked.get(xid)
            answer = {"xid": xid, "zxid": zxid, "err": error}
            if error == 0:
                answer.update(read_body(operation, r))
            answer["rest"] = r.raw
            return answer

    def call(self, operation, body=b""):
        self.ask(operation, body)
        return self.next()

    def take_events(self):
        """Returns and clears the watch events caused by all completed requests, or None if the connection is closed."""
        if self.call(PING) is None:
            return None
        events, self.events = self.events, []
        return events

    def close(self):
        self.socket.close()


def word(port, text):
    with socket.create_connection(("127.0.0.1", port), timeout=30) as connection:
        connection.sendall(text.encode())
        answer = b""
        while True:
            try:
                more = connection.recv(65536)
            except ConnectionError:
                return answer.decode()
            if not more:
                return answer.decode()
            answer += more
