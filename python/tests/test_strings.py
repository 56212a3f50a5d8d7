"""Dictionary strings across restores, missing values, and the other forms in which frames give records."""

import collections
import importlib.util
import shutil
import sqlite3
import unittest
from collections.abc import Callable
from datetime import UTC, datetime
from typing import Any

import ledger_client as lc
from harness import ServerTest

HAS_FRAMES = all(importlib.util.find_spec(name) for name in ("pandas", "pyarrow"))


class StringsTest(ServerTest):
    def symbols(self, stream: lc.Stream) -> list[Any]:
        return [r["sym"] for r in stream.read()]

    def test_writers_after_a_restore(self) -> None:
        server = self.servers[0]
        for stops in (True, False):
            streams = [self.create("sym:u16", "--capacity=64") for _ in range(2)]
            streams.append(self.create("sym:u16", "--capacity=64", "--partitions=3", "--key=sym"))
            producer = streams[1].producer()
            writers: list[Callable[..., object]] = [streams[0].append, producer.append, streams[2].append_by_key]
            for stream, write in zip(streams, writers, strict=True):
                write([(1, "alice")])
                self.copy_as_restored(server.dir / stream.name, self.home / stream.name)
                (stream.append if stream is streams[1] else write)([(2, "bob")])
            if stops:
                server.kill()
            for stream in streams:
                shutil.move(server.dir / stream.name, self.home / f"{stream.name}.old")
                shutil.move(self.home / stream.name, server.dir / stream.name)
            if stops:
                server.start()
            for stream, write in zip(streams, writers, strict=True):
                with self.subTest(stops=stops, write=write):
                    self.ctl("append", self.url(stream.name), "--learn=sym", stdin="ts,sym\n3ns,carol\n")
                    write([(4, "bob")])
                    write([(5, "carol"), (6, "bob")])
                    self.assertEqual(self.symbols(stream), ["alice", "carol", "bob", "carol", "bob"])

    def test_kept_dictionary_follows_the_stream(self) -> None:
        server, client = self.servers[0], self.connect()
        for stops in (True, False):
            name = self.create("sym:u16", "--capacity=64").name
            stream = client.stream(name)
            stream.append([(1, "alice")])
            self.copy_as_restored(server.dir / name, self.home / name)
            stream.append([(2, "bob")])
            self.assertEqual(self.symbols(stream), ["alice", "bob"])
            self.assertIs(stream.read(last=0)._scan.dictionary, client.stream(name).read(last=0)._scan.dictionary)
            if stops:
                server.kill()
            shutil.move(server.dir / name, self.home / f"{name}.old")
            shutil.move(self.home / name, server.dir / name)
            if stops:
                server.start()
            self.ctl("append", self.url(name), "--learn=sym", stdin="ts,sym\n3ns,carol\n")
            self.assertEqual(self.symbols(stream), ["alice", "carol"])
        self.ctl("rm", self.url(name), "--yes")
        client.create(name, "sym:u16").append([(1, "dave"), (2, "erin")])
        self.assertEqual(self.symbols(client.stream(name)), ["dave", "erin"])

    @unittest.skipUnless(HAS_FRAMES, "needs pyarrow")
    def test_no_string_through_a_table(self) -> None:
        client = self.connect()
        source, copy = (client.create(name, "account:u16 qty:i64", learn=["account"]) for name in ("none", "none2"))
        source.append([(1_791_815_400, "A", 1), (1_791_815_401, None, 2)])
        arguments: dict[str, Any] = {"select": "sum(qty) as qty", "by": "account", "every": "1s"}
        through_sql = source.dataset().to_table().drop_columns("seq").replace_schema_metadata()
        for table in (through_sql, source.query(**arguments).to_arrow()):
            with self.assertRaisesRegex(ValueError, "exported=True"):
                copy.append_table(table)
            copy.append_table(table, exported=True)
        copy.append_table(source.query(**arguments, null="account=0").to_arrow())
        self.assertEqual([r["account"] for r in copy.read()], ["A", None] * 3)
        with self.assertWarnsRegex(lc.LedgerWarning, "stored as a string"):
            copy.append_table(through_sql.drop_columns("ts_ns"))

    def test_create_declares(self) -> None:
        self.connect().create("declared", ["account:u16"], learn=["account"])
        stream = self.connect().stream("declared")
        self.assertEqual(list(stream.read(where='account == "A"')), [])
        stream.append([(1, None)])
        self.assertEqual([r["account"] for r in stream.read()], [None])

    def test_missing_values(self) -> None:
        missing: list[Any] = [None, "", float("nan")]
        if HAS_FRAMES:
            pandas, numpy = importlib.import_module("pandas"), importlib.import_module("numpy")
            missing += [pandas.NA, pandas.NaT, numpy.float32("nan"), numpy.datetime64("NaT", "ns")]
        stream = self.create("sym:u16 venue_ts:i64 id:char8")
        stream.append([(1, "A", 1, "B"), *((1, value, value, value) for value in missing)])
        got = [(r["sym"], r["venue_ts"], r["id"]) for r in stream.read(1)]
        self.assertEqual(got, [(None, None, None)] * len(missing))
        for value in missing:
            self.assertRaises((TypeError, ValueError), stream.append, [(value, "A", 1, "B")])

    @unittest.skipUnless(HAS_FRAMES, "needs pandas and pyarrow")
    def test_copy_through_arrow(self) -> None:
        source, copy = self.create("sym:u16"), self.create("sym:u16")
        source.append([(1000, "A"), (2000, None), (3000, "0")])
        self.assertRaisesRegex(ValueError, "nulls=", copy.append, source.read().to_arrow().to_pylist())
        copy.append(source.read(0, 2, nulls={"sym": 0}).to_arrow().to_pylist())
        copy.append(source.read(2))
        self.assertEqual(self.symbols(copy), ["A", None, "0"])

    def test_unix_times(self) -> None:
        when = datetime(2026, 10, 12, 14, 30, tzinfo=UTC)
        counts = [int(when.timestamp()) * 1000**power for power in range(4)]
        stream = self.create("venue_ts:i64", "--unit=ms")
        stream.append((count, count) for count in counts)
        self.assertEqual([(r["ts"], r["venue_ts"]) for r in stream.read()], [(when, when)] * 4)
        for count in counts:
            self.assertEqual((len(list(stream.read(since=count))), list(stream.read(until=count))), (4, []))
        self.assertRaisesRegex(ValueError, "more precise", stream.append, [(counts[3] + 1, 0)])
        stream.append([(5, 0)])
        stream.append([(counts[0], 0)], raw=True)
        self.assertEqual([r["ts"] for r in stream.read(4, raw=True)], [5, counts[0]])

    def test_rows_with_names(self) -> None:
        def row(**values: int) -> Any:
            make: Any = collections.namedtuple
            return make("Row", values)(**values)

        database = sqlite3.connect(":memory:")
        self.addCleanup(database.close)
        database.row_factory = sqlite3.Row
        rows = [row(ts=1, qty=3, px=2), row(Index=0, qty=3, px=2, ts=1), row(time=1, px=2, qty=3)]
        rows += database.execute("select 3 as qty, 1 as ts, 2 as px")
        stream = self.create("px:i64 qty:i64")
        stream.append(rows)
        self.assertEqual([(r["ts"], r["px"], r["qty"]) for r in stream.read(raw=True)], [(1, 2, 3)] * len(rows))
        self.assertRaisesRegex(ValueError, "another place", stream.append, [row(time=1, qty=3, px=2)])
        self.assertRaisesRegex(ValueError, "quantity, price", stream.append, [row(ts=1, quantity=3, price=2)])

    @unittest.skipUnless(HAS_FRAMES, "needs pandas and pyarrow")
    def test_only_datasets_widen(self) -> None:
        stream = self.create("qty:i32 lots:u16")
        stream.append([(1, 2, 3)])
        tables = stream.dataset().to_table(), stream.read().to_arrow(portable=True)
        self.assertEqual([str(t[name].type) for t in tables for name in ("qty", "lots")], ["int64"] * 2 + ["int32"] * 2)
