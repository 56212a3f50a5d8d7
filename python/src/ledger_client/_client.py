"""The entry point."""

import functools
import json
import os
import ssl
from collections.abc import Callable, Iterable, Mapping, Sequence
from contextlib import AbstractContextManager
from datetime import timedelta
from typing import Any, Self

from . import _create
from ._address import Path, is_local, parse_addresses, tls_context
from ._credentials import Credential, token_of
from ._errors import LedgerError, ServerError
from ._schema import Field, Schema
from ._session import Nodes
from ._sql_result import SQLResult, load_duckdb
from ._stream import Stream
from ._target import describe, with_meanings
from ._wire import STALENESS_MAX_MS, Type
lazy from ._sql import execute  # which imports DuckDB


class Client:
    """The connections to one server or cluster. Create it with connect or open. It is thread safe."""

    def __init__(self, nodes: Nodes) -> None:
        self._nodes = nodes
        self._on_close: Callable[[], object] = lambda: None
        self._explain: Callable[[str], str] = lambda name: ""  # why a stream cannot be opened

    @property
    def cluster_id(self) -> str | None:
        """The ID of the cluster, or None for a standalone server."""
        return self._nodes.cluster_id

    def streams(self) -> list[str]:
        """Returns the names of the streams that the credential may use."""
        stats = self._nodes.run(lambda c, deadline: c.ask(Type.STATS, bytes(4), Type.STATS, deadline))
        return list(json.loads(stats[4:]).get("streams") or ())

    def stream(self, name: str, *, schema: str | None = None, learn: Iterable[str] = ()) -> Stream:
        """Opens a stream, a partition set, or a partition such as "fills@3".

        schema, such as "ns px:i64:2 qty:u32", selects one of the stream's versions; the default is the newest.
        learn names the fields that take new strings, besides sym and those that already have strings.
        """
        nodes = self._nodes
        try:
            target = nodes.run(lambda c, deadline: describe(c, name, None, nodes.max_staleness, deadline))
        except ServerError as e:
            e.text += self._explain(name)
            raise
        target = target.with_schema(schema)
        if target.version:
            target = with_meanings(nodes, target, nodes.max_staleness)
        return Stream(nodes, target, learn)

    def sql(
        self, statement: str, params: Sequence[object] | Mapping[str, object] | None = None, *, partial: bool = False
    ) -> SQLResult:
        """Runs one select in DuckDB. params has a value for each ?, or for each name such as $symbol.

        Each stream is a table of the records that exist at the call, in its newest schema. net_fills.STREAM has its
        fills after busts and corrections. orders.STREAM and positions.STREAM have the results of those queries.
        A mistake in the statement raises DuckDB's own error. See docs/sql.md.
        A table that lacks records raises GapError, and one with undecided cells IncompleteError, unless partial is set.
        """
        with self._execute(statement, params, partial) as (names, relation):
            return SQLResult(names, relation)

    def _execute(self, statement: str, params: object, partial: bool) -> AbstractContextManager[tuple[list[str], Any]]:
        load_duckdb()
        return execute(self.streams(), self.stream, statement, params, partial)

    def create(
        self,
        name: str,
        fields: str | Iterable[str | Field] | Schema | None = None,
        *,
        shape: str | None = None,
        unit: str | None = None,
        learn: Iterable[str] = (),
        exist_ok: bool = False,
        partitions: int | None = None,
        key: str | None = None,
        durability: str | None = None,
        sync_every: timedelta | None = None,
        append_time: bool = False,
        capacity: int | None = None,
        layout: str | None = None,
        journals: int | None = None,
        first_seq: int | None = None,
        keep_records: int | None = None,
        max_bytes: int | None = None,
        max_age: timedelta | None = None,
        max_write_age: timedelta | None = None,
        consumed: bool | None = None,
        max_lag: int | None = None,
        max_lag_wait: timedelta | None = None,
        compact_by: str | None = None,
        tombstone: str | None = None,
        tombstone_lifetime: timedelta | None = None,
    ) -> Stream:
        """Creates a stream or a partition set, and opens it. It needs the admin role on all streams.

        Give either a shape, such as "fill", or fields: "px:i64:2 qty:u32", a list, or another stream's schema.
        learn is as in stream(). The options after exist_ok are the flags of ledgerctl create.

        If the name is in use, ExistsError is raised. With exist_ok, the stream is opened instead, provided that it
        has the schema in one of its versions, and the settings given. first_seq is not compared.
        """
        settings = _create.settings(
            partitions=partitions,
            key=key,
            durability=durability,
            sync_every=sync_every,
            append_time=append_time,
            capacity=capacity,
            layout=layout,
            journals=journals,
            first_seq=first_seq,
            keep_records=keep_records,
            max_bytes=max_bytes,
            max_age=max_age,
            max_write_age=max_write_age,
            consumed=consumed,
            max_lag=max_lag,
            max_lag_wait=max_lag_wait,
            compact_by=compact_by,
            tombstone=tombstone,
            tombstone_lifetime=tombstone_lifetime,
        )
        return _create.create(self._nodes, name, _create.schema_text(fields, shape, unit), settings, learn, exist_ok)

    def close(self) -> None:
        """Closes all connections. Calls in other threads fail. Flush producers first."""
        self._nodes.close()
        self._on_close()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()


def connect(
    addresses: str | Sequence[str],
    *,
    token: str = "",
    token_file: Path | None = None,
    tls: bool | ssl.SSLContext | None = None,
    ca: Path | None = None,
    cert: Path | None = None,
    key: Path | None = None,
    timeout: float | None = 30,
    max_staleness: float | None = 0,
) -> Client:
    """Connects to a server, or to a cluster given the addresses of all its nodes. It fails if none responds.

    ca, cert and key are PEM files, and imply TLS. tls=True uses the system's certificate authorities. That is the
    default, unless all addresses are on loopback or a Unix socket. tls=False sends the token unencrypted.
    token_file takes the place of token. All these files are read again for each new connection.
    timeout is how many seconds an operation retries without progress; None retries without limit.
    max_staleness, in seconds, bounds the age of cluster reads. 0 is linearizable, and None accepts any age.
    """
    if timeout is not None and not timeout > 0:
        raise ValueError(f"timeout must be positive or None, got {timeout}")
    if max_staleness is not None and not 0 <= max_staleness * 1000 <= STALENESS_MAX_MS:
        raise ValueError(f"max_staleness must be from 0 to {STALENESS_MAX_MS // 1000} or None, got {max_staleness}")
    credential = token_of(token, token_file)
    try:
        parsed = parse_addresses(addresses)
        if tls is None and not all(map(is_local, parsed)):
            tls = True
        context = Credential(functools.partial(tls_context, tls), ca, cert, key)
        nodes = Nodes(parsed, credential, context, timeout, max_staleness)
        with nodes.borrow() as session:
            session.connection()
    except (LedgerError, TypeError, ValueError) as e:
        # Only now, because a host may have the name of a directory.
        if isinstance(addresses, (str, os.PathLike)) and os.path.isdir(addresses):
            e.args = (f"{e}; to read that directory, use ledger_client.open({os.fspath(addresses)!r})",)
        raise
    return Client(nodes)
