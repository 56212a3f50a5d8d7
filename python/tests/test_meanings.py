"""The same trades with random names, codes, words and nulls must give what they give in the standard shape."""

import random
import warnings
from decimal import Decimal
from typing import Any

import pyarrow

import ledger_client as lc
from harness import ServerTest

KINDS = ("new", "execute", "cancel")
ENCODINGS = ("i8", "u16", "i64", "dictionary", "char8")
ROLES = {"sym": "symbol", "px": "price", "qty": "quantity", "side": "side", "kind": "kind"}
STATEMENTS = (
    "select {side}, {kind}, count(*), count({fee}), sum({fee}), sum({qty}) from {t} group by all order by all",
    "select seq from {t} where {side} = 'sell' and {kind} in ('execute', 'new') order by seq",
    "select seq from {t} where {fee} is null order by seq",
    "select {sym}, sum(if({side} = 'buy', {qty}, -{qty})) from net_fills.{t} group by all order by all",
    "select sym, quantity, bought, sold from positions.{t} order by all",
)


def trades(r: random.Random) -> list[dict[str, Any]]:
    return [
        {
            "ts": 10**18 + i,
            "sym": r.choice("AB"),
            "px": r.randint(1, 99),
            "qty": r.randint(1, 99),
            "side": r.choice(("buy", "sell")),
            "kind": r.choice(KINDS),
            "fee": r.choice((None, Decimal("0.25"), Decimal("3.00"))),
        }
        for i in range(40)
    ]


class MeaningsTest(ServerTest):
    def setUp(self) -> None:
        self.client = self.connect()
        self.addCleanup(warnings.resetwarnings)
        warnings.simplefilter("error", lc.LedgerWarning)

    def encoded(self, r: random.Random, encoding: str) -> tuple[lc.Stream, dict[str, str]]:
        """Creates a stream, and returns it with the name that it has for each standard one."""
        names = {name: f"f{r.randrange(10**6)}" for name in (*ROLES, "fee")}
        names |= {name: name for name in ("side", "kind") if r.random() < 0.4}
        flags = [f"--role={role}={names[name]}" for name, role in ROLES.items()]
        flags.append(f"--null={names['fee']}={r.choice(('0', '-1', 'min'))}")
        for name, words in (("side", ("buy", "sell")), ("kind", KINDS)):
            values: list[Any] = r.sample(range(-2 if encoding[0] == "i" else 0, 4), len(words))
            if encoding in ("dictionary", "char8"):
                values = r.sample(("X", "Yes", "z", "LONG"), len(words))
            listed = ",".join(f"{value}={word}" for value, word in zip(values, words, strict=True))
            flags.append(f"--values={names[name]}:{{{listed}}}")
        coded = "u8" if encoding == "dictionary" else encoding
        kinds = {"sym": "u16", "px": "i64:2", "qty": "i32", "side": coded, "kind": coded, "fee": "i32:2"}
        stream = self.create(" ".join(f"{names[name]}:{kind}" for name, kind in kinds.items()), *flags)
        return self.client.stream(stream.name, learn=[names["sym"]]), names

    def results(self, stream: lc.Stream, names: dict[str, str]) -> list[Any]:
        found: list[Any] = [self.client.sql(s.format(t=stream.name, **names)).rows for s in STATEMENTS]
        found.append(stream.read().to_polars().rows())
        found.append(stream.dataset().to_table()[names["fee"]].to_pylist())
        counts = stream.query(select="count()", by=names["side"], where=f"{names['kind']} == execute")
        found.append(sorted(counts.to_polars().rows()))
        return found

    def test_every_encoding_equals_the_standard(self) -> None:
        for seed, encoding in enumerate(ENCODINGS * 2):
            with self.subTest(seed=seed, encoding=encoding):
                r = random.Random(seed)
                records = trades(r)
                fields = "sym:u16 px:i64:2 qty:i32 side:u8 kind:u8 fee:i32:2"
                standard = self.create(fields, "--values=side:{0=buy,1=sell}", "--role=kind=kind", "--null=fee=0")
                standard.append(records)
                own, names = self.encoded(r, encoding)
                renamed = [{names.get(name, name): value for name, value in record.items()} for record in records]
                own.append(renamed[:20])
                own.append_table(pyarrow.Table.from_pylist(renamed[20:]))
                got = self.results(own, names)
                self.assertEqual(got, self.results(standard, {name: name for name in names}))
                fills = [t for t in records if t["kind"] == "execute"]
                net = sum(t["qty"] if t["side"] == "buy" else -t["qty"] for t in fills)
                self.assertEqual(sum(row[1] for row in got[3]), net)
                self.assertEqual(got[6], [t["fee"] for t in records])
                for reader in own.read(), own.tail(last=40, limit=40):
                    self.assertEqual([record[names["fee"]] for record in reader], got[6])

    def test_a_callers_null_adds_to_the_declared_one(self) -> None:
        s = self.create("fee:i64", "--null=fee=min")
        s.append([(1, None), (2, 0), (3, 5)])
        nulls = {"fee": 0}
        self.assertEqual([record["fee"] for record in s.read(nulls=nulls)], [None, None, 5])
        for table in s.read(nulls=nulls).to_arrow(), s.dataset(nulls=nulls).to_table():
            self.assertEqual(table["fee"].to_pylist(), [None, None, 5])
        self.assertEqual([record["fee"] for record in s.read(raw=True)], [-(2**63), 0, 5])

    def test_a_copied_table_keeps_its_sides_or_is_refused(self) -> None:
        stated = {"fix": "1=buy,2=sell", "wider": "1=buy,2=sell,5=sell", "standard": "0=buy,1=sell"}
        for source_kind, values in stated.items():
            source = self.create("side:u8", f"--values=side:{{{values}}}")
            source.append([(1, "buy"), (2, 1 if source_kind == "standard" else 2)])
            for target_kind, others in stated.items():
                with self.subTest(source=source_kind, target=target_kind):
                    target = self.create("side:u8", f"--values=side:{{{others}}}")
                    table = source.read().to_arrow(names=False)
                    if (source_kind == "standard") != (target_kind == "standard"):
                        with self.assertRaisesRegex(ValueError, "row 0, column side: . means buy"):
                            target.append_table(table)
                        self.assertEqual(list(target.read()), [])
                    else:
                        target.append_table(table)
                        self.assertEqual(target.read().to_polars()["side"].to_list(), ["buy", "sell"])

    def test_a_table_of_a_shape_has_the_standard_sides(self) -> None:
        source = self.client.stream(self.create("", "--shape=fill").name)
        source.append_table(pyarrow.table({"ts": [10**18], "side": ["sell"]}), defaults=True)
        target = self.create("side:u8", "--values=side:{1=buy,2=sell}")
        table = source.read().to_arrow(names=False).select(["ts", "side"])
        self.assertRaisesRegex(ValueError, "1 means sell", target.append_table, table)

    def test_words_become_the_streams_values(self) -> None:
        s = self.create("side:i8 state:u8", "--values=side:{1=buy,-1=sell,-2=sell}", "--values=state:{7=cancelled}")
        s.append([(1, "BUY", "Canceled"), (2, -2, 7)])
        self.assertEqual([(r["side"], r["state"]) for r in s.read()], [(1, 7), (-2, 7)])
        self.assertRaisesRegex(ValueError, "sell may be -1 or -2", s.append, [(3, "sell", 7)])
        self.assertRaisesRegex(ValueError, "'none' has no code", s.append, [(3, "none", 7)])
        s.append([(3, 0, 7)])
        self.assertEqual(self.client.sql(f"select side from {s.name} order by seq").rows, [("buy",), ("sell",), ("0",)])

    def test_unstated_side_has_no_words_until_it_is_stated(self) -> None:
        name = self.create("side:u8 px:i64 sym:u8").name
        self.ctl("alter", self.url(name), "--values=side:{}")  # create has stated the standard codes
        s = self.connect().stream(name)
        s.append([(1, 1, 0, 0)])
        self.assertEqual(self.client.sql(f"select side from {s.name}").rows, [(1,)])
        purchases = f"from {s.name} where side = 'buy'"
        self.assertRaisesRegex(lc.UnsupportedError, "alter DIR --values", self.client.sql, purchases)
        self.assertRaisesRegex(lc.UnsupportedError, "alter DIR --values", s.read().to_pandas)
        self.client.sql(f"select px from {s.name}")
        self.ctl("alter", self.url(s.name), "--values=side:{1=buy,0=sell}", "--null=px=0")
        self.assertEqual(s.read().to_polars().select("side", "px").rows(), [("buy", None)])
        self.assertEqual([record["px"] for record in s.read()], [None])
        self.assertEqual(s.read(raw=True).to_arrow()["px"].to_pylist(), [0])

    def test_strings_of_a_plain_table_stay(self) -> None:
        s = self.client.stream(self.create("side:u8").name, learn=["side"])
        s.append([(1, "BUY")])
        self.assertEqual(len(self.client.sql(f"from {s.name} where side = 'BUY'")), 1)
        self.assertEqual(len(self.client.sql(f"from {s.name} where side = 'buy'")), 0)

    def test_meanings_follow_the_version(self) -> None:
        name = self.create("side:i8", "--values=side:{1=buy,-1=sell}").name
        self.ctl("alter", self.url(name), "--rename=side=way", "--add=fee:i32")
        self.ctl("alter", self.url(name), "--null=fee=-1")
        self.client.stream(name, schema="ns side:i8").append([(1, "sell")])
        self.client.stream(name, schema="ns way:i8 fee:i32").append([(2, "buy", None)])
        got = self.client.sql(f"select way, fee from {name} order by seq")
        self.assertEqual(got.rows, [("sell", 0), ("buy", None)])

    def test_order_events_do_not_silently_count_as_fills(self) -> None:
        events = self.create("qty:u32 kind:u8", "--values=kind:{1=new,2=execute}")
        events.append([(1, 100, "new"), (2, 40, "execute")])
        self.assertRaisesRegex(lc.UnsupportedError, "net_fills", self.client.sql, f"select sum(qty) from {events.name}")
        for table in f"net_fills.{events.name}", f"{events.name} where kind = 'execute'":
            self.assertEqual(self.client.sql(f"select sum(qty) from {table}").rows, [(40,)])
        fills = self.create("qty:u32 kind:u8", "--values=kind:{1=new,2=execute}")
        fills.append([(2, 40, "execute")])
        with warnings.catch_warnings():
            warnings.simplefilter("error", lc.LedgerWarning)
            self.assertEqual(self.client.sql(f"select sum(qty) from {fills.name}").rows, [(40,)])
        states = self.create("qty:u32 status:u8 order_id:u8")
        states.append([(1, 100, 1, 1)])
        for statement in f"select sum(qty) from {states.name}", f"select qty from net_fills.{states.name}":
            self.assertRaisesRegex(lc.UnsupportedError, "--holds", self.client.sql, statement)
        self.ctl("alter", self.url(states.name), "--holds=orders")
        self.assertRaisesRegex(lc.LedgerError, "states of orders", self.client.sql, f"from net_fills.{states.name}")
        self.ctl("alter", self.url(states.name), "--holds=fills")
        self.assertEqual(self.client.sql(f"select sum(qty) from net_fills.{states.name}").rows, [(100,)])

    def test_the_first_word_declares_the_sides(self) -> None:
        for side, is_declared in ("buy", True), (1, False):
            name = self.create("sym:u8 side:u8 px:i64 qty:i64").name
            opened_before = self.client.stream(name)
            self.connect(token="feed").stream(name).append([(1, 1, side, 10, 70)])
            if is_declared:
                self.assertEqual(self.client.sql(f"select quantity from positions.{name}").rows, [(70,)])
                self.assertEqual(list(opened_before.read().to_pandas()["side"]), ["buy"])
            else:
                self.assertRaisesRegex(lc.LedgerError, "mean buy and sell", self.client.sql, f"from positions.{name}")
