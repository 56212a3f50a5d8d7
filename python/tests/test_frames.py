"""Every type of column and every kind of frame is stored as it displays, or refused."""

import datetime as dt
import itertools
import random
import re
import uuid
from decimal import Decimal
from typing import Any
from unittest import mock

import duckdb
import numpy
import pandas
import polars
import pyarrow
import pyarrow.compute

from harness import ServerTest
from ledger_client import Timestamp, _frames

NOW = 1_791_815_400_000_000_000
TIME = Timestamp.from_epoch_ns(NOW)
DAY = dt.date(2026, 10, 12)
KEY = uuid.UUID(int=7)
FIELDS = {"n": "n:i64", "px": "px:i64:8", "id": "id:char40", "v_ts": "v_ts:i64", "day": "day:u32"}

# What each field stores for a value. The other fields refuse it.
SEVEN = {"n": 7, "px": 7, "id": "7", "v_ts": Timestamp.from_epoch_ns(7), "day": 7}
FRACTION = {"px": Decimal("65432.1")}
TEXT = {"id": "x"}
TRUE = {"n": 1, "day": 1}
INSTANT = {"v_ts": TIME}
DATE = {"day": 20261012}
UUID = {"id": str(KEY)}
REFUSED: dict[str, Any] = {}


def arrow_columns() -> list[tuple[Any, dict[str, Any]]]:
    a, array = pyarrow, pyarrow.array
    integers = [f"{sign}int{bits}" for sign in ("", "u") for bits in (8, 16, 32, 64)]
    decimals = [a.decimal32(9, 1), a.decimal64(18, 1), a.decimal128(38, 1), a.decimal256(76, 1)]
    lists = [a.list_(a.int8()), a.large_list(a.int8()), a.list_(a.int8(), 1), a.list_view(a.int8())]
    counts = [a.duration("ns"), a.time32("s"), a.time64("ns")]
    return [
        *((array([7], kind), SEVEN) for kind in integers),
        *((array([65432.1], kind), FRACTION) for kind in ("float32", "float64")),
        *((array([Decimal("65432.1")], kind), FRACTION) for kind in decimals),
        *((array(["x"], kind), TEXT) for kind in (a.string(), a.large_string(), a.string_view())),
        *((array([TIME], a.timestamp(unit, "Asia/Tokyo")), INSTANT) for unit in ("s", "ms", "us", "ns")),
        *((array([DAY], kind), DATE) for kind in (a.date32(), a.date64())),
        *((array([b"7"], kind), REFUSED) for kind in (a.binary(), a.large_binary(), a.binary_view(), a.binary(1))),
        *((array([[7]], kind), REFUSED) for kind in lists),
        *((array([7], kind), REFUSED) for kind in counts),
        (array([True]), TRUE),
        (array([2], a.int8()).view(a.bool8()), TRUE),
        (array([KEY.bytes], a.uuid()), UUID),
        (array([65432.1], "float32").dictionary_encode(), FRACTION),
        (a.compute.run_end_encode(array([1, 65432.1], "float32")).slice(1), FRACTION),
        (array([65432.12], "float32"), REFUSED),
        (array([2e7], "float32"), dict.fromkeys(("n", "px", "day"), 20_000_000)),
        (array([123456789], "int32").cast("float32", safe=False), REFUSED),
        (array(numpy.array([0.1], "float16")), REFUSED),
        (array([TIME], a.timestamp("us")), REFUSED),
        (array([(1, 1, 1)], a.month_day_nano_interval()), REFUSED),
        (array([{"a": 7}]), REFUSED),
        (array([[(7, 7)]], a.map_(a.int8(), a.int8())), REFUSED),
        (a.UnionArray.from_sparse(array([0], a.int8()), [array([7])]), REFUSED),
        (array(["7"], a.json_()), REFUSED),
        (a.ExtensionArray.from_storage(a.opaque(a.int64(), "cents", "bank"), array([7])), REFUSED),
    ]


def pandas_columns() -> list[tuple[Any, dict[str, Any]]]:
    series = pandas.Series
    floats = ["float32", "Float32", "Float64", "float[pyarrow]", pandas.SparseDtype("float32")]
    return [
        *((series([7], dtype=kind), SEVEN) for kind in ("int8", "uint64", "Int32", "int64[pyarrow]", "category")),
        *((series([65432.1], dtype=kind), FRACTION) for kind in floats),
        *((series(["x"], dtype=kind), TEXT) for kind in (str, "string", "category", object)),
        *((series([True], dtype=kind), TRUE) for kind in (bool, "boolean", object)),
        (series([65432.1], dtype="float32").astype("category"), FRACTION),
        (series([Decimal("65432.1")]), FRACTION),
        (series([pandas.Timestamp(NOW, tz="America/Chicago")]), INSTANT),
        (series([DAY]), DATE),
        (pandas.to_datetime(series(["2026-10-12"])), DATE),
        (series([KEY]), UUID),
        (series([numpy.float32(65432.1)], dtype=object), REFUSED),
        (series([pandas.Period("2026-10-12")]), REFUSED),
        (series([pandas.Period("2026-10-12")]).astype("category"), REFUSED),
        (series([pandas.Interval(1, 7)]), REFUSED),
        (series([pandas.Timedelta(7)]), REFUSED),
        (series([7 + 0j]), REFUSED),
    ]


def polars_columns() -> list[tuple[Any, dict[str, Any]]]:
    p = polars
    return [
        *((p.Series([7], dtype=kind), SEVEN) for kind in (p.Int8, p.UInt64, p.Int128, p.Object)),
        *((p.Series([65432.1], dtype=kind), FRACTION) for kind in (p.Float32, p.Float64)),
        *((p.Series(["x"], dtype=kind), TEXT) for kind in (p.String, p.Categorical, p.Enum(["w", "x"]))),
        *((p.Series([7]).cast(kind), REFUSED) for kind in (p.Duration("ns"), p.Time, p.Datetime("ns"))),
        *((p.Series([value]), REFUSED) for value in (b"7", [7], {"a": 7})),
        (p.Series([[7]], dtype=p.Array(p.Int8, 1)), REFUSED),
        (p.Series([Decimal("65432.1")]), FRACTION),
        (p.Series([NOW]).cast(p.Datetime("ns", "UTC")), INSTANT),
        (p.Series([DAY]), DATE),
        (p.Series([True]), TRUE),
    ]


def executions(count: int) -> Any:
    n = numpy.arange(count)
    return pyarrow.table(
        {
            "ts": pyarrow.array(NOW + 1000 * n, pyarrow.timestamp("ns", "UTC")),
            "px": pyarrow.array(n % 977).cast(pyarrow.decimal128(38, 8)),
            "qty": n % 100 + 1,
            "exec": [f"E{i}" for i in range(count)],
            "order": n // 3,
            "sym": pyarrow.array(["ACME", "BOLT"]).take(n % 2),
            "day": pyarrow.repeat(DAY, count),
            "kind": pyarrow.repeat("execute", count),
            "side": pyarrow.array(["BUY", "sell"]).take(n % 2),
        }
    )


class FramesTest(ServerTest):
    def test_every_type(self) -> None:
        streams = {name: self.create(field, "--durability=os") for name, field in FIELDS.items()}
        for build, columns in (
            (pyarrow.table, arrow_columns()),
            (pandas.DataFrame, pandas_columns()),
            (polars.DataFrame, polars_columns()),
        ):
            for (column, stored), (name, stream) in itertools.product(columns, streams.items()):
                with self.subTest(build=build.__module__, column=repr(column), field=name):
                    table = build({"ts": [NOW], name: column})
                    if name in stored:
                        stream.append_table(table)
                        self.assertEqual(next(stream.read(last=1))[name], stored[name])
                    else:
                        place = f"row 0, column {name}"
                        self.assertRaisesRegex((TypeError, ValueError), place, stream.append_table, table)

    def test_extension_that_pyarrow_does_not_know(self) -> None:
        cents = pyarrow.field("n", pyarrow.int64(), metadata={"ARROW:extension:name": "bank.cents"})
        table = pyarrow.table([[NOW, NOW], [None, 7]], pyarrow.schema([("ts", pyarrow.int64()), cents]))
        self.assertRaisesRegex(TypeError, "row 1, column n: .*bank.cents", self.create("n:i64").append_table, table)

    def test_float32_of_six_digits(self) -> None:
        r = random.Random(1)
        prices = [Decimal(r.randrange(-999_999, 999_999)).scaleb(r.randrange(-8, 2)) for _ in range(2000)]
        stream = self.create("px:i64:8")
        stream.append_table(pandas.DataFrame({"ts": NOW, "px": numpy.array(prices, "float32")}))
        self.assertEqual([r["px"] for r in stream.read()], prices)

    def test_more_executions_than_fit_a_message(self) -> None:
        table, client = executions(33_000), self.connect()
        forms = {
            "pandas": table.to_pandas().set_index("ts").rename_axis(None),
            "lazy": polars.DataFrame(table).lazy(),
            "duckdb": duckdb.connect(config={"threads": 1}).from_arrow(table),
            "chunks": pyarrow.chunked_array([batch.to_struct_array() for batch in table.to_batches(1000)]),
        }
        for name, form in forms.items():
            with self.subTest(name):
                stream = client.create(name, shape="execution", durability="os")
                self.assertEqual(stream.append_table(form), len(table))
                got = stream.dataset().to_table()
                for column in ("ts", "px", "qty", "exec", "order", "sym"):
                    self.assertTrue(got[column].cast(table[column].type).equals(table[column]), column)
                last = next(stream.read(last=1))
                self.assertEqual([last[f] for f in ("day", "side", "ref", "flags")], [20261012, 1, None, 0])

    def test_error_leaves_duckdb_usable(self) -> None:
        db, stream = duckdb.connect(), self.create("n:u8")
        try:
            stream.append_table(db.sql("select 1 as ts, 256 as n"))
        except ValueError:  # its traceback still refers to the result, as in a notebook
            stream.append_table(db.sql("select 1 as ts, 255 as n"))
        self.assertEqual([r["n"] for r in stream.read()], [255])

    def test_times_compare_with_those_of_pandas(self) -> None:
        s = self.create("n:i64")
        s.append([(NOW + 1, 1)])
        (record,) = s.read()
        time, cell = record["ts"], s.read().to_pandas()["ts"][0]
        for same in (cell, cell.tz_convert("America/New_York"), s.read().to_arrow()["ts"][0].as_py()):
            self.assertEqual((time == same, time != same, time <= same, time < same), (True, False, True, False))
            later = same + pandas.Timedelta(1, "ns")
            self.assertEqual((time == later, time < later, time >= later), (False, True, False))
        self.assertNotEqual(time, pandas.NaT)

    def test_iso_strings(self) -> None:
        stream = self.create("v_ts:i64")
        good = {
            "2026-10-12T14:30:00Z": NOW,
            "2026-10-12 14:30:00.000000001+00:00": NOW + 1,
            "2026-10-12T10:30-04": NOW,
            "2026-10-12T20:00:00.5+0530": NOW + 500_000_000,
        }
        stream.append_table(pyarrow.table({"ts": [*good], "v_ts": [*good][:3] + [""]}))
        stream.append([(text, None) for text in good])
        self.assertEqual([r["ts"] for r in stream.read(raw=True)], [*good.values()] * 2)
        self.assertEqual([r["v_ts"] for r in stream.read(end=4, raw=True)], [NOW, NOW + 1, NOW, 0])
        for text in ("2026-10-12T14:30:00", "2026-10-12", "2026-02-30T00:00Z", "2026-10-12T14:30.5Z", "12/10/2026"):
            table = pyarrow.table({"ts": [*good, text], "v_ts": [None] * 5})
            self.assertRaisesRegex(ValueError, "row 4, column ts", stream.append_table, table)

    def test_omitted_fields(self) -> None:
        old = self.create("qty:i32 note:u8")
        self.ctl("alter", self.url(old.name), "--add=fee:i64:2=0.25", "--add=id:char8", "--drop=note")
        new = self.connect().stream(old.name, schema="ns qty:i32 fee:i64:2 id:char8")
        for stream in (self.connect().stream(old.name), new):
            stream.append_table(pyarrow.table({"ts": [NOW], "qty": [1]}))
            stream.append([{"ts": NOW, "qty": 1}])
        only_time = pyarrow.table({"ts": [NOW]})
        self.assertRaisesRegex(ValueError, "lacks qty.*defaults=True", new.append_table, only_time)
        new.append_table(only_time, defaults=True)
        want = [(qty, Decimal("0.25"), None) for qty in (1, 1, 1, 1, 0)]
        self.assertEqual([(r["qty"], r["fee"], r["id"]) for r in new.read()], want)

    def test_advice_works(self) -> None:
        """The test runs the expression that each error suggests."""
        stream = self.create("px:i64:2 id:char8")
        good = {"ts": [TIME, TIME], "px": [1.5, 65432.12], "id": ["7", "8"]}
        faults = [
            ("ts", pyarrow.array([TIME, TIME], pyarrow.timestamp("us")), 0),
            ("px", pyarrow.array(good["px"], "float32"), 1),
            ("px", pyarrow.array([1.5, 65432.12 + 1e-9]), 1),
            ("id", pyarrow.array([7.0, 8.0]), 0),
        ]
        for (name, column, row), library in itertools.product(faults, ("Arrow", "pandas", "Polars", "DuckDB")):
            with self.subTest(library=library, column=name), mock.patch.object(_frames, "SLICE_ROWS", 1):
                table = pyarrow.table(good | {name: column})
                with self.assertRaisesRegex((TypeError, ValueError), f"row {row}, column {name}") as caught:
                    stream.append_table(convert(table, library))
                advice = re.split("as in |, use |, or for an index", str(caught.exception))[1]
                stream.append_table(repaired(convert(table, library), library, name, advice))
                got = [(r["ts"], float(r["px"]), r["id"]) for r in stream.read(last=2)]
                self.assertEqual(got, list(zip(*good.values(), strict=True)))

    def test_rounding_advice_keeps_the_other_prices(self) -> None:
        prices = [1.08345, 0.00001234, 65432.12]
        columns = [pyarrow.array(prices, "float32"), pyarrow.array([*prices[:2], prices[2] + 1e-11])]
        for scale in (8, 12):
            stream = self.create(f"px:i64:{scale}")
            for column, library in itertools.product(columns, ("Arrow", "pandas", "Polars", "DuckDB")):
                with self.subTest(scale=scale, library=library, kind=column.type):
                    table = pyarrow.table({"ts": [TIME] * 3, "px": column})
                    with self.assertRaisesRegex(ValueError, "row 2, column px") as caught:
                        stream.append_table(convert(table, library))
                    advice = str(caught.exception).split("as in ")[1]
                    stream.append_table(repaired(convert(table, library), library, "px", advice))
                    self.assertEqual([float(r["px"]) for r in stream.read(last=3)], prices)

    def test_unsigned_128_bits(self) -> None:
        relation = duckdb.sql(f"select 1 as ts, {2**128 - 1}::uhugeint as qty")
        self.assertRaisesRegex(TypeError, "column qty: .*UHUGEINT", self.create("qty:i64").append_table, relation)


def convert(table: Any, library: str) -> Any:
    forms: dict[str, Any] = {"pandas": pyarrow.Table.to_pandas, "Polars": polars.DataFrame, "DuckDB": duckdb.from_arrow}
    return forms.get(library, pyarrow.table)(table)


def repaired(frame: Any, library: str, name: str, advice: str) -> Any:
    if library == "DuckDB":
        return frame.select(f"* replace ({advice} as {name})")
    column = eval(advice, {"pyarrow": pyarrow, "polars": polars, "table": frame, "frame": frame})
    if library == "Arrow":
        return frame.drop([name]).append_column(name, column)
    return frame.assign(**{name: column}) if library == "pandas" else frame.with_columns(column)
