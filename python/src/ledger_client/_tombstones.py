"""How a consumer of a compacted stream notices the deletions that it has missed. See docs/spec/format-compaction.md."""

import contextlib
from collections.abc import Callable

from ._cursor import Cursor, Span
from ._errors import ProtocolError
from ._scan import Scan, Step
from ._session import Nodes
from ._target import Target
from ._wire import ANY


class TombstoneGuard:
    """Stores a consumer's horizon before it gets records, because its position does not say which ones it has."""

    def __init__(self, nodes: Nodes, target: Target, horizon: int, store: Callable[[int, int], None]) -> None:
        self._nodes, self._horizon, self._store = nodes, horizon, store
        self._target = target
        empty = self._first_span(Scan(target, follow=False, end=0))
        self._compacted, self._first = empty.horizon == ANY, empty.next

    def before_step(self, before: Cursor, after: Cursor) -> None:
        at, span = before[0].next, after[0]
        if not self._compacted or span.next <= at:
            return
        # A scan from the start assumes a reader without records, and takes the horizon of the newest base. If the
        # consumer has records from before that, a scan from the first tombstone that it needs makes the check.
        needed = max(at, self._horizon)
        if self._horizon and needed < span.horizon:
            self._first_span(Scan(self._target, follow=True, start=needed))
        # Without a base file, the record after the first one may already be a tombstone for it.
        horizon = max(span.horizon, self._first + 1)
        first_records = not self._horizon and horizon > at
        older_base = self._horizon > max(horizon, at)  # on a node that lags
        if first_records or older_base:
            self._store(self._first, horizon)
            self._horizon = horizon

    def _first_span(self, scan: Scan) -> Span:
        """Returns the range of a scan without reading its records."""
        with self._nodes.borrow() as session, contextlib.closing(scan.steps(session)) as steps:
            for step in steps:
                if isinstance(step, Step):
                    return step.cursor[0]
        raise ProtocolError(f"{self._target.name}: a scan ended without a cursor")
