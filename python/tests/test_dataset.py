"""A dataset's types, pruning, snapshots and methods. test_sql.py has the engines."""

import operator
import pickle
import random
import shutil
import subprocess
import sys
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from decimal import Decimal
from typing import Any
from unittest import mock

import pyarrow
import pyarrow.dataset
import pyarrow.parquet
from pyarrow.dataset import field

import ledger_client as lc
from harness import PATIENCE, ServerTest
from ledger_client._snapshot import Batch, Snapshot

KINDS = "a:i8 b:u8:5 c:u16 d:u32 e:i64:18 f:u64:1 g:u64 h:i64 i:i32 venue_ts:i64"
COMPARISONS = operator.lt, operator.le, operator.eq, operator.ne, operator.ge, operator.gt


def widened(table: Any) -> Any:
    """Returns a portable table with the types of a dataset."""
    fields = [f.with_type(pyarrow.int64()) if f.type == pyarrow.int32() else f for f in table.schema]
    return table.cast(pyarrow.schema(fields, table.schema.metadata))


class DatasetTest(ServerTest):
    def filled(self, count: int, *flags: str) -> lc.Stream:
        s = self.create("id:u32 key:u8", "--capacity=1024", *flags)
        self.extend(s, range(count))
        return s

    def extend(self, s: lc.Stream, ids: range) -> None:
        for start in range(0, len(ids), 1024):
            s.append((i * 1000, i, i % 7) for i in ids[start : start + 1024])

    def fetched(self, dataset: Any, **options: Any) -> tuple[Any, int, set[str]]:
        """Returns a scan's result, and the number of records and the fields that came from the server."""
        batches: list[Batch] = []
        read = Snapshot.read

        def recording(*args: Any) -> Iterator[Batch]:
            for batch in read(*args):
                batches.append(batch)
                yield batch

        with mock.patch.object(Snapshot, "read", recording):
            table = dataset.to_table(**options)
        return table, sum(b.stored.num_rows for b in batches), {n for b in batches for n in b.stored.column_names}

    def test_types_are_those_of_a_portable_export(self) -> None:
        for unit in ("ns", "us", "ms"):
            s = self.create(KINDS + " sym:u16 side:u8 kind:u8 ts_ns:i8 u:uuid", f"--unit={unit}")
            s.append([(-1, 1, 0, 1, 1, 1, 1, 1, 1, 1, 1001, sym, "sell", "cancel", 1, None) for sym in ("A", "0")])
            for end, ts in (0, -(10**15) - 1), (-1, 10**15 + 999):
                s.append([[ts if f.is_time else f.limits[end] for f in s.schema.columns[1:-1]] + [None]], raw=True)
            path = self.home / f"{unit}.parquet"
            self.ctl("export", self.url(s.name), "--portable", "-o", str(path))
            export = pyarrow.parquet.read_table(path)
            for got, want in (s.dataset().to_table(), widened(export)), (s.read().to_arrow(portable=True), export):
                got.validate(full=True)
                self.assertEqual(got.select(want.column_names).columns, want.columns)
                self.assertCountEqual(got.column_names, want.column_names)
        s.append([[2**62, *[0] * 14, None]], raw=True)
        self.assertRaisesRegex(ValueError, "ts has a time beyond", s.dataset().to_table)
        self.assertRaisesRegex(ValueError, "leave out one", s.read(raw=True).to_arrow, portable=True)

    def test_pruning_changes_no_result(self) -> None:
        r = random.Random(1)
        for unit in ("ns", "us", "ms"):
            s = self.create(KINDS, f"--unit={unit}", "--capacity=1024")
            most = 2**63 // 1000 if unit == "ms" else 2**63 - 1
            times = [-most, most, *(k * 1000 + d for k in range(-3, 3) for d in (-1, 0, 1))]
            choices = [times if f.is_time else [*f.limits[:2], *f.limits[-2:], 5, 6] for f in s.schema.columns[1:]]
            for _ in range(3):
                s.append([[r.choice(values) for values in choices] for _ in range(500)], raw=True)
            dataset, whole = s.dataset(), s.dataset().to_table()
            for name in whole.column_names * 4:
                condition = self.comparison(r, whole, name)
                other = self.comparison(r, whole, r.choice([name, *whole.column_names]))
                condition = r.choice([condition, ~condition, condition & other, condition | other])
                want = whole.filter(condition)["seq"].to_pylist()
                self.assertTrue(dataset.to_table(["seq"], condition)["seq"].to_pylist() == want, f"{unit} {condition}")

    def comparison(self, r: random.Random, table: Any, name: str) -> Any:
        values = table[name].take([r.randrange(len(table)) for _ in range(2)]).combine_chunks()
        if pyarrow.types.is_timestamp(values.type):
            values = values.cast(pyarrow.timestamp("us", r.choice(["UTC", "Asia/Kolkata"])))
        return field(name).isin(values) if r.random() < 0.15 else r.choice(COMPARISONS)(field(name), values[0])

    def test_only_what_is_needed_is_fetched(self) -> None:
        dataset = self.filled(3000).dataset()
        time = pyarrow.scalar(2990, pyarrow.timestamp("us", "America/New_York"))
        for condition, count, name in (
            (field("ts") >= time, 10, "ts"),
            (field("ts_ns") == 5000, 1, "ts"),
            ((field("seq") > 1020) & (field("seq") < 1030), 9, "seq"),
            ((field("id") == 7) | (field("id") == 8), 2, "id"),
        ):
            table, records, fields = self.fetched(dataset, columns=["key"], filter=condition)
            self.assertEqual((len(table), records, fields), (count, count, {"key", name}))
        self.assertEqual(self.fetched(dataset, filter=field("seq") < 0)[1], 0)

    def test_misleading_field_names(self) -> None:
        plain = self.create("partition:u16")
        plain.append([(1, 3)])
        self.assertEqual(plain.dataset().count_rows(filter=field("partition") == 3), 1)
        s = self.create("5:u8 z:u8")
        s.append([(1, 9, 5), (1, 0, 4)])
        self.assertEqual(s.dataset().to_table(["z"], field("z") >= 5).to_pylist(), [{"z": 5}])

    def test_new_records_strings_and_partitions(self) -> None:
        s = self.create("sym:u8 px:i32:2", "--partitions=2", "--key=sym")
        early = s.dataset()
        self.assertEqual(early.to_table().num_rows, 0)
        s.append_by_key([(1, "A", 1)])
        self.assertRaisesRegex(lc.LedgerError, r"sym had no strings.*dataset\(\) again", early.to_table)
        live = s.dataset(nulls={"px": -1})
        pinned = live.snapshot()
        self.ctl("alter", self.url(s.name), "--partitions=5")
        self.connect().stream(s.name).append_by_key([(2, f"S{i}", -1) for i in range(20)])
        table = live.to_table(filter=field("px").is_null())
        self.assertCountEqual(table["sym"].to_pylist(), [f"S{i}" for i in range(20)])
        self.assertGreater(max(table["partition"].to_pylist()), 1)
        self.assertEqual((live.count_rows(), pinned.count_rows(), pinned.snapshot().count_rows()), (21, 1, 1))

    def test_schema_versions(self) -> None:
        old = self.create("sym:u16 qty:i32 note:u8")
        old.append([(1, "A", 10, 7)])
        before = old.dataset()
        changes = "--rename=sym=ticker", "--change=qty:i64", "--drop=note", "--add=fee:i64:2=0.25"
        self.ctl("alter", self.url(old.name), *changes)
        new = self.connect().stream(old.name, schema="ns ticker:u16 qty:i64 fee:i64:2")
        new.append([(2, "B", 20, 1)])
        self.assertEqual(before.to_table(["sym", "note"]).to_pydict(), {"sym": ["A", "B"], "note": [7, 0]})
        cheap = new.dataset().to_table(["ticker", "fee"], field("fee") < Decimal("0.50"))
        self.assertEqual(cheap.to_pylist(), [{"ticker": "A", "fee": Decimal("0.25")}])
        new.append([(3, "A", 2**40, 0)])
        self.assertRaisesRegex(lc.ServerError, "does not fit", before.to_table)

    def test_retention(self) -> None:
        s = self.filled(3000)
        live = s.dataset()
        pinned = live.snapshot()
        self.ctl("seal", self.url(s.name))
        self.ctl("retain", self.url(s.name), "--before-seq=1024", "--yes")
        oldest = next(s.read())["seq"]
        self.assertRaises(lc.GapError, pinned.count_rows)
        self.assertEqual(pinned.count_rows(filter=field("seq") >= oldest), 3000 - oldest)
        self.assertEqual(live.count_rows(), 3000 - oldest)
        self.assertRaises(lc.GapError, live.count_rows, filter=field("seq") >= 5)
        self.assertRaises(lc.GapError, live.count_rows, filter=field("seq") < 2000)

    def test_a_lost_segment(self) -> None:
        s, server = self.filled(6000), self.servers[0]
        self.ctl("seal", self.url(s.name))
        server.kill()
        _, lost, following, *_ = sorted((server.dir / s.name).glob("*.seg"))
        missing = range(int(lost.stem), int(following.stem))
        lost.unlink()
        self.ctl("repair", str(server.dir / s.name), "--apply")
        server.start()
        with self.assertRaises(lc.GapError) as caught:
            s.dataset().count_rows()
        self.assertEqual(caught.exception.missing, missing)
        self.assertEqual(s.dataset().count_rows(filter=field("seq") >= missing.stop), 6000 - missing.stop)

    def test_compaction(self) -> None:
        s = self.filled(1500, "--compact-by=key")
        live = s.dataset()
        pinned = live.snapshot()
        running = pinned.to_batches()
        next(running)
        self.extend(s, range(1500, 6000))
        self.ctl("compact", self.url(s.name))
        self.assertRaises(lc.CompactedError, list, running)
        self.assertRaises(lc.CompactedError, pinned.head, 1)
        self.assertEqual(live.to_table()["id"].to_pylist(), [r["id"] for r in s.read()])

    def test_a_pass_between_the_check_and_the_scan(self) -> None:
        s = self.create("id:u32 key:u8", "--capacity=1024", "--compact-by=id")
        self.extend(s, range(10))
        pinned, scan = s.dataset().snapshot(), Snapshot._scan

        def compacting(*args: Any) -> Any:
            self.extend(s, range(10, 6000))
            self.ctl("compact", self.url(s.name))
            return scan(*args)

        with mock.patch.object(Snapshot, "_scan", compacting):
            self.assertEqual(pinned.to_table()["id"].to_pylist(), list(range(10)))

    def test_a_pass_loses_no_key_of_a_live_scan(self) -> None:
        s, scan = self.filled(100, "--compact-by=key"), Snapshot._scan

        def compacting(*args: Any) -> Any:
            self.extend(s, range(6000))
            self.ctl("compact", self.url(s.name))
            return scan(*args)

        for condition in field("seq") >= 1, None:
            with mock.patch.object(Snapshot, "_scan", compacting):
                keys = s.dataset().to_table(["key"], condition)["key"]
            self.assertEqual(set(keys.to_pylist()), set(range(7)))

    def test_restore(self) -> None:
        s, server = self.filled(10), self.servers[0]
        directory, backup = server.dir / s.name, self.home / "backup"
        older = s.dataset().snapshot()
        self.copy_as_restored(directory, backup)
        self.extend(s, range(10, 20))
        newer = s.dataset().snapshot()
        server.kill()
        shutil.rmtree(directory)
        backup.rename(directory)
        server.start()
        self.extend(self.connect().stream(s.name), range(100, 130))
        self.assertRaises(lc.RewoundError, newer.count_rows)
        self.assertEqual(older.to_table()["id"].to_pylist(), list(range(10)))

    def test_connections_that_break(self) -> None:
        s = self.create("id:u32 note:char64")
        for start in range(0, 40_000, 10_000):
            s.append((1, i, "x" * 64) for i in range(start, start + 10_000))
        proxy = self.proxy(self.addresses())
        proxy.cut_after = 1_700_000
        table = self.connect(proxy.address).stream(s.name).dataset().to_table()
        self.assertTrue(table["id"].to_pylist() == list(range(40_000)))
        self.assertGreater(proxy.connections, 2)

    def test_a_reader_fails_before_python_exits(self) -> None:
        """DuckDB would wait for ever for its thread, which Python freezes."""
        program = f"""import threading, time, ledger_client
scanner = ledger_client.connect({self.addresses()!r}, token="desk").stream({self.filled(1).name!r}).dataset().scanner()
batch, reading = next(scanner.to_batches()), threading.Event()
def endless():
    try:
        while True:
            reading.set()
            time.sleep(0.01)  # as if it waited for the server
            yield batch
    except GeneratorExit:
        print("stopped", flush=True)
def read():
    try:
        scanner.to_reader().read_all()
    except ledger_client.LedgerError:
        pass
scanner.to_batches = endless
threading.Thread(target=read, daemon=True).start()
reading.wait()"""
        done = subprocess.run([sys.executable, "-c", program], capture_output=True, timeout=PATIENCE, check=False)
        self.assertEqual((done.returncode, done.stdout, done.stderr), (0, b"stopped\n", b""))

    def test_roles(self) -> None:
        s = self.filled(1)
        self.assertEqual(self.connect(token="desk").stream(s.name).dataset().count_rows(), 1)
        self.assertRaises(lc.AccessError, self.connect(token="feed").stream(s.name).dataset)

    def test_methods_agree_with_arrow(self) -> None:
        s = self.filled(2500)
        ours, theirs = s.dataset(), pyarrow.dataset.dataset(widened(s.read().to_arrow(portable=True)))
        calls: tuple[Callable[[Any], object], ...] = (
            lambda d: d.schema,
            lambda d: d.to_table(columns=["key", "id", "key"]),
            lambda d: d.to_table(columns=[]).num_rows,
            lambda d: d.to_table(columns={"twice": field("id") * 2}, filter=field("key") == 3),
            lambda d: d.to_table(columns=["seq"], filter=field(4) == 3),
            lambda d: d.filter(field("id") > 5).filter(field("key") == 0).count_rows(filter=field("id") < 99),
            lambda d: d.head(1500, columns=["id"]),
            lambda d: d.head(0),
            lambda d: d.head(3, columns=[]).num_rows,
            lambda d: d.take([2400, 3, 3], columns=["id"]),
            lambda d: max(b.num_rows for b in d.to_batches(batch_size=100)),
            lambda d: d.scanner(columns=["ts"]).to_reader().read_all(),
        )
        with ThreadPoolExecutor(4) as pool:
            self.assertEqual(list(pool.map(lambda call: call(ours), calls)), [call(theirs) for call in calls])
        scanner = ours.scanner()
        self.assertEqual([scanner.to_table().num_rows for _ in range(2)], [2500, 2500])
        self.assertRaises(IndexError, ours.take, [2500])
        self.assertRaises(IndexError, ours.take, [-1])
        self.assertRaisesRegex(ValueError, "nope", ours.scanner, ["nope"])
        self.assertRaisesRegex(ValueError, "__filename", ours.scanner, ["__filename"])

    def test_other_methods_are_refused(self) -> None:
        s = self.filled(5)
        ours, other = s.dataset(), pyarrow.dataset.dataset(widened(s.read().to_arrow(portable=True)))
        for call in (
            ours.get_fragments,
            ours.scanner().scan_batches,
            lambda: ours.children,
            lambda: ours.replace_schema(ours.schema),
            lambda: ours.sort_by("id"),
            lambda: ours.join(other, "id"),
            lambda: other.join(ours, "id", right_suffix="2"),
            lambda: pyarrow.dataset.Scanner.from_dataset(ours).count_rows(),
            lambda: pyarrow.dataset.dataset([ours, other]).to_table(),
        ):
            self.assertRaisesRegex((lc.UnsupportedError, OSError), "Ledger dataset has no files", call)
        self.assertRaises(TypeError, pickle.dumps, ours)
        self.assertRaises(TypeError, pyarrow.dataset.write_dataset, ours, self.home / "copy", format="parquet")
