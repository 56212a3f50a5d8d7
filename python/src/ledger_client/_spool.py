"""The temporary file in which the converted slices of a table wait."""

import pickle
import tempfile
from collections.abc import Iterator
from typing import Self

import pyarrow

from ._table_encoder import Stored

_IN_MEMORY = 16 << 20  # bytes; a smaller table needs no file


class Spool:
    """Stores arrays in Arrow's own format, because pickle would write all of the column that a slice is part of.

    Compression removes the padding of IDs, which can be most of a record.
    """

    def __init__(self) -> None:
        self._file = tempfile.SpooledTemporaryFile(_IN_MEMORY)  # noqa: SIM115  # __exit__ closes it
        codec = "lz4" if pyarrow.Codec.is_available("lz4") else None
        self._options = pyarrow.ipc.IpcWriteOptions(compression=codec, use_threads=False)
        self._slices = 0

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self._file.close()

    def write(self, columns: list[Stored]) -> None:
        batch = pyarrow.record_batch([column.array for column in columns], names=[""] * len(columns))
        sink = pyarrow.BufferOutputStream()
        with pyarrow.ipc.new_stream(sink, batch.schema, options=self._options) as stream:
            stream.write_batch(batch)
        codes = [column.codes for column in columns]
        pickle.dump((sink.getvalue().to_pybytes(), codes), self._file, pickle.HIGHEST_PROTOCOL)
        self._slices += 1

    def read(self) -> Iterator[list[Stored]]:
        self._file.seek(0)
        for _ in range(self._slices):
            arrays, codes = pickle.load(self._file)
            batch = pyarrow.ipc.open_stream(arrays).read_next_batch()
            yield [Stored(*column) for column in zip(batch.columns, codes, strict=True)]
