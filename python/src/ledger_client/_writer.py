"""The appends of a Stream: anonymous producers, and the routing of records to partitions."""

import threading
from collections.abc import Callable, Iterable

from ._errors import LedgerError, OutcomeUnknownError, PartialAppendError, ServerError
from ._pipeline import PendingAppend, Pipeline
from ._session import Nodes, Session
from ._target import Target
from ._wire import ANY, Code


def partition_of(key: int, partitions: int) -> int:
    """The hash of docs/format.md: the finalizer of MurmurHash3, then jump consistent hashing."""
    key &= ANY
    for factor in (0xFF51AFD7ED558CCD, 0xC4CEB9FE1A85EC53):
        key = (key ^ key >> 33) * factor & ANY
    key ^= key >> 33
    chosen = candidate = 0
    while candidate < partitions:
        chosen = candidate
        key = (key * 2862933555777941757 + 1) & ANY
        candidate = int((chosen + 1) * (float(1 << 31) / ((key >> 33) + 1)))
    return chosen


class Writer:
    """One batch at a time on one connection. It is thread safe."""

    def __init__(self, nodes: Nodes, on_other_codes: Callable[[], None]) -> None:
        self._on_other_codes = on_other_codes
        self._session = Session(nodes)
        self._lock = threading.RLock()
        self._pipelines: dict[bytes, Pipeline] = {}

    def append(self, target: Target, rows: list[list[int]], at: int | None = None) -> range:
        return self.send(target, lambda pipeline: pipeline.submit(rows, at))

    def send(self, target: Target, submit: Callable[[Pipeline], PendingAppend]) -> range:
        with self._lock:
            try:
                return submit(self._pipeline(target)).result()
            except ServerError as e:
                if e.code not in (Code.FORGOTTEN, Code.NUMBER_GAP):  # a gap is left by a stream that went back
                    raise
            return submit(self._pipeline(target)).result()  # not appended, so a new producer may send it

    def flush(self) -> None:
        with self._lock:
            for pipeline in self._pipelines.values():
                pipeline.flush()

    def _pipeline(self, target: Target) -> Pipeline:
        pipeline = self._pipelines.get(target.id)
        if pipeline is None or pipeline.failure:
            pipeline = self._pipelines[target.id] = Pipeline(self._session, target)
            pipeline.on_other_codes = self._on_other_codes
        return pipeline

    def append_by_key(self, target: Target, rows: list[list[int]], reopen: Callable[[], Target]) -> dict[int, range]:
        batches = _route(target, rows, range(len(rows)))
        appended: dict[int, range] = {}
        with self._lock:
            while batches:
                partition = min(batches)
                try:
                    try:
                        batch = [rows[i] for i in batches[partition]]
                        appended[partition] = self.append(target.parts[partition], batch)
                        del batches[partition]
                    except ServerError as e:
                        if e.code != Code.WRONG_PARTITION:
                            raise
                        # The set has grown, or a key has got another code. The result has one range for a partition.
                        target = reopen()
                        moved = _route(target, rows, _indexes(batches))
                        if moved == batches or moved.keys() & appended.keys():
                            raise
                        batches = moved
                except LedgerError as e:
                    unknown = batches.pop(partition) if isinstance(e, OutcomeUnknownError) else []
                    if not appended and not (unknown and batches):
                        raise
                    raise PartialAppendError(e, appended, unknown, _indexes(batches)) from e
        return appended


def _route(target: Target, rows: list[list[int]], indexes: Iterable[int]) -> dict[int, list[int]]:
    key = target.schema.index(target.name_of(target.key)) - 1
    batches: dict[int, list[int]] = {}
    for i in indexes:
        batches.setdefault(partition_of(rows[i][key], len(target.parts)), []).append(i)
    return batches


def _indexes(batches: dict[int, list[int]]) -> list[int]:
    return sorted(i for batch in batches.values() for i in batch)
