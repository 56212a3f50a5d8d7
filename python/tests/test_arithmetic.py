"""Queries, frames and SQL compute the same, and a column's type does not depend on its values."""

import decimal
import random
from decimal import Decimal

import polars

from harness import ServerTest

KINDS = [sign + str(bits) for sign in "iu" for bits in (8, 16, 32, 64)]


class ArithmeticTest(ServerTest):
    def test_sums_and_products_of_every_kind(self) -> None:
        rng, client = random.Random(120), self.connect()
        decimal.getcontext().prec = 60
        for kind in KINDS:
            for scales in (0, 0), (2, 0), (2, 3), (8, 8):
                fields = f"a:{kind}:{scales[0]} b:{rng.choice(KINDS)}:{scales[1]} side:u8".replace(":0", "")
                s = client.create(f"{kind}_{scales[0]}_{scales[1]}", fields, durability="os", capacity=64)
                self.ctl("alter", self.url(s.name), "--values=side:{0=buy,1=sell}")
                # Each sum exceeds a narrow kind, and still fits 64 bits.
                a, b = (field.limits for field in s.schema.fields[:2])
                stored = [
                    (
                        1,
                        min(a.stop, 2**33) - rng.randrange(1, 99),
                        rng.randrange(max(b.start, -99), min(b.stop, 2**20)),
                        i % 2,
                    )
                    for i in range(20)
                ]
                s.append(stored, raw=True)
                rows = [
                    (Decimal(a).scaleb(-scales[0]), Decimal(b).scaleb(-scales[1]), side) for _, a, b, side in stored
                ]
                want = tuple(map(sum, zip(*((a, a * b, (1 - 2 * side) * a) for a, b, side in rows), strict=True)))
                with self.subTest(fields):
                    self.assertEqual(s.query(select="sum(a), sum(a*b), sum((1-2*side)*a)").rows, [want])
                    statement = f"select sum(a), sum(a * b), sum(if(side = 'buy', a, -a)) from {s.name}"
                    self.assertEqual(client.sql(statement).rows, [want])
                    for f in s.read().to_pandas(names=False), s.read().to_polars(names=False):
                        got = f["a"].sum(), (f["a"] * f["b"]).sum(), ((1 - 2 * f["side"]) * f["a"]).sum()
                        self.assertEqual([Decimal(str(value)) for value in got], list(want))

    def test_frames_keep_large_values_and_append_again(self) -> None:
        s = self.create("id:u64 px:i64:8 qty:i64:8 side:u8 kind:u8", "--values=side:{0=buy,1=sell}")
        s.append([(1, 2**64 - 1, 2**63 - 1, 1, 0, 12), (2, 2**64 - 2, -(2**63), 3, 1, 3)], raw=True)
        want = list(s.read())
        for convert in "to_pandas", "to_polars":
            self.assertEqual(getattr(s.read(), convert)(floats=True)["id"].sum(), 2**65 - 3)
            frame = getattr(s.read(), convert)()
            self.assertEqual([list(frame["side"]), list(frame["kind"])], [["buy", "sell"], ["execute", "cancel"]])
            copy = self.connect().create(convert, s.schema)
            copy.append_table(frame)
            self.assertEqual(list(copy.read()), want)
        grouped = s.query(select="count() as kind", by="side").to_polars()
        self.assertEqual(grouped.rows(), [("buy", 1), ("sell", 1)])

    def test_u64_fields_compute_as_integers(self) -> None:
        s = self.create("a:u64 b:u64 id:u64")
        s.append([(1, 1, 4, 2**64 - 1), (2, 3, 4, 2**53 + 1)])
        for result in s.read, lambda: self.connect().sql(f"from {s.name}"):
            for f in result().to_pandas(), result().to_polars(), result().to_pandas(floats=True):
                got = [list(column) for column in (f["a"] / f["b"], f["a"] - f["b"], f["a"] & 2, f["id"])]
                self.assertEqual(got, [[0.25, 0.75], [-3, -1], [0, 2], [2**64 - 1, 2**53 + 1]])
            self.assertEqual(list(result().to_pandas().nlargest(1, "a")["a"]), [3])

    def test_polars_squares_its_only_decimal(self) -> None:
        s = self.create("px:i64:2")
        s.append([(1, "0.25")])
        px = s.read().to_polars()["px"]
        self.assertEqual((px * px)[0], Decimal("0.0625"))

    def test_polars_computes_with_sums(self) -> None:
        s = self.create("px:i64:2 qty:i64:1 n:u32 m:u32 large:i64:1")
        s.append([(1, "0.25", "0.5", 3, 4, 9 * 10**17)])
        select = "max(px) as p, sum(qty) as q, sum(n) as a, sum(m) as b, sum(large * large) as huge"
        for result in s.query(select=select), self.connect().sql(f"select {select} from {s.name}"):
            f = result.to_polars()
            got = (f["p"] * f["q"])[0], (f["q"] * f["q"])[0], (f["a"] / f["b"])[0], f["huge"][0]
            self.assertEqual(got, (Decimal("0.125"), Decimal("0.25"), 0.75, 81 * 10**34))

    def test_results_have_declared_types(self) -> None:
        client = self.connect()
        s = client.create("typed", "sym:u16 account:u16 side:u8 px:i64:8 qty:i64:3 fee:i64:2", unit="us")
        self.ctl("alter", self.url(s.name), "--values=side:{0=buy,1=sell}")
        s.append([(1, "WHOLE", 1, 0, 5000, 1, 1), (2, "FINE", 1, 0, "1.08437123", "0.125", "0.01")])
        quotes = client.create("quoted", "sym:u16 bid:i64:6")
        quotes.append([(0, "WHOLE", 4999), (1, "FINE", "1.08")])
        instruments = b"symbol,multiplier,price_factor\nWHOLE,50,1\nFINE,0.333,0.01\n"
        for name, arguments in (
            (
                "query",
                {"select": "sum(qty) as qty, avg(px) as px, sum(px*qty), max(px), count(), min(ts)", "by": "sym"},
            ),
            ("query", {"select": "max(q.bid), max(q.ts)", "by": "sym", "asof": "q=quoted", "on": "sym"}),
            ("candles", {"every": "1d"}),
            ("bars", {"ticks": 1}),
            ("levels", {}),
            ("latest", {"by": "sym"}),
            ("positions", {"fees": "fee", "lots": True}),
            ("positions", {"fees": "fee", "instruments": instruments}),
        ):
            with self.subTest(name=name, arguments=arguments):
                results = [s.query(name, where=f'sym == "{sym}"', **arguments) for sym in ("NONE", "WHOLE", "FINE")]
                self.assertEqual([len(result) for result in results], [0, 1, 1])
                for result in results[1:]:
                    self.assertEqual(result.to_arrow().schema, results[0].to_arrow().schema)
                joined = polars.concat(r.to_polars(names=False) for r in results).drop(polars.selectors.datetime())
                self.assertEqual(joined.row(1), tuple(next(iter(results[2]))[column] for column in joined.columns))
