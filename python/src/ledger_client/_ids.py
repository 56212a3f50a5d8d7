"""Conversion between text and the stored bytes of an ID field: see package schema."""

import math
import operator
import re
import unicodedata
from decimal import Decimal
from typing import Any
from uuid import UUID

from ._schema import Field
from ._values import NotTextError

_CONTROL = re.compile(r"[\x00-\x1f\x7f]")
_DIGITS = r"[0-9a-f]{32}|[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}"
_UUID = re.compile(rf"(?:urn:uuid:)?({_DIGITS})|\{{({_DIGITS})\}}", re.IGNORECASE | re.ASCII)


def to_id(value: Any, field: Field) -> bytes:
    """Returns the bytes of an ID, without padding. It never cuts, which struct.pack would do."""
    if value is None or (isinstance(value, float) and math.isnan(value)):  # NaN is a missing string in pandas
        return b""
    text = _text(value, field)
    if field.kind == "uuid" and text:
        return _parse_uuid(text)
    if _CONTROL.search(text):
        raise ValueError(f"{text!r:.80} has a control character")
    stored = unicodedata.normalize("NFC", text).encode()
    if len(stored) > field.size:
        raise ValueError(f"{text!r:.80} has {len(stored)} bytes, and {field.kind} holds {field.size}")
    return stored


def _text(value: Any, field: Field) -> str:
    if isinstance(value, str):
        return str.__str__(value)  # of an enum, its value
    if isinstance(value, UUID):
        return str(value)
    if field.kind == "uuid":
        raise TypeError(f"expected a string, a UUID or None, got {type(value).__name__}")
    if isinstance(value, Decimal) and value.as_tuple().exponent == 0:  # as SQL has large integers
        return str(value)
    if hasattr(value, "__index__") and not isinstance(value, bool):
        return str(operator.index(value))
    kind = NotTextError if isinstance(value, float) else TypeError
    raise kind(f"expected a string, an int, a UUID or None, got {type(value).__name__}")


def _parse_uuid(text: str) -> bytes:
    match = _UUID.fullmatch(text)  # UUID() also accepts misplaced hyphens, underscores and blanks
    if not match:
        raise ValueError(f"{text!r:.80} is not a UUID such as 123e4567-e89b-12d3-a456-426614174000")
    return bytes.fromhex((match[1] or match[2]).replace("-", ""))


def from_id(stored: bytes, field: Field) -> str | None:
    """Returns the text that the server prints, or None for no ID."""
    trimmed = stored.rstrip(b"\0")
    if not trimmed:
        return None
    if field.kind == "uuid":
        return str(UUID(bytes=stored))
    return _CONTROL.sub(lambda c: f"\\x{ord(c[0]):02x}", trimmed.decode(errors="backslashreplace"))
