"""Opening a stream, and what identifies it afterwards."""

import base64
import json
import struct
from dataclasses import dataclass, replace
from functools import cached_property
from typing import Any, NamedTuple

from . import _call
from ._connection import Connection
from ._errors import ProtocolError, StreamChangedError, UnsupportedError
from ._meanings import Meanings
from ._schema import Schema, schema_from_json
from ._session import Nodes
from ._versions import Default, Version, tag, versions_from_json
from ._wire import ROWS_MAX, WITH_ID, WITH_TAG, Code, Type

# The fields that an ordinary fill does not need.
_OPTIONAL_IN_EXECUTIONS = ("ref", "client", "prior", "account", "session", "flags")


@dataclass(frozen=True)
class Target:
    """A plain stream, one partition, or a set of partitions."""

    name: str
    id: bytes
    schema: Schema
    records_max: int  # in one batch, whatever their size
    parts: tuple[Target, ...] = ()  # of a set
    key: str = ""  # the field that routes the records of a set, by its original name
    versions: tuple[Version, ...] = ()  # if the schema has several
    version: Version | None = None  # None for version 1
    summary: str = "{}"  # the JSON of the meanings. After a change of version, see with_meanings

    @cached_property
    def meanings(self) -> Meanings:
        return Meanings(self.schema, json.loads(self.summary))

    @property
    def batch_max(self) -> int:
        """The most records in one batch. It must fit a message, so it depends on the version's width."""
        return min(self.records_max, ROWS_MAX // self.schema.record.size)

    def call(self, op: str, max_staleness: float | None = None, **arguments: Any) -> dict[str, Any]:
        if self.version:
            arguments["schema_tag"] = tag(self.schema, self.id)
        return {"op": op, "name": self.name, "id": list(self.id), **_call.staleness(max_staleness), **arguments}

    def name_of(self, name: str) -> str:
        """Returns the name that a field has in the target's version, given any of its names."""
        version = self.version or (self.versions[0] if self.versions else None)
        return version.names.get(name, name) if version else name

    @property
    def holds_executions(self) -> bool:
        ids = {field.name for field in self.schema.fields if field.is_id}
        return {self.name_of("exec"), self.name_of("ref")} <= ids

    def later_fields(self) -> list[str]:
        """Returns the fields of the newest version that the target's version lacks."""
        newest = self.versions[-1].schema.fields if self.versions else ()
        return [field.name for field in newest if self.name_of(field.name) not in self.schema.names]

    def unknown_field(self, name: object) -> str:
        """Says what to do about a name that is no field."""
        if name in self.later_fields():
            return f"a later schema has it: open {self.name} with schema={str(self.versions[-1].schema)!r}"
        return f"{self.name} has {', '.join(self.schema.names[1:])}"

    def defaults(self, zeros: bool = False) -> dict[str, Default]:
        """Returns the values of the fields that a record may omit. With zeros, those are all but ts and a set's key."""
        optional = [self.name_of(name) for name in _OPTIONAL_IN_EXECUTIONS] if self.holds_executions else []
        stored = {field.name: 0 for field in self.schema.fields if zeros or field.name in optional}
        stored.pop(self.name_of(self.key), None)
        if self.versions:
            stored |= (self.version or self.versions[0]).defaults
        return {name: Default(value) for name, value in stored.items()}

    def in_version(self, version: Version | None) -> Target:
        if not version:
            return self
        parts = tuple(part.in_version(version) for part in self.parts)
        return replace(self, schema=version.schema, version=version, parts=parts)

    def with_schema(self, expected: str | None) -> Target:
        """Returns the target in the version that expected spells out, or in the newest."""
        if expected is None:
            expected = str(self.versions[-1].schema if self.versions else self.schema)
        if expected.split() != str(self.schema).split():
            for version in self.versions:
                if expected.split() == str(version.schema).split():
                    return self.in_version(version)
            replace(self, schema=self.versions[-1].schema if self.versions else self.schema).check_schema(expected)
        return self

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
    lineage: int


def open_handle(
    c: Connection,
    name: str,
    deadline: float,
    *,
    of: Target | None = None,
    producer: bytes = bytes(32),
    flags: int = 0,
) -> Opened:
    """Sends Open, for the stream and version of a target if given. producer is the producer ID and the instance ID."""
    expected = b""
    if of:
        expected, flags = of.id, flags | WITH_ID
    if of and of.version:
        flags |= WITH_TAG
        expected += struct.pack("<I", tag(of.schema, of.id))
    body = c.ask(Type.OPEN, producer + struct.pack("<I", flags) + expected + name.encode(), Type.OPENED, deadline)
    handle, durability, found, lineage, oldest, published, newest, batch_max, width = struct.unpack_from(
        "<IB3x16sQQQ8xQII", body
    )
    schema = schema_from_json(json.loads(body[72:]))
    if schema.record.size != width:
        raise ProtocolError(f"{name}: a record has {width} bytes, but {schema.record.size} by its schema")
    if of and str(schema) != str(of.schema):
        c.close()
        raise StreamChangedError(Code.CHANGED, f"{name} no longer has the schema {str(of.schema)!r}")
    return Opened(Target(name, found, schema, batch_max), handle, durability, oldest, published, newest, lineage)


def shared_handle(c: Connection, target: Target, deadline: float) -> int:
    """Returns a handle without a producer, which stays open with the connection."""
    key = target.name + "/" + target.id.hex() + "/" + str(target.schema)
    if key not in c.handles:
        c.handles[key] = open_handle(c, target.name, deadline, of=target).handle
    return c.handles[key]


def describe(c: Connection, name: str, of: Target | None, max_staleness: float | None, deadline: float) -> Target:
    """Opens a stream in version 1, or an earlier target again."""
    call = {"op": "open", "name": name, "id": list(of.id if of else bytes(16)), **_call.staleness(max_staleness)}
    if of and of.version:  # the meanings have the names of one version
        call["schema_tag"] = tag(of.schema, of.id)
    opened = _call.value(c, call, deadline)
    schema, layout = schema_from_json(opened["schema"]), opened["layout"]
    ids, limits = base64.b64decode(opened["ids"]), opened["batch_max"]
    versions, summary = versions_from_json(opened.get("history", [])), json.dumps(opened.get("meanings") or {})
    target = Target(name, ids, schema, limits[0], versions=versions, summary=summary)
    if layout["Partitions"]:
        parts = tuple(
            replace(target, name=f"{name}@{i}", id=ids[16 * i : 16 * i + 16], records_max=limit)
            for i, limit in enumerate(limits)
        )
        target = replace(target, id=bytes(layout["ID"]), records_max=min(limits), parts=parts, key=layout["Key"])
    return target.in_version(of.version if of else None)


def with_meanings(nodes: Nodes, target: Target, max_staleness: float | None) -> Target:
    """Returns the target with the meanings that its version of the schema has now."""
    summary = nodes.run(lambda c, deadline: describe(c, target.name, target, max_staleness, deadline)).summary
    return replace(target, summary=summary, parts=tuple(replace(part, summary=summary) for part in target.parts))
