"""Producers with their own connection, for pipelining, restarts and takeovers."""

import re
import uuid
from collections.abc import Callable, Iterable
from typing import Any, Self

from ._encoder import Encoder, Record
from ._pipeline import PendingAppend, Pipeline
from ._wire import ANY


def check_sequence(name: str, value: int | None) -> None:
    if value is not None and not (isinstance(value, int) and 0 <= value < ANY):
        raise ValueError(f"{name} must be an int from 0 to 2**64 - 2, got {value!r}")


def id_of(name: str) -> bytes:
    """Returns a name's own 32 digits, or else its version 5 UUID. Streams store the result."""
    digits = name.replace("-", "")
    if re.fullmatch("[0-9a-fA-F]{32}", digits):
        return bytes.fromhex(digits)
    if not name:
        raise ValueError("the name of a producer cannot be empty")
    return uuid.uuid5(uuid.NAMESPACE_URL, "ledger:producer:" + name).bytes


class Producer:
    """Appends numbered batches to one stream or partition. Create it with Stream.producer.

    It is thread safe: calls take turns. When a batch fails, all batches submitted after it fail too, and the
    call that notices raises an error. Unless that error is final, the next batch takes the failed batch's number.
    """

    def __init__(self, pipeline: Pipeline, encoder: Encoder) -> None:
        self._pipeline, self._encoder = pipeline, encoder
        self._last_record: Callable[[], dict[str, Any] | None]  # Stream.producer sets it

    @property
    def id(self) -> bytes:
        """The producer ID."""
        return self._pipeline.producer

    @property
    def last_batch(self) -> int:
        """The number of the last acknowledged batch, including those of earlier runs. Numbers start at 1."""
        return self._pipeline.newest

    def last_record(self) -> dict[str, Any] | None:
        """Returns the last record that the producer has stored in any run, or None if it has stored none.

        Call it before the first batch, and resume after the place in the input that a field of the record names. It
        raises GapError if the record is gone, and ServerError 53 if the stream may have forgotten the producer.
        """
        return self._last_record()

    def append(self, records: Iterable[Record], *, at: int | None = None, raw: bool = False) -> range:
        """Appends one batch and returns its sequence numbers. See Stream.append."""
        with self._pipeline.lock:
            return self.submit(records, at=at, raw=raw).result()

    def submit(self, records: Iterable[Record], *, at: int | None = None, raw: bool = False) -> PendingAppend:
        """Sends a batch without waiting for its acknowledgement. An empty batch takes no number."""
        check_sequence("at", at)
        return self._pipeline.submit(self._encoder.encode(records, raw, self._pipeline.target.batch_max), at)

    def flush(self) -> None:
        """Waits until all submitted batches are acknowledged, or raises the first failure.

        After an OutcomeUnknownError that a timeout caused, the batches are still queued, and flush retries them.
        """
        self._pipeline.flush()

    def close(self) -> None:
        """Flushes and releases the producer ID."""
        try:
            if self._pipeline.queue:
                self.flush()
        finally:
            self._pipeline.close()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, kind: type[BaseException] | None, *_: object) -> None:
        if kind is None:
            self.close()
        else:
            self._pipeline.close()
