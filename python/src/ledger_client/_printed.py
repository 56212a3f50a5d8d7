"""The rows of a query as the server has printed them. They are cut into cells only when their form is known."""

import struct
from array import array
from itertools import pairwise
from typing import Any

from . import _arrow
from ._call import Item
from ._errors import ProtocolError

_HEADER = struct.Struct("<BI")  # of an item
_ONE_BYTE_MAX = 127  # the longest cell whose length takes one byte
_ARRAY_BYTES_MAX = 2**31 - 1


class PrintedRows:
    def __init__(self) -> None:
        self._items = bytearray()
        self._borders = array("q", [0])  # between the items

    def take(self, pending: bytearray) -> None:
        """Moves the complete rows out of the start of a buffer."""
        header_at, add_border, row = _HEADER.unpack_from, self._borders.append, Item.ROW.value
        at, base, last = 0, len(self._items), len(pending) - _HEADER.size
        while at <= last:
            kind, length = header_at(pending, at)
            if kind != row or at + length > last:
                break
            at += 5 + length
            add_border(base + at)
        self._items += pending[:at]
        del pending[:at]

    def lists(self, count: int) -> list[list[str]]:
        """Returns the cells of each of so many columns."""
        items, cells = bytes(self._items), list[str]()
        for rows, (start, end) in enumerate(pairwise(self._borders), 1):
            cells += _cells(items[start + _HEADER.size : end])
            if len(cells) != rows * count:
                raise ProtocolError(f"a row does not have {count} cells")
        return [cells[at::count] for at in range(count)]

    def arrays(self, count: int) -> list[Any]:
        """Is lists, as arrays of Arrow."""
        pa = _arrow.load()
        return self._short_cells(count) or [pa.array(cells, pa.string()) for cells in self.lists(count)]

    def _short_cells(self, count: int) -> list[Any] | None:
        """Cuts a cell off all rows at a time. It returns None if a cell is long or a row is malformed."""
        pa, rows = _arrow.load(), len(self._borders) - 1
        if not rows or len(self._items) > _ARRAY_BYTES_MAX:
            return None
        compute, items = pa.compute, pa.py_buffer(self._items)
        octets = pa.Array.from_buffers(pa.uint8(), items.size, [None, items])
        borders = pa.Array.from_buffers(pa.int64(), rows + 1, [None, pa.py_buffer(self._borders)])
        row_ends, every_other = borders[1:], _arrow.counting(rows, 2, pa.int64())
        ends, columns = compute.add(borders[:-1], _HEADER.size), []
        for _ in range(count):
            if compute.greater_equal(ends, row_ends).true_count:
                return None
            lengths, starts = octets.take(ends), compute.add(ends, 1)
            ends = compute.add(starts, lengths)
            if compute.max(lengths).as_py() > _ONE_BYTE_MAX or compute.greater(ends, row_ends).true_count:
                return None
            # As offsets of 32 bits, each start and end delimit a cell, and then the bytes up to the next row's cell.
            offsets = compute.add(starts, compute.shift_left(ends, 32)).buffers()[1]
            cells_and_rest = pa.Array.from_buffers(pa.binary(), 2 * rows - 1, [None, offsets, items])
            columns.append(cells_and_rest.take(every_other).cast(pa.string()))
        return columns if ends.equals(row_ends) else None


def _cells(content: bytes) -> list[str]:
    cells, at = [], 0
    while at < len(content):
        size = content[at]
        at += 1
        if size > _ONE_BYTE_MAX:
            size &= 127
            for shift, byte in zip(range(7, 70, 7), content[at : at + 9], strict=False):
                size |= (byte & 127) << shift
                at += 1
                if byte < 128:
                    break
        cells.append(content[at : at + size].decode())
        at += size
    return cells
