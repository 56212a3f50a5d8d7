"""The size of batches and of the temporary file, and what an interrupt leaves."""

import itertools
import sys
from collections.abc import Callable
from functools import partial
from typing import Any
from unittest import mock

import pandas
import pyarrow

from harness import ServerTest
from ledger_client import _frames, _spool

NOW = 1_791_815_400_000_000_000
WIDE = " ".join(f"id{i}:char64" for i in range(4))
SENDING = ("_append_slice", "_send_shares", "submit", "_send", "_acknowledge", "_pop", "_settle")


def interrupt_at(line: int, action: Callable[[], object]) -> Any:
    """Raises KeyboardInterrupt before the line-th line that sending runs. It returns that, or None if none came."""
    lines = itertools.count()

    def trace(frame: Any, event: str, _: object) -> Any:
        module = frame.f_globals["__name__"].removeprefix("ledger_client.")
        is_sending = module in ("_pipeline", "_table", "_writer") and frame.f_code.co_name in SENDING
        if is_sending and event == "line" and next(lines) == line:
            raise KeyboardInterrupt
        return trace if is_sending else None

    sys.settrace(trace)
    try:
        action()
    except KeyboardInterrupt as e:
        return e
    finally:
        sys.settrace(None)
    return None


class BatchesTest(ServerTest):
    def test_the_largest_batch_fits_a_message(self) -> None:
        narrow = self.create("id0:char64", "--durability=os")
        self.ctl("alter", self.url(narrow.name), *(f"--add={field}" for field in WIDE.split()[1:]))
        wide = self.connect().stream(narrow.name, schema=f"ns {WIDE}")
        record = (NOW, None, None, None, None)
        self.assertEqual(len(wide.append([record] * wide.batch_max)), (8 << 20) // wide.schema.record.size)
        for append in (wide.append, wide.producer().submit):
            self.assertRaisesRegex(ValueError, "at most", append, [record] * (wide.batch_max + 1))

    def test_the_limit_of_a_set_is_that_of_each_partition(self) -> None:
        stream = self.create(f"key:u8 {WIDE}", "--partitions=2", "--key=key", "--durability=os")
        count = stream.batch_max + 1
        self.assertRaisesRegex(ValueError, "limit", stream.append_by_key, [(NOW, 1, "", "", "", "")] * count)
        appended = stream.append_by_key([(NOW, i % 100, "", "", "", "") for i in range(count)])
        self.assertEqual(sum(map(len, appended.values())), count)

    def test_temporary_file_is_no_larger_than_the_table(self) -> None:
        count, sizes, leave = 20_000, [], _spool.Spool.__exit__
        table = pyarrow.table({"ts": range(NOW, NOW + count), "n": range(count), "id": list(map(str, range(count)))})

        def measure(spool: Any, *args: object) -> None:
            sizes.append(spool._file.tell())
            leave(spool, *args)

        with mock.patch.object(_frames, "SLICE_ROWS", 1000), mock.patch.object(_spool.Spool, "__exit__", measure):
            self.create("n:i64 id:char64").append_table(table.to_pandas(types_mapper=pandas.ArrowDtype))
        self.assertLess(sizes[0], table.nbytes)

    @mock.patch.object(_frames, "SLICE_ROWS", 4)
    def test_interrupt_at_every_line(self) -> None:
        """After flush, the rows that are not remaining are stored once."""
        for by_key in (False, True):
            stream = self.create("run:u16 n:u8", "--partitions=2", "--key=n", "--durability=os")
            for line in range(1000):
                rows = [{"ts": NOW, "run": line, "n": n} for n in range(6)]
                append = stream.append_by_key if by_key else stream.append_table
                interrupt = interrupt_at(line, partial(append, rows if by_key else pyarrow.Table.from_pylist(rows)))
                if interrupt is None:
                    break
                stream.flush()
                remaining = interrupt.remaining if by_key else [n for rows in interrupt.remaining for n in rows]
                stored = [r["n"] for r in stream.read(where=f"run == {line}")]
                self.assertEqual(sorted(stored + remaining), list(range(6)), f"line {line}: {interrupt}")
            self.assertTrue(50 < line < 999, line)
