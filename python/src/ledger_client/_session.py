"""The choice of a node, the cluster's identity, and retries."""

import contextlib
import json
import math
import os
import random
import ssl
import threading
import time
import weakref
from collections.abc import Callable, Iterator
from typing import TYPE_CHECKING, NamedTuple

from ._address import Address, is_local, parse_addresses
from ._connection import Connection
from ._credentials import Credential
from ._errors import (
    AccessError,
    ConnectionLostError,
    LedgerError,
    NotLeaderError,
    ProtocolError,
    ServerError,
    StreamChangedError,
    UnavailableError,
    code_of,
)
from ._outage import LOG, Outage
from ._wire import DEAD_SECONDS, Code, Type

if TYPE_CHECKING:
    from ._dictionary import Dictionary

_IDLE_MAX = 4  # sessions
_FAILOVER_SECONDS = 2.0  # of silence, before a client with several addresses tries the next one
_RENEWAL_SECONDS = 20.0  # in which nodes may refuse a new token, because they do not all reload at the same moment
_OTHER_CLUSTER_REMEDY = (
    "if the cluster was restored, restart this program or connect again; "
    "if a node has lost its disk, replace it with ledgerctl cluster join --replace"
)
_TRANSIENT = (
    Code.CHECKSUM,
    Code.OVERLOADED,
    Code.SHUTDOWN,
    Code.ABORTED,
    Code.NO_HANDLE,
    Code.NOT_LEADER,
    Code.DIVERGED,
    Code.STALE,
    Code.CLOSED,
)


class _Server(NamedTuple):
    address: Address
    cluster_id: str | None

    @property
    def identity(self) -> str:
        """Two standalone servers never share a history, even if one is a backup of the other."""
        return f"cluster {self.cluster_id}" if self.cluster_id else f"the standalone server {self.address}"


class Nodes:
    """The settings and sessions of one client. It is thread safe."""

    def __init__(
        self,
        addresses: list[Address],
        token: Credential[bytes],
        tls: Credential[ssl.SSLContext | None] | None = None,
        timeout: float | None = None,
        max_staleness: float | None = None,
    ) -> None:
        self.addresses, self.max_staleness = addresses, max_staleness
        self.timeout = math.inf if timeout is None else timeout
        self.preferred = 0  # the address that last worked
        self.cluster_id: str | None = None
        self.check_server: Callable[[], None] = lambda: None  # raises if retries are futile
        self.outage = Outage()
        self.dictionaries: dict[tuple[bytes, str], Dictionary] = {}  # the last ones received, by stream ID and schema
        self._token, self._tls = token, tls
        self._identity: str | None = None
        self._pid = os.getpid()
        self._lock = threading.RLock()
        self._closed = False
        self._idle: list[Session] = []
        self._connections: weakref.WeakSet[Connection] = weakref.WeakSet()

    def check(self) -> None:
        if self._closed:
            raise LedgerError("the client is closed")
        if self._pid != os.getpid():
            raise LedgerError("the client was created before a fork: connect again in this process")

    def close(self) -> None:
        self._closed = True
        if self._pid == os.getpid():
            with self._lock:
                connections = list(self._connections)
            for connection in connections:
                connection.close()

    def trusted(self, named: str) -> Address | None:
        """Returns the address that a node has named, unless it is none or would get the token in the clear."""
        try:
            address = parse_addresses(named)[0]
        except ValueError:
            return None
        has_tls = self._tls is not None and self._tls.current() is not None
        is_safe = has_tls or is_local(address)
        return address if is_safe and address.port is not None else None

    def connect(self, address: Address, patience: float) -> Connection:
        """Returns a connection to a node of the cluster that was reached first."""
        c, server = self._greet(address, patience)
        try:
            chosen = self._identity or self._choose(server, patience)
            with self._lock:
                self.check()
                self._identity = self._identity or chosen
                if self._identity != server.identity:
                    text = f"{c.address} belongs to {server.identity}, but this client belongs to {self._identity}"
                    raise StreamChangedError(Code.CHANGED, f"{text}; {_OTHER_CLUSTER_REMEDY}")
                self.cluster_id = server.cluster_id
                if address in self.addresses:
                    self.preferred = self.addresses.index(address)
                self._connections.add(c)
        except BaseException:
            c.close()
            raise
        self.outage.connected(c.address)
        return c

    def _greet(self, address: Address, patience: float) -> tuple[Connection, _Server]:
        c = Connection(address, self._tls.current() if self._tls else None, patience)
        try:
            c.hello(self._token.current())
            stats = c.ask(Type.STATS, bytes(4) + b'{"only":"identity"}', Type.STATS, time.monotonic() + DEAD_SECONDS)
            said = json.loads(stats[4:])
        except BaseException as e:
            c.close()
            renewing = len(self.addresses) > 1 and time.monotonic() - self._token.renewed < _RENEWAL_SECONDS
            if renewing and isinstance(e, AccessError):
                raise ConnectionLostError(f"{address} does not accept the new token yet") from e
            raise
        return c, _Server(address, (said.get("cluster") or {}).get("id"))

    def _choose(self, first: _Server, patience: float) -> str:
        """Prefers a cluster. A standalone server may be a node that has lost its disk, and replicates nothing."""
        if first.cluster_id:
            return first.identity
        all_respond = True
        for address in self.addresses:
            if address == first.address:
                continue
            try:
                c, other = self._greet(address, patience)
            except LedgerError:
                all_respond = False
                continue
            c.close()
            if other.cluster_id:
                LOG.warning("%s is not used: it is a standalone server, and not a node of the cluster", first.address)
                return other.identity
        if not all_respond:
            raise ConnectionLostError(
                f"{first.address} runs standalone, as a node does after the loss of its disk, and not all other "
                "addresses respond; to use that server, give only its address"
            )
        return first.identity

    @contextlib.contextmanager
    def borrow(self) -> Iterator[Session]:
        self.check()
        with self._lock:
            session = self._idle.pop() if self._idle else Session(self)
        try:
            yield session
        finally:
            with self._lock:
                if len(self._idle) < _IDLE_MAX:
                    self._idle.append(session)
                else:
                    session.disconnect()

    def run[T](self, attempt: Callable[[Connection, float], T]) -> T:
        """Repeats an idempotent operation, which receives its deadline, until it succeeds or fails permanently."""
        with self.borrow() as session:
            retry = Retry(session)
            while True:
                try:
                    return attempt(session.connection(), retry.deadline)
                except LedgerError as e:
                    if not session.is_transient(e):
                        raise
                    retry.pause(e)


class Session:
    """At most one connection at a time, which moves between nodes. It is not thread safe."""

    def __init__(self, nodes: Nodes) -> None:
        self.nodes = nodes
        self._index = nodes.preferred
        self._referrals = 0  # to a leader that is not among the addresses, since the last progress
        self._unlisted: Address | None = None  # that leader, once it is to be tried
        self._current: Connection | None = None
        self._patience = _FAILOVER_SECONDS if len(nodes.addresses) > 1 else DEAD_SECONDS

    def connection(self) -> Connection:
        """Returns the current connection, or tries each address once."""
        self.nodes.check()
        if self._current and self._current.alive():
            return self._current
        self.disconnect()
        self.nodes.check_server()
        leader, self._unlisted = self._unlisted, None
        if leader:
            try:
                self._current = self.nodes.connect(leader, self._patience)
                return self._current
            except LedgerError as e:
                self.nodes.outage.failed(leader, e)
        failures: list[LedgerError] = []
        for _ in self.nodes.addresses:
            try:
                self._current = self.nodes.connect(self.nodes.addresses[self._index], self._patience)
                return self._current
            except (StreamChangedError, ProtocolError) as e:
                failures.append(e)
            except LedgerError as e:
                if not self.is_transient(e):
                    raise
                failures.append(e)
            self.nodes.outage.failed(self.nodes.addresses[self._index], failures[-1])
            self._advance()
        strangers = [e for e in failures if isinstance(e, StreamChangedError)]
        if self.nodes.cluster_id and 2 * len(strangers) > len(failures):  # the rest could not form a quorum
            raise strangers[0]
        if len(failures) == 1 or not any(self.is_transient(e) for e in failures):
            raise failures[0]
        self._wait_longer()
        raise ConnectionLostError("no node is reachable: " + "; ".join(map(str, failures)))

    def disconnect(self) -> None:
        if self._current:
            self._current.close()
            self._current = None

    def is_transient(self, error: LedgerError) -> bool:
        if isinstance(error, NotLeaderError) and error.text and len(self.nodes.addresses) == 1:
            return False
        if isinstance(error, ServerError):
            return error.code in _TRANSIENT or error.unknown or "memory_busy" in error.kinds
        return isinstance(error, ConnectionLostError)

    def leave(self, error: LedgerError) -> None:
        """Moves to the leader if the error names one of the client's addresses, or else to the next node."""
        if self._current and self._current.timed_out:
            self._wait_longer()
        self.disconnect()
        known = [str(address) for address in self.nodes.addresses]
        if isinstance(error, NotLeaderError) and error.text in known and error.text != known[self._index]:
            self._index = known.index(error.text)
        else:
            self._advance()
        if isinstance(error, NotLeaderError) and error.text not in known:
            self._note_referral(error.text)

    def _note_referral(self, leader: str) -> None:
        """The leader may be a new or moved node. The listed addresses come first, as one may be another name for it."""
        if not leader or len(self.nodes.addresses) == 1:
            return
        self._referrals += 1
        if self._referrals % len(self.nodes.addresses) == 0:
            self._unlisted = self.nodes.trusted(leader)

    def _advance(self) -> None:
        self._index = (self._index + 1) % len(self.nodes.addresses)

    def _wait_longer(self) -> None:
        """A slow network must not make every node look dead for ever."""
        self._patience = min(self._patience * 1.5, DEAD_SECONDS)

    def reset_patience(self) -> None:
        self._referrals = 0
        if len(self.nodes.addresses) > 1:
            self._patience = _FAILOVER_SECONDS


class Retry:
    """The backoff and the deadline of one operation. Progress restarts both."""

    def __init__(self, session: Session) -> None:
        self._session = session
        self._tries = 0
        self.deadline = time.monotonic() + session.nodes.timeout

    def progress(self) -> None:
        self._tries = 0
        self.deadline = time.monotonic() + self._session.nodes.timeout
        self._session.reset_patience()

    def pause(self, error: LedgerError) -> None:
        """Prepares the next attempt, or raises UnavailableError."""
        nodes = self._session.nodes
        if code_of(error) != Code.ABORTED or self._tries:
            self._session.leave(error)
        if time.monotonic() >= self.deadline:
            raise UnavailableError(f"gave up after {nodes.timeout:g} s: {nodes.outage.explain(error)}") from error
        if self._tries:
            time.sleep(min(0.005 * 2 ** min(self._tries, 6), 0.2) * random.uniform(0.5, 1))
        self._tries += 1
