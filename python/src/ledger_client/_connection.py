"""One connection: frames, the routing of responses to requests, and liveness."""

import contextlib
import math
import os
import ssl
import struct
import threading
import time
import weakref
from collections import deque

from ._address import Address, dial
from ._errors import ConnectionLostError, LedgerError, ProtocolError, UnsupportedError, from_frame
from ._wire import BODY_MAX, CHECKSUMMED, CREDIT, HEADER, REQUIRED_FLAGS, Frame, Type, checksum, encode

TICK = 0.25  # the longest time in seconds that a read blocks
_KEEPALIVE = 3.0


class Connection:
    """Used by one thread at a time. Any thread may close it, and a daemon thread keeps it alive while it is idle."""

    def __init__(self, address: Address, tls: ssl.SSLContext | None, patience: float) -> None:
        self.address = address
        self.patience = patience  # seconds without a byte after which the server counts as dead
        self.credit = CREDIT  # for appends
        self.timed_out = False
        self.handles: dict[str, int] = {}  # opened without a producer, by stream ID
        self._pid = os.getpid()
        self._lock = threading.RLock()
        self._failure: LedgerError | None = None
        self._buffer = bytearray()
        self._inbox: dict[int, deque[Frame]] = {0: deque()}
        self._requests = 0
        self._welcomed = False
        self._silence = 0.0  # seconds spent waiting since the last byte
        self._last_sent = time.monotonic()
        self._closed = threading.Event()
        try:
            self._socket = dial(address, tls, patience)
        except OSError as e:
            raise ConnectionLostError(f"{address}: {e}") from e
        self._release = weakref.finalize(self, self._socket.close)

    def hello(self, token: bytes) -> None:
        self.send(Type.HELLO, 0, b"OXLW" + struct.pack("<HHH", 2, 2, len(token)) + token)
        (flags,) = struct.unpack_from("<2xH", self.expect(0, Type.WELCOME))
        if flags & REQUIRED_FLAGS != REQUIRED_FLAGS:
            raise UnsupportedError(f"{self.address} is too old for this client: upgrade the server")
        self._welcomed = True
        args = (weakref.ref(self), self._closed)
        threading.Thread(target=_keep_alive, args=args, name="ledger-keepalive", daemon=True).start()

    def close(self) -> None:
        self._fail(ConnectionLostError(f"{self.address}: the connection is closed"))

    def alive(self) -> bool:
        """Reads what has arrived, and reports whether the connection can still be used."""
        with self._lock, contextlib.suppress(LedgerError):
            while self._read(0):
                pass
        return self._failure is None

    def start(self, kind: Type, body: bytes) -> int:
        """Sends a request and returns its number. Responses are kept until finish is called."""
        self._requests += 1
        self._inbox[self._requests] = deque()
        self.send(kind, self._requests, body)
        return self._requests

    def finish(self, request: int, cancel: bool = False) -> None:
        self._inbox.pop(request, None)
        if cancel:
            with contextlib.suppress(LedgerError):
                self.send(Type.CANCEL, request, b"")

    def ask(self, kind: Type, body: bytes, response: Type, deadline: float = math.inf) -> bytes:
        request = self.start(kind, body)
        try:
            return self.expect(request, response, deadline)
        finally:
            self.finish(request)

    def expect(self, request: int, kind: Type, deadline: float = math.inf) -> bytes:
        while (frame := self.receive(request)) is None:
            self.check_deadline(deadline)
        return self.body_of(frame, kind)

    def body_of(self, frame: Frame, kind: Type) -> bytes:
        if frame.type == Type.ERROR:
            raise from_frame(frame.body)
        if frame.type != kind:
            raise self._fail(ProtocolError(f"{self.address}: got frame type {frame.type}, expected {kind.value}"))
        return frame.body

    def check_deadline(self, deadline: float) -> None:
        if time.monotonic() > deadline:
            raise self._fail(ConnectionLostError(f"{self.address}: no response to the request"))

    def receive(self, request: int) -> Frame | None:
        """Returns the request's next frame, or None if it did not come with the next read."""
        with self._lock:
            frames = self._inbox[request]
            if not frames:
                try:
                    self._wait()
                except LedgerError:
                    if not frames:
                        raise
            return frames.popleft() if frames else None

    def has_result(self, request: int) -> bool:
        """Reports whether the request's next frame has arrived and is a Result. It does not wait."""
        with self._lock:
            frames = self._inbox[request]
            if not frames:
                with contextlib.suppress(LedgerError):  # the next receive reports it
                    self._read(0)
            return bool(frames) and frames[0][0] == Type.RESULT

    def grant(self, request: int, size: int) -> None:
        with contextlib.suppress(LedgerError):  # the next receive reports it
            self.send(Type.GRANT, request, struct.pack("<I", size))

    def send(self, kind: Type, request: int, body: bytes) -> None:
        if self._pid != os.getpid():
            raise LedgerError("the connection belongs to the parent process")
        data = memoryview(encode(kind, request, body))
        with self._lock:
            self._check()
            try:
                self._socket.settimeout(self.patience)
                while data:
                    data = data[self._socket.send(data[: 1 << 18]) :]
            except OSError as e:
                self.timed_out = isinstance(e, TimeoutError)
                raise self._fail(ConnectionLostError(f"{self.address}: {e}")) from e
            except BaseException:  # an interrupt may have left half a frame
                self.close()
                raise
            self._last_sent = time.monotonic()

    def ping_if_idle(self) -> None:
        if self._lock.acquire(blocking=False):
            try:
                if self.alive() and time.monotonic() - self._last_sent > _KEEPALIVE:
                    with contextlib.suppress(LedgerError):
                        self.send(Type.PING, 0, b"")
            finally:
                self._lock.release()

    def _check(self) -> None:
        if self._failure:
            raise self._failure

    def _fail(self, error: LedgerError) -> LedgerError:
        failure = self._failure = self._failure or error
        if self._pid == os.getpid():  # after a fork, the locks may belong to a thread that does not exist
            self._closed.set()
            with self._lock:
                self._release()
        return failure

    def _wait(self) -> None:
        if self._read(TICK):
            return
        self._silence += TICK
        if self._silence >= self.patience:
            self.timed_out = True
            raise self._fail(ConnectionLostError(f"{self.address}: silent for {self.patience:g} s"))
        if self._welcomed and self._silence >= self.patience / 4:
            self.send(Type.PING, 0, b"")

    def _read(self, timeout: float) -> bool:
        self._check()
        try:
            self._socket.settimeout(timeout)
            data = self._socket.recv(1 << 17)
            if not data:
                raise ConnectionResetError("the server closed the connection")
            self._silence = 0
            self._buffer += data
            while self._dispatch():
                pass
        except (TimeoutError, BlockingIOError, ssl.SSLWantReadError):
            return False
        except OSError as e:
            hint = "" if self._welcomed else " during the handshake; check the port and the TLS settings"
            raise self._fail(ConnectionLostError(f"{self.address}: {e}{hint}")) from e
        except BaseException:  # an interrupt may have lost bytes
            self.close()
            raise
        return True

    def _dispatch(self) -> bool:
        """Handles the first frame of the buffer, if it is complete."""
        if len(self._buffer) < HEADER.size:
            return False
        header = bytes(self._buffer[: HEADER.size])
        length, kind, _, _, request = HEADER.unpack(header)
        if length > BODY_MAX:
            raise self._fail(ProtocolError(f"{self.address} does not speak the wire protocol; check the port"))
        if len(self._buffer) < HEADER.size + length:
            return False
        end = HEADER.size + length
        start = min(HEADER.size + 4, end) if kind in CHECKSUMMED else HEADER.size
        crc, body = self._buffer[HEADER.size : start], bytes(memoryview(self._buffer)[start:end])
        del self._buffer[:end]
        if kind in CHECKSUMMED and crc != checksum(header, body):
            raise self._fail(ConnectionLostError(f"{self.address}: a frame has a wrong checksum"))
        if kind == Type.PING:
            self.send(Type.PONG, 0, b"")
        elif kind == Type.GRANT:
            self.credit += int.from_bytes(body[:4], "little")
        elif kind == Type.ERROR and request == 0:
            raise self._fail(from_frame(body))
        elif kind not in (Type.PONG, Type.GO_AWAY) and kind < 128 and (frames := self._inbox.get(request)) is not None:
            frames.append(Frame(kind, body))
        return True


def _keep_alive(ref: weakref.ref[Connection], closed: threading.Event) -> None:
    while not closed.wait(_KEEPALIVE) and (connection := ref()):
        connection.ping_if_idle()
        del connection
