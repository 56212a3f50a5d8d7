"""The versions of a stream's schema."""

import zlib
from dataclasses import dataclass
from typing import Any

from ._schema import Schema, schema_from_json

_UNITS = ("ns", "us", "ms")
_KINDS = ("i8", "u8", "i16", "u16", "i32", "u32", "i64", "u64")
_NAME_MAX = 12


@dataclass(frozen=True)
class Version:
    schema: Schema
    names: dict[str, str]  # of its fields, by their original names, which dictionaries and partition keys use


def versions_from_json(history: list[dict[str, Any]]) -> tuple[Version, ...]:
    originals: list[str] = []
    versions = []
    for entry in history:
        stored = schema_from_json(entry["schema"])
        originals += [f.name for f in stored.fields[len(originals) :]]
        visible = {originals[i]: f for i, f in enumerate(stored.fields) if f.name not in entry.get("retired", ())}
        versions.append(Version(Schema(stored.unit, visible.values()), {old: f.name for old, f in visible.items()}))
    return tuple(versions)


def tag(schema: Schema, stream_id: bytes) -> int:
    """Returns the checksum that names a version of a stream's schema: see docs/format.md."""
    canonical = bytes([_UNITS.index(schema.unit) + 1, len(schema.fields)])
    for f in schema.fields:
        canonical += f.name.encode().ljust(_NAME_MAX, b"\0") + bytes([_KINDS.index(f.kind) + 1, f.scale])
    return zlib.crc32(stream_id + canonical)
