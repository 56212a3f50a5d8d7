"""The position of a read in each partition."""

import json
from collections.abc import Sequence
from typing import Any, NamedTuple

from ._wire import ANY


class Span(NamedTuple):
    stream: bytes
    lineage: int
    next: int
    end: int  # exclusive
    horizon: int = 0  # 0 unless the stream is compacted; ANY for a read with an end
    session: int = 0  # of the newest writer whose records were visible; 0 if unknown


Cursor = tuple[Span, ...]


def cursor_to_json(cursor: Cursor) -> list[dict[str, Any]]:
    spans: list[dict[str, Any]] = []
    for s in cursor:
        spans.append({"next": {"Stream": list(s.stream), "Lineage": s.lineage, "Seq": s.next}, "end": s.end})
        if s.horizon:
            spans[-1]["horizon"] = s.horizon
        if s.session:
            spans[-1]["next"]["Session"] = s.session
    return spans


def cursor_from_json(spans: list[dict[str, Any]]) -> Cursor:
    return tuple(_span_from_json(span) for span in spans)


def _span_from_json(span: dict[str, Any]) -> Span:
    at = span["next"]
    horizon, session = span.get("horizon", 0), at.get("Session", 0)
    return Span(bytes(at["Stream"]), at["Lineage"], at["Seq"], span["end"], horizon, session)


def with_sessions(cursor: Cursor, sessions: Sequence[int]) -> Cursor:
    """Returns the cursor with these sessions. Spans beyond the list have none."""
    return tuple(span._replace(session=sessions[i] if i < len(sessions) else 0) for i, span in enumerate(cursor))


def format_cursor(cursor: Cursor, amendments_to: Sequence[int] = ()) -> str:
    """Returns the JSON form of store.Cursor. A reverse read of net records adds where its amendments end."""
    spans = cursor_to_json(cursor)
    for span, end in zip(spans, amendments_to, strict=False):
        span["amendments_to"] = end
    return json.dumps(spans, separators=(",", ":"))


def amendments_of(text: str | bytes) -> list[int]:
    """Returns what format_cursor has added to a valid cursor."""
    return [span["amendments_to"] for span in json.loads(text) if "amendments_to" in span]


def parse_cursor(text: str | bytes) -> Cursor:
    try:
        cursor = cursor_from_json(json.loads(text))
        if cursor and all(len(s.stream) == 16 and all(0 <= n <= ANY for n in s[1:]) for s in cursor):
            return cursor
    except (ValueError, TypeError, KeyError):
        pass
    raise ValueError(f"resume is not a cursor: {text!r:.80}")
