"""Arrow tables equal the server's own."""

from decimal import Decimal

import pyarrow

from harness import ServerTest


class ArrowTest(ServerTest):
    def test_same_as_the_server(self) -> None:
        fields = "a:i8 b:u8:5 c:i16 d:u32:2 e:i64:18 f:u64:1 g:u64 sym:u16 side:u8 venue_ts:i64"
        for unit in ("ns", "us", "ms"):
            s = self.create(fields, f"--unit={unit}")
            for step in ("empty", "filled"):
                for raw in (False, True):
                    path = f"/api/v1/streams/{s.name}/records?format=arrow&raw={int(raw)}"
                    want = pyarrow.ipc.open_stream(self.servers[0].get(path)).read_all()
                    got = s.read(raw=raw).to_arrow(names=False)
                    got.validate(full=True)
                    self.assertTrue(got.equals(want, check_metadata=True), f"{step}: {got}\n{want}")
                s.append([(5, 1, 0, 1, "1.25", 1, 1, 1, "AAPL", "sell", 7)])
                s.append([(5, 1, 0, 1, 1, 1, 1, 1, sym, 0, 7) for sym in ("0", "(code 7)", "(string 0)", "(x)")])
                s.append([[f.limits[end] for f in s.schema.columns[1:]] for end in (0, -1)], raw=True)

    def test_meanings_are_the_servers(self) -> None:
        s = self.create("side:u8 paid:u64", "--values=side:{1=buy,0=sell}", "--role=price=paid", f"--null=paid={2**63}")
        want = pyarrow.ipc.open_stream(self.servers[0].get(f"/api/v1/streams/{s.name}/records?format=arrow")).schema
        self.assertIn(b"ledger.meanings", want.metadata)
        self.assertEqual(s.read().to_arrow(names=False).schema.metadata, want.metadata)

    def test_nulls_and_batches(self) -> None:
        s = self.create("px:i32:2 sym:u8")
        s.append([(1, 1, "A"), (2, -1, "B"), (3, "2.5", None)])
        nulls = {"px": -1, "sym": 0}
        reader = s.read(nulls=nulls)
        next(reader)
        want = {"px": [None, Decimal("2.50")], "sym": ["B", None]}
        self.assertEqual(next(reader.arrow_batches()).select(["px", "sym"]).to_pydict(), want)
        with s.tail(1, nulls=nulls) as tail:
            self.assertEqual(next(tail.arrow_batches()).select(["px", "sym"]).to_pydict(), want)

    def test_set(self) -> None:
        s = self.create("sym:u8", "--partitions=3", "--key=sym")
        s.append_by_key([(i, f"S{i}") for i in range(9)])
        got = s.read().to_arrow().select(["partition", "sym"]).to_pylist()
        self.assertEqual(got, [{"partition": r["partition"], "sym": f"S{i}"} for i, r in enumerate(s.read())])

    def test_many_pieces(self) -> None:
        s = self.create("sym:u16 id:char8 note:char64", "--durability=os")
        ids = [str(i) if i % 7 else None for i in range(40_000)]
        ids[20_000] = "\xe9"
        for first in range(0, len(ids), 1000):
            s.append((i, f"S{i // 100}", ids[i], "x" * (i % 65)) for i in range(first, first + 1000))
        got = s.read().to_arrow()
        got.validate(full=True)
        self.assertEqual(got["id"].to_pylist(), ids)
        served = self.servers[0].get(f"/api/v1/streams/{s.name}/records?format=arrow")
        self.assertTrue(got.equals(pyarrow.ipc.open_stream(served).read_all()))
        result = s.query(select="count() as n", by="id,sym,note")
        self.assertEqual(result.to_arrow().to_pylist(), list(result))
        self.assertEqual(len(result), len(ids))

    def test_cells_of_any_length(self) -> None:
        s, symbols = self.create("sym:u8"), []
        for size in (1, 127, 128, 256):
            symbols.append("\xe9" * (size // 2) + "x" * (size % 2))
            s.append([(1, symbols[-1])])
            result = s.query(select="count() as n", by="sym")
            self.assertEqual(sorted(result.to_arrow()["sym"].to_pylist()), sorted(symbols))
            self.assertEqual(sorted(result.rows), sorted((symbol, 1) for symbol in symbols))

    def test_query(self) -> None:
        s = self.create("sym:u8 px:i64:2 qty:u64")
        s.append([(1, "A", "92233720368547758.07", 2**64 - 1), (2, "B", 0, 1)])
        latest, records = s.query("latest", by="sym").to_arrow(), s.read().to_arrow()
        self.assertEqual(latest.columns, records.columns)
        table = s.query(select="count() as n, max(px) as high, sum(px*qty) as v", by="sym", null="px=0").to_arrow()
        product = Decimal(f"{(2**63 - 1) * (2**64 - 1)}E-2")
        self.assertEqual(
            table.to_pydict(),
            {"sym": ["A", "B"], "n": [1, 1], "high": [Decimal("92233720368547758.07"), None], "v": [product, 0]},
        )
