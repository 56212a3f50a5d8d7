#!/usr/bin/env python3
"""A client of a ledger server, written from docs/wire.md alone, with nothing but Python's
standard library.

    LEDGER_TOKEN=... ledger.py HOST:PORT STREAM append < values   # ts and fields, a line each
    LEDGER_TOKEN=... ledger.py HOST:PORT STREAM dump [FROM [TO]]
    LEDGER_TOKEN=... ledger.py HOST:PORT STREAM tail [FROM]

    with ledger.Stream("127.0.0.1", 7481, token, "fills", schema="ns px:i32:2 qty:i32") as s:
        s.append([(ts, px, qty)])
        for seq, ts, px, qty in s.read(0):
            ...

A Stream has a connection of its own, and makes it again when it breaks: batches are
numbered, so that one that is sent again is appended once, and reads go on where they were.
It never continues on a different stream or cluster: that is Refused with code 15.
It is for one thread. Fields with a scale are whole numbers, as they are stored.
"""

import collections
import itertools
import json
import os
import socket
import struct
import sys
import time
import zlib

HELLO, WELCOME, OPEN, OPENED, APPEND, APPENDED = 1, 2, 3, 4, 5, 6
READ, TAIL, RECORDS, END, CANCEL, GRANT, PING, PONG, GOAWAY, ERROR = 8, 9, 10, 11, 12, 13, 14, 15, 16, 17
STATS = 19
HEADER = struct.Struct("<IBBHQ")
ANY = 2**64 - 1
CREDIT = 1 << 20
UNANSWERED = 256  # appends: the server remembers where the newest ones are
KINDS = {"i8": "b", "u8": "B", "i16": "h", "u16": "H", "i32": "i", "u32": "I", "i64": "q", "u64": "Q"}
DEAD = 15  # seconds without a byte
SHUTDOWN, ABORTED, REWOUND, DROPPED, CLOSED = 7, 8, 14, 32, 49
CHANGED, WINDOW = 15, 46


class Refused(Exception):
    """The server's answer to a request that failed. If unknown is true, a batch may have been appended."""

    def __init__(self, body):
        self.code, fate, retry, self.a, self.b = struct.unpack_from("<HBB4xQQ", body)
        self.unknown, self.retry = fate & 1 == 1, retry & 1 == 1  # it may be appended; try later
        super().__init__(f"error {self.code}: {body[24:].decode()}")

    def __str__(self) -> str:
        return super().__str__() + ("; unacknowledged batches may have been appended" if self.unknown else "")


class Lost(Exception):
    """The connection broke."""


class Stream:
    def __init__(self, host, port, token, name, producer=None, schema: "str | None" = None):
        """producer is 16 bytes that a program keeps over its restarts: newest then tells
        the number of the last batch that it appended. schema is the time unit and the fields
        that the program was written for; a stream with any others is a ValueError."""
        self.schema = schema
        self.identity: dict[str, object] = {}  # of the first connection's cluster and stream
        self.doubtful = 0  # the first so many batches of the queue may have been appended
        self.fatal = None  # the refusal that left the next batch number unknown
        self.where, self.token, self.name = (host, port), token, name
        self.producer, self.instance = producer or os.urandom(16), os.urandom(16)
        self.socket = self.newest = None
        self.queue = collections.deque()  # batches that are not answered, oldest first
        self.sent = self.kept = 0  # of these the first are sent; answered, to be sent again
        self.chain, self.failure = 0, None
        self.connect()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.close()

    def close(self):
        if self.socket:
            self.socket.close()

    # Connection

    def connect(self):
        self.doubtful = max(self.doubtful, self.sent)
        self.sent = self.kept = 0
        try:
            self.handshake()
        except BaseException:
            self.close()  # nothing may be sent to a server that failed the checks
            raise

    def pin(self, what: str, value: object) -> None:
        if self.identity.setdefault(what, value) != value:
            text = f"{self.name}: the server has a different {what} than the one that was opened"
            raise Refused(struct.pack("<H22x", CHANGED) + text.encode())

    def handshake(self) -> None:
        self.close()
        try:
            self.socket = socket.create_connection(self.where, DEAD)
            self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        except OSError as e:
            raise Lost(str(e)) from e
        self.request, self.credit = 0, CREDIT
        token = self.token.encode()
        self.send(HELLO, 0, b"OXLW" + struct.pack("<HHH", 1, 1, len(token)) + token)
        self.expect(WELCOME)
        self.send(STATS, self.next_request(), bytes(4) + b'{"only":"identity"}')
        self.pin("cluster", json.loads(self.expect(STATS)[4:]).get("cluster", {}).get("id"))
        body = self.producer + self.instance + struct.pack("<I", 0) + self.name.encode()
        self.send(OPEN, self.next_request(), body)
        body = self.expect(OPENED)
        self.pin("stream", body[8:24])
        self.handle, self.durability = struct.unpack_from("<IB", body)
        newest, self.batch, width = struct.unpack_from("<QII", body, 56)
        if self.newest is None:
            self.newest = newest
            self.learn(json.loads(body[72:]), width)
        self.chain += 1

    def learn(self, schema, width):
        """The layout of a record: fields at multiples of their sizes, the record of 8."""
        found = [schema["unit"]] + [
            f"{f['name']}:{f['kind']}" + (f":{f['scale']}" if f.get("scale") else "") for f in schema["fields"]
        ]
        if self.schema is not None and self.schema.split() != found:
            raise ValueError(f"{self.name} has schema {' '.join(found)!r}, expected {self.schema!r}")
        self.names = ["seq", "ts"] + [f["name"] for f in schema["fields"]]
        layout, end = "<Qq", 16
        for f in schema["fields"]:
            code = KINDS[f["kind"]]
            size = struct.calcsize("<" + code)
            layout += f"{-end % size}x{code}"
            end += -end % size + size
        self.record = struct.Struct(f"{layout}{-end % 8}x")
        if self.record.size != width:
            raise ValueError(f"a record has {width} bytes, and {self.record.size} by its schema")

    def next_request(self):
        self.request += 1
        return self.request

    def send(self, kind, request, body):
        header = HEADER.pack(len(body), kind, 0, 0, request)
        if kind == APPEND:
            body = struct.pack("<I", zlib.crc32(body[4:], zlib.crc32(header))) + body[4:]
        try:
            self.socket.sendall(header + body)
        except OSError as e:
            raise Lost(str(e)) from e

    def exactly(self, n):
        data = bytearray()
        while len(data) < n:
            try:
                part = self.socket.recv(n - len(data))
            except OSError as e:  # a timeout is one, too
                raise Lost(str(e)) from e
            if not part:
                raise Lost("the server closed the connection")
            data += part
        return bytes(data)

    def receive(self):
        """The next frame that isn't about the connection itself."""
        while True:
            header = self.exactly(HEADER.size)
            length, kind, _, _, request = HEADER.unpack(header)
            body = self.exactly(length)
            if kind == PING:
                self.send(PONG, 0, b"")
            elif kind == GRANT:
                self.credit += struct.unpack("<I", body)[0]
                return kind, 0, body
            elif kind == ERROR and request == 0:
                raise Refused(body)
            elif kind not in (PONG, GOAWAY) and kind < 128:
                if kind == RECORDS and zlib.crc32(body[4:], zlib.crc32(header)) != struct.unpack_from("<I", body)[0]:
                    raise Lost("wrong checksum")
                return kind, request, body

    def expect(self, want):
        while True:
            kind, _, body = self.receive()
            if kind == ERROR:
                raise Refused(body)
            if kind == want:
                return body

    def again(self):
        """Connects until it works. A credential that is refused is an error."""
        for tries in itertools.count():
            time.sleep(min(0.01 * 2**tries, 1))
            try:
                return self.connect()
            except Lost:
                pass
            except Refused as e:
                if not e.retry:
                    raise

    # Appending

    def append(self, records):
        """Appends records, tuples of ts and the fields, all or nothing, and returns the
        first one's number when they are as durable as the stream promises."""
        box = self.submit(records)
        try:
            self.flush()
        except Refused as e:  # it may concern an earlier submit, while this batch was appended
            e.unknown = e.unknown or bool(box)
            raise
        return box[0]

    def submit(self, records):
        """append without the wait. flush waits; then the list that this returned has the
        first record's number."""
        if self.fatal:
            raise self.fatal
        rows = b"".join(self.record.pack(0, *r) for r in records)
        box = []
        self.queue.append([len(records), rows, box, 0])
        while len(self.queue) > UNANSWERED:
            self.step()
        return box

    def flush(self):
        """Returns when all that was submitted is appended. If a batch was refused it raises
        Refused for the first one; the others are appended."""
        if self.fatal:
            raise self.fatal
        while self.queue:
            self.step()
        failure, self.failure = self.failure, None
        if failure:
            raise failure

    def step(self):
        """Sends what the server takes, and deals with one answer."""
        try:
            self.exchange()
        except Refused as e:  # an earlier attempt, or a later flush, may append the queued batches
            e.unknown = True
            raise

    def exchange(self) -> None:
        try:
            while self.sent < len(self.queue) and not self.kept and self.credit > 0:
                count, rows, _, _ = batch = self.queue[self.sent]
                number = self.newest + self.sent + 1
                body = struct.pack("<IIQQIIII", 0, self.handle, number, ANY, count, self.chain, 0, 0) + rows
                self.credit -= len(body)
                batch[3] = self.next_request()
                self.sent += 1
                self.send(APPEND, batch[3], body)
            kind, of, body = self.receive()
            if not self.sent or of != self.queue[self.kept][3]:
                return  # a grant, or of a read that was left
            if kind == APPENDED:
                self.queue.popleft()[2].append(struct.unpack_from("<Q", body)[0])
                self.newest += 1
                self.sent -= 1
                self.doubtful = max(0, self.doubtful - 1)
            elif kind == ERROR:
                self.refused(Refused(body))
        except Lost:
            self.again()

    def refused(self, e):
        """After a failure the rest of the chain is refused, too, and sent again when all of
        it is answered."""
        if e.unknown:
            self.doubtful = max(self.doubtful, self.kept + 1)
        doubtful = self.kept < self.doubtful
        if e.code in (ABORTED, SHUTDOWN, CLOSED) or e.unknown:
            self.kept += 1
        elif doubtful or e.code == WINDOW:  # the refusal of a retry says nothing about the first attempt
            self.close()  # a later flush connects again and retries under the same batch numbers
            if not e.retry:
                self.fatal = e
                self.queue.clear()
            raise e
        else:
            del self.queue[self.kept]
            self.sent -= 1
            self.failure = self.failure or e
        if self.kept < self.sent:
            return
        if self.kept and e.code != ABORTED:
            time.sleep(0.05)  # the server needs a moment
        self.sent = self.kept = 0
        self.chain += 1

    # Reading

    def read(self, start=0, end=ANY):
        """Yields the records [start, end) that are there, as tuples of seq, ts and the
        fields. Records that are gone are passed over."""
        return self.records(READ, start, end)

    def tail(self, start=0):
        """read, and then new records as they are published, for ever."""
        return self.records(TAIL, start, ANY)

    def records(self, how, start, end):
        if not self.fatal:
            self.flush()  # one thing at a time on a connection
        lineage = ANY
        while True:
            request = None
            try:
                request, used = self.next_request(), 0
                self.send(how, request, struct.pack("<IIQQQ", self.handle, 0, start, end, lineage))
                while True:
                    kind, of, body = self.receive()
                    if of != request:
                        continue  # of an earlier read that was left
                    if kind == ERROR:
                        raise Refused(body)
                    if kind == END:
                        return
                    first, lineage = struct.unpack_from("<Q16xQ", body, 8)
                    for values in self.record.iter_unpack(body[40:]):
                        yield (first, *values[1:])
                        first += 1
                        start = first
                    used += HEADER.size + len(body)
                    if used > CREDIT // 4:
                        self.send(GRANT, request, struct.pack("<I", used))
                        used = 0
            except Refused as e:
                if e.code == REWOUND:  # numbers were given again: read the new records, too
                    start, lineage = e.a, ANY
                elif e.code == DROPPED:
                    start = max(start, e.b)
                    if start >= end:
                        return
                elif e.code not in (SHUTDOWN, CLOSED):
                    raise
            except Lost:
                self.again()
            except GeneratorExit:
                try:
                    self.send(CANCEL, request, b"")
                except Lost:
                    pass  # then it is over anyway
                raise


def main(address, name, verb, *numbers):
    host, port = address.rsplit(":", 1)
    with Stream(host, int(port), os.environ.get("LEDGER_TOKEN", ""), name) as s:
        if verb == "append":
            for line in sys.stdin:
                s.submit([[int(v) for v in line.split(",")]])
            s.flush()
            return
        print(",".join(s.names), flush=True)
        for record in (s.tail if verb == "tail" else s.read)(*map(int, numbers)):
            print(",".join(map(str, record)), flush=verb == "tail")


if __name__ == "__main__":
    if len(sys.argv) < 4 or sys.argv[3] not in ("append", "dump", "tail"):
        sys.exit(__doc__)
    main(*sys.argv[1:])
