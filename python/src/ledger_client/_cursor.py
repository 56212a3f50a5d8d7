"""The position of a read in each partition."""

import json
from typing import Any, NamedTuple

from ._wire import ANY


class Span(NamedTuple):
    stream: bytes
    lineage: int
    next: int
    end: int  # exclusive
    horizon: int = 0  # 0 unless the stream is compacted; ANY for a read with an end


Cursor = tuple[Span, ...]


def cursor_to_json(cursor: Cursor) -> list[dict[str, Any]]:
    spans: list[dict[str, Any]] = []
    for s in cursor:
        spans.append({"next": {"Stream": list(s.stream), "Lineage": s.lineage, "Seq": s.next}, "end": s.end})
        if s.horizon:  # a server without compaction refuses the key
            spans[-1]["horizon"] = s.horizon
    return spans


def cursor_from_json(spans: list[dict[str, Any]]) -> Cursor:
    return tuple(
        Span(bytes(s["next"]["Stream"]), s["next"]["Lineage"], s["next"]["Seq"], s["end"], s.get("horizon", 0))
        for s in spans
    )


def format_cursor(cursor: Cursor) -> str:
    """Returns the JSON form of store.Cursor."""
    return json.dumps(cursor_to_json(cursor), separators=(",", ":"))


def parse_cursor(text: str | bytes) -> Cursor:
    try:
        cursor = cursor_from_json(json.loads(text))
        if cursor and all(len(s.stream) == 16 and all(0 <= n <= ANY for n in s[1:]) for s in cursor):
            return cursor
    except (ValueError, TypeError, KeyError):
        pass
    raise ValueError(f"resume is not a cursor: {text!r:.80}")
