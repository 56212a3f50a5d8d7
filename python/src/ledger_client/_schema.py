"""The fields of a stream and the layout of its records."""

import struct
from collections.abc import Iterable
from dataclasses import dataclass
from functools import cached_property
from typing import Any

_FORMATS = {"i8": "b", "u8": "B", "i16": "h", "u16": "H", "i32": "i", "u32": "I", "i64": "q", "u64": "Q"}


@dataclass(frozen=True)
class Field:
    """A value of a record. kind is i8 to u64, uuid or char8 to char64. scale is the number of decimal places."""

    name: str
    kind: str
    scale: int = 0

    def __str__(self) -> str:
        return f"{self.name}:{self.kind}" + (f":{self.scale}" if self.scale else "")

    @cached_property
    def is_id(self) -> bool:
        """Whether the kind is uuid or charN."""
        return self.kind == "uuid" or self.kind.startswith("char")

    @cached_property
    def size(self) -> int:
        """The size in bytes."""
        if self.is_id:
            return 16 if self.kind == "uuid" else int(self.kind.removeprefix("char"))
        return int(self.kind[1:]) // 8

    @cached_property
    def limits(self) -> range:
        """The integers that the field can store. An ID field stores none."""
        if self.is_id:
            return range(0)
        count = 1 << 8 * self.size
        return range(count) if self.kind[0] == "u" else range(-count // 2, count // 2)

    @cached_property
    def is_time(self) -> bool:
        """Whether this is ts or another time, such as venue_ts."""
        return self.kind == "i64" and not self.scale and (self.name == "ts" or self.name.endswith("_ts"))


class Schema:
    """The time unit (ns, us or ms) and the fields of a stream. str() gives the form "ns px:i64:2 qty:u32"."""

    def __init__(self, unit: str, fields: Iterable[Field]) -> None:
        self.unit = unit
        self.fields = tuple(fields)
        self.columns = (Field("seq", "u64"), Field("ts", "i64"), *self.fields)
        self.names = tuple(f.name for f in self.columns)
        layout, end, offsets = "<", 0, []
        for f in self.columns:
            padding = -end % min(f.size, 8)
            code = f"{f.size}s" if f.is_id else _FORMATS[f.kind]
            layout += f"{padding}x{code}"
            offsets.append(end + padding)
            end += padding + f.size
        self.offsets = tuple(offsets)
        self.record = struct.Struct(f"{layout}{-end % 8}x")

    def __str__(self) -> str:
        return " ".join([self.unit, *map(str, self.fields)])

    def __repr__(self) -> str:
        return f"<Schema {self}>"

    def index(self, name: str) -> int:
        """Returns the position of a name in columns."""
        if name not in self.names:
            raise ValueError(f"no field {name!r}; the stream has {', '.join(self.names)}")
        return self.names.index(name)


def schema_from_json(value: dict[str, Any]) -> Schema:
    return Schema(value["unit"], (Field(f["name"], f["kind"], f.get("scale", 0)) for f in value["fields"]))
