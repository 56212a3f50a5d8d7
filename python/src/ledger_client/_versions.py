"""The versions of a stream's schema."""

import zlib
from dataclasses import dataclass
from typing import Any

from ._schema import Field, Schema, schema_from_json

_UNITS = ("ns", "us", "ms")
_KINDS = ("i8", "u8", "i16", "u16", "i32", "u32", "i64", "u64")
_NAME_MAX = 12


@dataclass(frozen=True)
class Default:
    """Stands for the value of a field that a record omits. stored is 0 for no ID and no string."""

    stored: int


@dataclass(frozen=True)
class Version:
    schema: Schema
    names: dict[str, str]  # of its fields, by every name that they have in any version
    defaults: dict[str, int]  # the stored values of the fields that some version lacks


def versions_from_json(history: list[dict[str, Any]]) -> tuple[Version, ...]:
    schemas = [schema_from_json(entry["schema"]) for entry in history]
    slots = {f.name: i for stored in schemas for i, f in enumerate(stored.fields)}  # a name is never reused
    initial = {slots[name]: int(text) for entry in history for name, text in entry.get("defaults", {}).items()}
    retired = {slots[name] for entry in history for name in entry.get("retired", ())}
    lasting = set(range(len(schemas[0].fields) if schemas else 0)) - retired
    versions = []
    for entry, stored in zip(history, schemas, strict=True):
        visible = {i: f for i, f in enumerate(stored.fields) if f.name not in entry.get("retired", ())}
        names = {name: visible[i].name for name, i in slots.items() if i in visible}
        defaults = {f.name: initial.get(i, 0) for i, f in visible.items() if i not in lasting}
        versions.append(Version(Schema(stored.unit, visible.values()), names, defaults))
    return tuple(versions)


def tag(schema: Schema, stream_id: bytes) -> int:
    """Returns the checksum that names a version of a stream's schema: see docs/spec/format.md."""
    columns = [column for f in schema.fields for column in _canonical(f)]
    return zlib.crc32(stream_id + bytes([_UNITS.index(schema.unit) + 1, len(columns)]) + b"".join(columns))


def _canonical(field: Field) -> list[bytes]:
    """Returns the name, kind and scale byte of each column that stores a field. An ID has one for each 8 bytes."""
    name = field.name.encode()
    if len(name) > _NAME_MAX:
        name = b"%s_%06x" % (name[:5], zlib.crc32(name) & 0xFFFFFF)
    name = name.ljust(_NAME_MAX, b"\0")
    if not field.is_id:
        return [name + bytes([_KINDS.index(field.kind) + 1, field.scale])]
    words = field.size // 8
    marker = 0x80 | (field.kind == "uuid") << 6 | (words - 1) << 3
    return [name + bytes([_KINDS.index("u64") + 1, marker | index]) for index in range(words)]
