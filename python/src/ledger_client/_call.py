"""The Call request and the items of its response."""

import itertools
import json
import math
import struct
from collections.abc import Callable, Generator, Iterator
from enum import IntEnum
from typing import Any

from ._connection import Connection
from ._errors import ProtocolError, from_failure
from ._join import join_steps
from ._wire import BODY_MAX, CREDIT, HEADER, Type


class Item(IntEnum):
    IDLE = 0  # not sent by servers: nothing has arrived for a moment
    # Begin of what TestConstants generates.
    VALUE = 1
    FAILURE = 2
    STEP = 3
    PROBLEM = 4
    COLUMNS = 5
    ROW = 6
    EVENT = 7
    PROGRESS = 8
    SESSIONS = 9
    ARROW = 10
    # End of what TestConstants generates.


def to_json(value: object) -> bytes:
    """Raises ValueError for a lone surrogate, which the server would replace."""
    text = json.dumps(value, ensure_ascii=False, separators=(",", ":")).encode()
    if len(text) > BODY_MAX - 8:
        raise ValueError(f"the request has {len(text)} bytes, and the limit is 8 MiB")
    return text


def staleness(seconds: float | None) -> dict[str, int]:
    return {} if seconds is None else {"max_staleness_ns": int(seconds * 1e9)}


def _allowing_unknown(call: dict[str, Any]) -> dict[str, Any]:
    """Returns a call in which a string that has not traded yet matches nothing."""
    if "scan" in call:
        return {**call, "scan": {**call["scan"], "allow_unknown": True}}
    if query := call.get("query"):
        return {**call, "query": {**query, "args": {"allow_unknown": "true", **query["args"]}}}
    return call


def _cut(pending: bytearray, take_rows: Callable[[bytearray], None] | None = None) -> Iterator[tuple[int, bytes]]:
    """Takes the complete items out of a buffer."""
    while len(pending) >= 5 and len(pending) >= (end := 5 + int.from_bytes(pending[1:5], "little")):
        if take_rows and pending[0] == Item.ROW:
            take_rows(pending)
            continue
        kind, content = pending[0], bytes(memoryview(pending)[5:end])
        del pending[:end]
        yield kind, content


def _joined(waiting: Iterator[tuple[int, bytes]]) -> Iterator[tuple[int, bytes]]:
    for kind, group in itertools.groupby(waiting, lambda item: item[0]):
        contents = [content for _, content in group]
        for content in join_steps(contents) if kind == Item.STEP else contents:
            yield kind, content


def items(
    c: Connection, call: dict[str, Any], take_rows: Callable[[bytearray], None] | None = None
) -> Generator[tuple[int, bytes]]:
    """Yields the kind and the content of each item. A failure item is raised.

    take_rows removes the rows of a query from the start of a buffer, so that they need not be yielded one by one.
    """
    text = to_json(_allowing_unknown(call))
    request = c.start(Type.CALL, struct.pack("<I", len(text)) + text)
    pending, used, last = bytearray(), 0, False
    follows = call.get("scan", {}).get("follow")
    try:
        while not last:
            frame = c.receive(request)
            if frame is None:
                yield Item.IDLE, b""
                continue
            body = c.body_of(frame, Type.RESULT)
            last = bool(body[0] & 1)
            pending += memoryview(body)[4:]
            used += HEADER.size + 4 + len(body)
            if used >= CREDIT // 4 and not last:
                c.grant(request, used)
                used = 0
            if follows and not last and len(pending) < CREDIT and c.has_result(request):
                continue  # a reader that is behind gets all that has arrived in one step
            for kind, content in _joined(_cut(pending)) if follows else _cut(pending, take_rows):
                if kind == Item.FAILURE:
                    raise from_failure(json.loads(content), call["op"])
                yield kind, content
        if pending:
            raise ProtocolError(f"{c.address}: the response ends within an item")
    finally:
        c.finish(request, cancel=not last)


def value(c: Connection, call: dict[str, Any], deadline: float = math.inf) -> Any:
    """Returns the result of an operation that has one value."""
    result = None
    for kind, content in items(c, call):
        if kind == Item.VALUE:
            result = json.loads(content)
        elif kind == Item.IDLE:
            c.check_deadline(deadline)
    return result
