"""What a user of frames expects: words for codes, chosen columns, and errors in place of empty frames."""

import contextlib
import itertools
import pickle
from collections.abc import Callable
from typing import Any
from unittest import mock

import duckdb
import pandas
import polars
import pyarrow
import pyarrow.dataset
import pyarrow.parquet

import ledger_client as lc
from harness import ServerTest

START = 1_800_000_000 * 10**9
CONVERSIONS = ("to_pandas", "to_polars", "to_arrow")

# The fields and flags of a stream, the values that it stores in its field side, and their words.
SIDES: dict[str, tuple[str, str, list[Any], list[str | None]]] = {
    "standard": ("side:u8", "--values=side:{0=buy,1=sell}", [0, 1, 9], ["buy", "sell", "9"]),
    "own": ("side:i8", "--values=side:{1=buy,-1=sell}", [1, -1, 0], ["buy", "sell", "0"]),
    "shared word": ("side:u8", "--values=side:{1=buy,2=sell,5=sell}", [1, 5, 2], ["buy", "sell", "sell"]),
    "null": ("side:u8", "--values=side:{1=buy,2=sell,5=sell} --null=side=0", [1, 5, None], ["buy", "sell", None]),
    "strings": ("side:u8", "--values=side:{B=buy,S=sell,SS=sell}", ["B", "SS", "S"], ["buy", "sell", "sell"]),
    "IDs": ("side:char8", "--values=side:{B=buy,S=sell,SS=sell}", ["B", "SS", "S"], ["buy", "sell", "sell"]),
}


def column(table: Any, name: str) -> list[Any]:
    values = table[name].to_pylist() if isinstance(table, pyarrow.Table) else list(table[name])
    return [None if pandas.isna(value) else value for value in values]


class WordsTest(ServerTest):
    def coded(self, fields: str, flags: str) -> lc.Stream:
        return self.create(f"id:u32 {fields} state:u8", *flags.split(), "--values=state:{7=cancelled,8=filled}")

    def tables(self, s: lc.Stream) -> dict[str, Any]:
        """Returns the three records of a stream by each path that gives whole records."""
        found = {"dataset": s.dataset().to_table(), "batches": pyarrow.Table.from_batches(s.read().arrow_batches())}
        for convert in CONVERSIONS:
            found[f"read {convert}"] = getattr(s.read(), convert)()
            found[f"tail {convert}"] = getattr(s.tail(0, limit=3), convert)()
            found[f"find {convert}"] = getattr(s.find("id", [0, 1, 2]), convert)()
        return found | {"portable": s.read().to_arrow(portable=True)}

    def test_every_path_has_words_and_appends_again(self) -> None:
        for case, (fields, flags, stored, words) in SIDES.items():
            s = self.coded(fields, flags)
            s.append([(START + i, i, side, 7 + i % 2) for i, side in enumerate(stored)])
            for path, table in self.tables(s).items():
                with self.subTest(case=case, path=path):
                    self.assertEqual(column(table, "side"), words)
                    self.assertEqual(column(table, "state"), ["cancelled", "filled", "cancelled"])
                    end = len(list(s.read()))
                    s.append_table(table)
                    self.assertEqual(
                        [(r["side"], r["state"]) for r in s.read(end)], list(zip(stored, [7, 8, 7], strict=True))
                    )
            with self.subTest(case=case):
                grouped = s.query(select="count()", by="id,side,state", to=3)
                selected = self.connect().sql(f"select * from {s.name} where seq < 3")
                for result, convert in itertools.product((grouped, selected), CONVERSIONS):
                    self.assertEqual(column(getattr(result, convert)(), "side"), words)
                    self.assertEqual(column(getattr(result, convert)(), "state")[:2], ["cancelled", "filled"])
                purchases = (pyarrow.dataset.field("side") == "buy") & (pyarrow.dataset.field("seq") < 3)
                self.assertEqual(s.dataset().to_table(filter=purchases)["id"].to_pylist(), [0])
                for table in s.read(0, 3).to_polars(names=False), s.dataset(names=False).head(3):
                    self.assertEqual(column(table, "side"), stored)

    def test_a_missing_string_is_null_and_appends_again(self) -> None:
        s = self.create("sym:u16")
        s.append([(START, "A"), (START, None)])
        for frame in s.read().to_pandas(), s.read().to_polars():
            self.assertEqual(column(frame, "sym"), ["A", None])
            s.append_table(frame)
        self.assertEqual([record["sym"] for record in s.read()], ["A", None] * 3)

    def test_an_edited_word_outranks_the_stored_value(self) -> None:
        s = self.coded(*SIDES["shared word"][:2])
        s.append([(START, 0, 5, 7), (START, 1, 5, 7)])
        frame = s.read().to_pandas()
        frame.loc[0, "side"] = "buy"
        s.append_table(frame)
        self.assertEqual([r["side"] for r in s.read(2)], [1, 5])
        standard = self.coded(*SIDES["standard"][:2])
        standard.append_table(frame)
        self.assertEqual([r["side"] for r in standard.read()], [0, 1])
        self.assertRaisesRegex(ValueError, "names=False", s.append_table, frame.drop(columns="side_stored"))

    def test_digits_of_a_code_with_a_word_are_refused(self) -> None:
        s = self.create("side:u8")
        table = pyarrow.table({"ts": [START], "side": ["1"]})  # a purchase in FIX
        self.assertRaisesRegex(ValueError, "'1' has no code", s.append_table, table)

    def test_a_copy_stores_codes_and_a_file_keeps_its_sides(self) -> None:
        s = self.create("sym:u16 px:i64 qty:u32 side:i8 kind:u8", "--values=side:{1=buy,-1=sell}", "--role=kind=kind")
        s.append([(START, "A", 1, 1, "buy", "execute"), (START, "A", 1, 1, "sell", 0)])
        copy = self.connect().create("copy", s.schema)
        copy.append_table(s.read().to_arrow())
        self.assertEqual([(r["side"], r["kind"]) for r in copy.read()], [(0, 12), (1, 0)])
        pyarrow.parquet.write_table(s.read(0, 1).to_arrow(), self.home / "words.parquet")
        self.ctl("import", self.url("imported"), str(self.home / "words.parquet"))
        self.assertEqual(column(self.connect().stream("imported").read().to_arrow(), "side"), ["buy"])

    def test_orders_have_words_also_when_followed(self) -> None:
        s = self.create("order_id:u32 sym:u16 px:i64 qty:u32 side:i8 kind:u8", "--values=side:{1=buy,2=sell}")
        self.ctl("alter", self.url(s.name), "--role=kind=kind", "--role=account=")
        s.append([(START, 1, "A", 10, 5, "buy", "new"), (START, 2, "A", 11, 5, "sell", "new")])
        s.append([(START, 1, "A", 10, 2, "buy", "execute")])
        with contextlib.closing(s.follow("orders")) as changes:
            for result in s.query("orders"), next(changes):
                for convert in CONVERSIONS:
                    self.assertEqual(column(getattr(result, convert)(), "side"), ["buy", "sell"])
        self.assertRaisesRegex(ValueError, r"follow\(\) again", list, changes)

    def test_raw_results_have_codes(self) -> None:
        s = self.create("side:u8", "--values=side:{0=buy,1=sell}")
        s.append([(START, "sell")])
        for result in s.read(raw=True), s.query(select="count()", by="side", raw=True):
            self.assertEqual(column(result.to_pandas(), "side"), [1])

    def test_found_records_are_a_list(self) -> None:
        s = self.create()
        s.append([(START, 7)])
        self.assertEqual(pickle.loads(pickle.dumps(s.find("id", 7))), list(s.read()))
        self.assertEqual(s.find("id", 8).to_pandas().shape, (0, 3))


class ColumnsTest(ServerTest):
    FIELDS = "sym:u16 px:i64:2 side:u8 client:char16 note:char64"

    def filled(self, count: int, *flags: str) -> lc.Stream:
        s = self.create(self.FIELDS, *flags)
        records = [(START + i, "AB"[i % 2], i, i % 2, f"c{i}" if i % 3 else None, "n" * 64) for i in range(count)]
        (s.append_by_key if flags else s.append)(records)
        return s

    def test_columns_equal_those_of_the_whole_read(self) -> None:
        plain, parted = self.filled(9), self.filled(9, "--partitions=2", "--key=sym")
        names = ["client", "px", "side", "ts", "sym"]
        cases: list[dict[str, Any]] = [
            {},
            {"where": 'note != "x" && px > 3'},
            {"where": "px > 100"},
            {"limit": 4, "reverse": True},
            {"last": 2, "raw": True},
            {"nulls": {"px": 0}},
        ]
        for (s, columns), options in itertools.product(((plain, names), (parted, [*names, "partition"])), cases):
            with self.subTest(stream=s, options=options):
                want = [[(name, r[name]) for name in columns] for r in s.read(**options)]
                self.assertEqual([list(r.items()) for r in s.read(columns=columns, **options)], want)
                table = s.read(columns=columns, **options).to_arrow()
                self.assertEqual(table, s.read(**options).to_arrow().select(columns))

    def test_a_cursor_continues_without_the_column_seq(self) -> None:
        s = self.filled(4)
        with s.read(columns=["px"]) as reader:
            self.assertEqual(next(reader), {"px": 0})
            self.assertEqual([r["seq"] for r in s.read(resume=reader.cursor)], [1, 2, 3])
            self.assertEqual(pyarrow.Table.from_batches(reader.arrow_batches())["px"].to_pylist(), [1, 2, 3])

    def test_only_the_columns_are_transferred(self) -> None:
        name, proxy = self.filled(3000).name, self.proxy(self.addresses())
        proxy.cut_after = 100_000  # the whole records take 336,000 bytes
        s = self.connect(proxy.address).stream(name)
        self.assertEqual(s.read(columns=["px"]).to_pandas(floats=True)["px"].tolist(), list(range(3000)))
        self.assertLessEqual(proxy.connections, 2)  # for the records, and for the meanings

    def test_columns_need_no_pyarrow(self) -> None:
        s = self.filled(2)
        with mock.patch.dict("sys.modules", pyarrow=None):
            self.assertEqual(list(s.read(columns=["sym"])), [{"sym": "A"}, {"sym": "B"}])

    def test_mistakes(self) -> None:
        s = self.filled(1)
        self.assertRaisesRegex(ValueError, "no field 'price'; .* has ts, sym", s.read, columns=["price"])
        self.assertRaisesRegex(ValueError, "twice", s.read, columns=["px", "px"])
        self.assertRaisesRegex(ValueError, "empty", s.read, columns=[])
        self.assertRaisesRegex(TypeError, r"\['ts', 'px'\]", s.read, columns="ts,px")


class SecondUseTest(ServerTest):
    def setUp(self) -> None:
        self.stream = self.create()
        self.stream.append([(START, 1), (START, 2), (START, 3)])

    def test_every_pair_of_uses(self) -> None:
        s = self.stream
        uses: dict[str, Callable[[Any], Any]] = {name: getattr(lc.Reader, name) for name in CONVERSIONS}
        uses |= {"list": list, "batches": lambda r: list(r.batches()), "arrow": lambda r: list(r.arrow_batches())}
        readers: list[tuple[str, Callable[[], lc.Reader]]] = [
            ("read", s.read),
            ("read", lambda: s.read(columns=["id"])),
            ("tail", lambda: s.tail(0, limit=3)),
        ]
        for (method, begin), first, second in itertools.product(readers, uses, uses):
            with self.subTest(method=method, first=first, second=second):
                reader = begin()
                uses[first](reader)
                self.assertRaisesRegex(ValueError, rf"call {method}\(\) again", uses[second], reader)

    def test_a_frame_never_lacks_records(self) -> None:
        with self.stream.read() as begun, self.stream.read() as closed:
            next(begun)
            self.assertRaisesRegex(ValueError, "again", begun.to_pandas)
            self.assertEqual([record["id"] for record in begun], [2, 3])
        self.assertRaisesRegex(ValueError, "again", closed.to_pandas)
        self.assertRaisesRegex(ValueError, "again", list, closed)

    def test_batches_are_used_once(self) -> None:
        for batches in self.stream.read().batches(), self.stream.read().arrow_batches():
            self.assertEqual(sum(map(len, batches)), 3)
            self.assertRaisesRegex(ValueError, "again", list, batches)

    def test_an_iterator_may_be_cut_into_pages(self) -> None:
        records = iter(self.stream.read())
        self.assertEqual([len(list(itertools.islice(records, 2))) for _ in range(3)], [2, 1, 0])

    def test_results_can_be_used_again(self) -> None:
        s = self.stream
        for result in s.query(by="id"), s.find("id", [1, 2, 3]), self.connect().sql(f"from {s.name}"):
            for _ in range(2):
                self.assertEqual([len(getattr(result, convert)()) for convert in CONVERSIONS], [3, 3, 3])
                self.assertEqual(len(list(result)), 3)


class AppendTest(ServerTest):
    def test_a_frame_names_append_table(self) -> None:
        s, parted = self.create(), self.create("id:u64", "--partitions=2", "--key=id")
        table = pyarrow.table({"ts": [START], "id": [1]})
        frame = polars.DataFrame(table)
        arrow = [table, table.to_batches()[0], table.to_reader(), s.dataset()]
        with s.producer() as producer:
            for append in s.append, producer.append, producer.submit, parted.append, parted.append_by_key:
                for records in *arrow, table.to_pandas(), frame, frame.lazy(), duckdb.from_arrow(table):
                    with self.subTest(append=append, kind=type(records)):
                        self.assertRaisesRegex(TypeError, "append_table", append, records)
        self.assertEqual(s.append(frame.to_struct()), range(1))
