"""append_table against appending rows, and the decimal types of datasets."""

import random
import shutil
import uuid
from decimal import Decimal
from pathlib import Path
from typing import Any
from unittest import mock

import duckdb
import pandas
import polars
import pyarrow

import ledger_client
from harness import ServerTest
from ledger_client import Timestamp, _frames, _table, _writer

FIELDS = "sym:u16 px:i64:8 side:u8 id:char16 key:uuid big:u64 venue_ts:i64"
NOW = 1_791_800_000_123_456_789


def records(count: int) -> list[dict[str, Any]]:
    r = random.Random(count)
    return [
        {
            "ts": Timestamp.from_epoch_ns(NOW + i),
            "sym": r.choice(["A", "0", "(code 7)", "é", None]),
            "px": Decimal(r.randrange(-(2**63), 2**63)).scaleb(-8),
            "side": r.choice(["buy", "sell"]),
            "id": r.choice([None, "é", *[f"O-{i}"] * 40]),
            "key": r.choice([None, uuid.UUID(int=r.getrandbits(128))]),
            "big": r.getrandbits(64),
            "venue_ts": r.choice([None, Timestamp.from_epoch_ns(-i)]),
        }
        for i in range(count)
    ]


@mock.patch.object(_frames, "SLICE_ROWS", 16)
class TableTest(ServerTest):
    def test_copies_are_equal(self) -> None:
        source = self.create(FIELDS)
        source.append(records(100))
        table, nulls = source.read().to_arrow(), {"sym": 0, "venue_ts": 0, "side": 1}
        forms: dict[str, tuple[Any, dict[str, Any]]] = {
            "table": (table, {}),
            "reversed": (table.select(table.column_names[::-1]), {}),
            "reader": (table.to_reader(7), {}),
            "dataset": (source.dataset(), {}),
            "table of a dataset": (source.dataset(decimals="pandas").to_table(), {}),
            "nulls": (source.dataset(nulls=nulls), {"nulls": nulls}),
            "pandas": (table.to_pandas().set_index("ts"), {"exported": True}),
            "objects": (pandas.DataFrame(records(100), dtype=object), {}),
            "polars": (polars.DataFrame(table).cast({"sym": polars.Categorical}), {"exported": True}),
        }
        for name, (form, options) in forms.items():
            with self.subTest(name):
                copy = self.create(FIELDS, "--capacity=8")
                self.assertEqual(copy.append_table(table.slice(0, 0)), 0)
                self.assertEqual(copy.append_table(form, **options), 100)
                self.assertEqual(list(copy.read()), list(source.read()))
        self.assertRaisesRegex(ValueError, "exported=True", source.append_table, table.to_pandas())
        self.assertRaisesRegex(ValueError, "raw=True", source.append_table, source.read(raw=True).to_arrow())
        shifted = source.dataset().to_table().to_pandas()
        shifted.loc[20, "ts"] += pandas.Timedelta("1s")
        self.assertRaisesRegex(ValueError, "row 20, column ts", source.append_table, shifted, exported=True)

    def test_copy_of_executions(self) -> None:
        self.ctl("import", self.url("fix"), str(Path(__file__).parents[2] / "examples/fix/broker.log"), "--preset=fix")
        client = self.connect()
        source = client.stream("fix")
        stored = source.read(amendments="ignore").to_arrow()
        for name, table in (("table", stored), ("dataset", source.dataset(amendments="ignore"))):
            copy = client.create(name, source.schema)
            copy.append_table(table)
            self.assertEqual(copy.read(amendments="ignore").to_arrow(), stored)
            self.assertIn("A1,ACME,250,2612", self.ctl("positions", self.url(name)))
        numbered = self.create("account:u32")
        numbered.append([(NOW, 7)])
        self.assertRaisesRegex(ValueError, "learn=", numbered.append_table, stored.select(["ts", "account"]))

    def test_copy_of_a_set(self) -> None:
        source = self.create(FIELDS, "--partitions=3", "--key=sym")
        source.append_by_key(records(60))
        table, names = source.read().to_arrow(), list(source.schema.names[1:])
        for form, flags in ((table, []), (source.dataset(), ["--partitions=2", "--key=sym"])):
            copy = self.create(FIELDS, *flags)
            copy.append_table(form)
            self.assertEqual(copy.read().to_arrow().select(names).sort_by("ts"), table.select(names))

    def test_codes_change_through_a_restore(self) -> None:
        """The restore comes between the conversion of the table and its first batch."""
        symbols = ["bob", "alice", "dave", "erin"] * 10
        for flags in ([], ["--partitions=3", "--key=sym"]):
            stream = self.create("sym:u16", "--capacity=64", *flags)
            live, backup = self.servers[0].dir / stream.name, self.home / stream.name
            stream.append_table(pyarrow.table({"ts": [1], "sym": ["alice"]}))
            self.copy_as_restored(live, backup)

            def restore(*args: Any, live: Path = live, backup: Path = backup, send: Any = _table._append_slice) -> Any:
                if backup.exists():
                    self.servers[0].kill()
                    shutil.rmtree(live)
                    shutil.move(backup, live)
                    self.servers[0].start()
                    self.ctl("append", self.url(live.name), "--learn=sym", stdin="ts,sym\n2ns,carol\n")
                return send(*args)

            stream = self.connect().stream(stream.name)
            with self.subTest(flags), mock.patch.object(_table, "_append_slice", restore):
                stream.append_table(pyarrow.table({"ts": range(3, 43), "sym": symbols}))
                self.assertEqual([r["sym"] for r in stream.read()], ["alice", "carol", *symbols])

    def test_values_as_in_rows(self) -> None:
        values: list[Any] = [0, -1, 255, 256, 2**63 - 1, NOW // 10**9, NOW]
        values += [0.1, 0.1 + 0.2, 1.0, 2.0**53, 1e13 + 0.01, 1e300]
        values += [float("nan"), None, True, "", "1.5", "12345678", "123456789", "a\n", b"x", [1]]
        values += [Decimal("1.50"), Decimal("1.505"), Decimal(2**64), str(uuid.UUID(int=1)), uuid.UUID(int=2).hex]
        for field in ("v:u8", "v:i64:2", "v:u64:2", "v_ts:i64", "v:char8", "v:uuid"):
            stream, name = self.create(field, "--durability=os"), field.split(":")[0]
            for value in values:
                with self.subTest(field=field, value=value):
                    table = pyarrow.table({"ts": [NOW], name: [value]})
                    try:
                        stream.append([(NOW, value)])
                    except (TypeError, ValueError) as e:
                        self.assertRaisesRegex(type(e), f"row 0, column {name}", stream.append_table, table)
                        continue
                    stream.append_table(table)
                    by_row, by_table = stream.read(last=2, raw=True)
                    self.assertEqual(by_table[name], by_row[name])

    def test_bad_table_stores_nothing(self) -> None:
        stream = self.create("sym:u8 px:i32:2")
        good: dict[str, Any] = {"ts": [NOW] * 300, "sym": ["A"] * 300, "px": [1.5] * 300}
        for change, text in (
            ({"px": [1.5] * 299 + [1.555]}, "row 299, column px"),
            ({"sym": [f"S{i}" for i in range(300)]}, "row 255, column sym"),
            ({"ts": pyarrow.array(good["ts"], pyarrow.timestamp("ns"))}, "no time zone"),
            ({"price": good["px"]}, "'price' is no field"),
        ):
            self.assertRaisesRegex(ValueError, text, stream.append_table, pyarrow.table(good | change))
        self.assertRaisesRegex(ValueError, "lacks px", stream.append_table, pyarrow.table(good).drop(["px"]))
        stream.append([(NOW, "first", 1)])
        self.assertEqual([(r["seq"], r["sym"]) for r in stream.read(raw=True)], [(0, 1)])

    def test_failure_names_the_remaining_rows(self) -> None:
        table = pyarrow.table({"ts": [NOW] * 100, "sym": [f"S{i % 7}" for i in range(100)], "n": range(100)})
        for flags in ([], ["--partitions=3", "--key=sym"]):
            stream = self.create("sym:u16 n:u8", *flags)
            send, allowed = stream._writer.send, iter(range(4))

            def failing(*args: Any, send: Any = send, allowed: Any = allowed) -> Any:
                if next(allowed, None) is None:
                    raise ledger_client.LedgerError("the disk is full")
                return send(*args)

            patched = mock.patch.object(_writer.Writer, "send", side_effect=failing)
            with patched, self.assertRaises(ledger_client.PartialTableError) as caught:
                stream.append_table(table)
            for rows in caught.exception.remaining:
                stream.append_table(table[rows.start : rows.stop])
            self.assertEqual(sorted((r["n"], r["sym"]) for r in stream.read()), [(i, f"S{i % 7}") for i in range(100)])

    def test_engines_compute_with_decimals(self) -> None:
        stream = self.create("px:i32:2 qty:i64:8")
        stream.append([(1, "9.5", 1), (2, "10.25", 100)])
        db = duckdb.connect(config={"threads": 1})
        db.register("f", stream.dataset(decimals="duckdb"))
        self.assertEqual(db.sql("select px * qty from f where px > 10 limit 5").fetchall(), [(1025,)])
        table = stream.dataset(decimals="pandas").to_table(filter=pyarrow.compute.field("px") > Decimal("10.00"))
        frame = table.to_pandas(types_mapper=pandas.ArrowDtype)
        self.assertEqual((frame.px * frame.qty * frame.qty).sum(), 102500)
        self.assertRaisesRegex(ValueError, "decimals", stream.dataset, decimals="wide")
