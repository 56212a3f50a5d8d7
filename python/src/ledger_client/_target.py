"""Opening a stream, and what identifies it afterwards."""

import base64
import contextlib
import json
import struct
from dataclasses import dataclass
from typing import Any, NamedTuple

from . import _call
from ._connection import Connection
from ._errors import LedgerError, ProtocolError, StreamChangedError, UnsupportedError
from ._schema import Schema, schema_from_json
from ._wire import BOUNDED, HAS_STREAM_ID, WITH_ID, Code, Type


@dataclass(frozen=True)
class Target:
    """A plain stream, one partition, or a set of partitions."""

    name: str
    id: bytes
    schema: Schema
    batch_max: int
    parts: tuple["Target", ...] = ()  # of a set
    key: str = ""  # the field that routes the records of a set

    def call(self, op: str, max_staleness: float | None = None, **arguments: Any) -> dict[str, Any]:
        return {"op": op, "name": self.name, "id": list(self.id), **_call.staleness(max_staleness), **arguments}

    def require_single(self, what: str) -> None:
        if self.parts:
            raise UnsupportedError(f"{self.name} is a partition set, and {what} needs one partition: use partition(i)")

    def check_schema(self, expected: str | None) -> None:
        if expected is not None and expected.split() != str(self.schema).split():
            raise ValueError(f"{self.name} has schema {str(self.schema)!r}, expected {expected!r}")


class Opened(NamedTuple):
    target: Target
    handle: int
    durability: int
    oldest: int
    published: int
    newest_batch: int


def open_handle(
    c: Connection,
    name: str,
    deadline: float,
    *,
    stream_id: bytes | None = None,
    producer: bytes = bytes(32),
    flags: int = 0,
    max_staleness: float | None = None,
) -> Opened:
    """Sends Open. producer is the producer ID followed by the instance ID."""
    expected = stream_id if stream_id and c.flags & HAS_STREAM_ID else b""
    if expected:
        flags |= WITH_ID
    if max_staleness is not None:
        flags |= BOUNDED | int(max_staleness * 1000) << 8
    body = c.ask(Type.OPEN, producer + struct.pack("<I", flags) + expected + name.encode(), Type.OPENED, deadline)
    handle, durability, found, oldest, published, newest, batch_max, width = struct.unpack_from(
        "<IB3x16s8xQQ8xQII", body
    )
    if stream_id not in (None, found):
        c.close()  # which releases the producer
        raise StreamChangedError(Code.CHANGED, f"{name} was replaced by a different stream after it was opened")
    schema = schema_from_json(json.loads(body[72:]))
    if schema.record.size != width:
        raise ProtocolError(f"{name}: a record has {width} bytes, but {schema.record.size} by its schema")
    return Opened(Target(name, found, schema, batch_max), handle, durability, oldest, published, newest)


def release_handle(c: Connection, handle: int) -> None:
    if not _call.has_calls(c):
        c.close()  # such a server has no Release
        return
    with contextlib.suppress(LedgerError):
        c.send(Type.RELEASE, 0, struct.pack("<I", handle))


def shared_handle(c: Connection, target: Target, deadline: float) -> int:
    """Returns a handle without a producer, which stays open with the connection."""
    key = target.name + "/" + target.id.hex()
    if key not in c.handles:
        c.handles[key] = open_handle(c, target.name, deadline, stream_id=target.id).handle
    return c.handles[key]


def describe(c: Connection, name: str, stream_id: bytes | None, max_staleness: float | None, deadline: float) -> Target:
    if not _call.has_calls(c):
        return open_handle(c, name, deadline, stream_id=stream_id, max_staleness=max_staleness).target
    call = {"op": "open", "name": name, "id": list(stream_id or bytes(16)), **_call.staleness(max_staleness)}
    opened = _call.value(c, call, deadline)
    schema, layout = schema_from_json(opened["schema"]), opened["layout"]
    ids, limits = base64.b64decode(opened["ids"]), opened["batch_max"]
    if not layout["Partitions"]:
        return Target(name, ids, schema, limits[0])
    parts = tuple(Target(f"{name}@{i}", ids[16 * i : 16 * i + 16], schema, limit) for i, limit in enumerate(limits))
    return Target(name, bytes(layout["ID"]), schema, min(limits), parts, layout["Key"])
