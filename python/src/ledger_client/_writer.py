"""The appends of a Stream: anonymous producers, and the routing of records to partitions."""

import threading
from collections.abc import Callable, Iterable
from functools import partial
from typing import NamedTuple

from ._errors import LedgerError, PartialAppendError, ServerError, describe_interrupt
from ._pipeline import PendingAppend, Pipeline
from ._session import Nodes, Session
from ._target import Target
from ._wire import ANY, Code


def partition_of(key: int, partitions: int) -> int:
    """The hash of docs/spec/format.md: the finalizer of MurmurHash3, then jump consistent hashing."""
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

    def __init__(self, nodes: Nodes, on_other_codes: Callable[[], None], number_fields: Callable[[], str]) -> None:
        self._number_fields = number_fields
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
            pipeline.number_fields = self._number_fields
        return pipeline

    def append_by_key(self, target: Target, rows: list[list[int]], reopen: Callable[[], Target]) -> dict[int, range]:
        batches = _route(target, rows, range(len(rows)))
        for partition, indexes in batches.items():
            limit = target.parts[partition].batch_max
            if len(indexes) > limit:
                raise ValueError(f"partition {partition} would get {len(indexes)} records, and the limit is {limit}")
        sent: dict[int, _Share] = {}
        try:
            with self._lock:
                self._send_shares(target, rows, batches, reopen, sent)
        except LedgerError as e:
            appended, unknown, remaining = _outcome(sent, len(rows))
            if not appended and not (unknown and remaining):
                raise
            raise PartialAppendError(e, appended, unknown, remaining) from e
        except (KeyboardInterrupt, SystemExit) as e:
            appended, unknown, remaining = _outcome(sent, len(rows))
            text = f"{len(remaining)} records were not appended, and {len(unknown)} more are in doubt"
            describe_interrupt(e, text, appended=appended, unknown=unknown, remaining=remaining)
            raise
        return _outcome(sent, len(rows))[0]

    def _send_shares(
        self,
        target: Target,
        rows: list[list[int]],
        batches: dict[int, list[int]],
        reopen: Callable[[], Target],
        sent: dict[int, _Share],
    ) -> None:
        """Sends each partition its records. sent gets the last attempt of each before that can have an effect."""

        def submit(partition: int, pipeline: Pipeline) -> PendingAppend:
            indexes = batches[partition]
            batch = PendingAppend(pipeline, [rows[i] for i in indexes], None)
            sent[partition] = _Share(batch, indexes)
            pipeline.enqueue(batch)
            return batch

        while batches:
            partition = min(batches)
            try:
                self.send(target.parts[partition], partial(submit, partition))
                del batches[partition]
            except ServerError as e:
                if e.code != Code.WRONG_PARTITION:
                    raise
                # The set has grown, or a key has got another code. The result has one range for a partition.
                sent.pop(partition, None)
                target = reopen()
                moved = _route(target, rows, _indexes(batches))
                if moved == batches or moved.keys() & sent.keys():
                    raise
                batches = moved


class _Share(NamedTuple):
    """The records of one partition, and their indexes in the caller's batch."""

    batch: PendingAppend
    indexes: list[int]


def _outcome(sent: dict[int, _Share], count: int) -> tuple[dict[int, range], list[int], list[int]]:
    """Returns the attributes appended, unknown and remaining of a PartialAppendError."""
    appended: dict[int, range] = {}
    unknown: list[int] = []
    remaining = set(range(count))
    for partition, (batch, indexes) in sent.items():
        if isinstance(batch._outcome, range):
            appended[partition] = batch._outcome
        elif batch._is_in_doubt() or batch._is_appended():  # an interrupt can lose the sequence numbers
            unknown += indexes
        else:
            continue
        remaining.difference_update(indexes)
    return appended, unknown, sorted(remaining)


def _route(target: Target, rows: list[list[int]], indexes: Iterable[int]) -> dict[int, list[int]]:
    key = target.schema.index(target.name_of(target.key)) - 1
    batches: dict[int, list[int]] = {}
    for i in indexes:
        batches.setdefault(partition_of(rows[i][key], len(target.parts)), []).append(i)
    return batches


def _indexes(batches: dict[int, list[int]]) -> list[int]:
    return sorted(i for batch in batches.values() for i in batch)
