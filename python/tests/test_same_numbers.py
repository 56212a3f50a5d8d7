"""SQL and Polars give the numbers of Ledger's own queries, or refuse as they do."""

from decimal import Decimal
from typing import Any

import polars

import ledger_client as lc
from harness import ServerTest


class SameNumbers(ServerTest):
    def filled(self, fields: str, flags: str, header: str, *rows: str) -> lc.Stream:
        name = self.create(fields, *flags.split()).name
        lines = [f"ts,{header}", *(f"2026-10-12T14:30:0{n}Z,{row}" for n, row in enumerate(rows))]
        learned = flags.partition("--strings=")[2].partition(" ")[0]
        self.ctl("append", self.url(name), *([f"--learn={learned}"] if learned else []), stdin="\n".join(lines))
        return self.connect().stream(name)

    def rows(self, statement: str) -> list[Any]:
        return [tuple(row) for row in self.connect().sql(statement).rows]

    def test_polars_multiplies_a_dataset_exactly(self) -> None:
        s = self.filled("px:i64:2 qty:i64:1", "", "px,qty", "0.25,0.5", "9,1")
        frame = polars.scan_pyarrow_dataset(s.dataset()).filter(polars.col("px") < 1, polars.col("seq") < 5)
        self.assertEqual(frame.select(polars.col("px") * polars.col("qty")).collect().item(), Decimal("0.125"))
        self.assertEqual(s.dataset().schema.field("px").type.scale, 2)

    def test_a_word_does_not_miss_its_other_spelling(self) -> None:
        s = self.filled("side:u8 px:i64 qty:i64", "--strings=side", "side,px,qty", "B,1,100", "buy,1,20")
        with self.assertRaisesRegex(lc.UnsupportedError, "does not match 'B'"):
            self.rows(f"select sum(qty) from {s.name} where side = 'buy'")
        self.assertEqual(self.rows(f"select sum(qty) from {s.name} where side in ('buy', 'B')"), [(120,)])

    def test_an_unknown_kind_is_not_left_out(self) -> None:
        fields, header = "kind:u8 sym:u32 px:i64 qty:i64", "kind,sym,px,qty"
        for rows in (["execute,1,1,100", "assignment,1,1,30"], ["new,1,1,100", "fill,1,1,100"]):
            s = self.filled(fields, "--strings=kind", header, *rows)
            for table in (s.name, f"net_fills.{s.name}"):
                with self.subTest(rows=rows, table=table), self.assertRaisesRegex(lc.LedgerError, "kind"):
                    self.rows(f"select sum(qty) from {table}")

    def test_a_side_has_one_meaning(self) -> None:
        s = self.filled(
            "order:u64 kind:u8 side:u8 px:i64 qty:i64",
            "--values=kind:{12=execute,5=print} --values=side:{0=buy,1=sell}",
            "order,kind,side,px,qty",
            "1,execute,sell,1,100",
            "0,print,buy,1,40",
        )
        for statement in (
            f"select side, sum(qty) from net_fills.{s.name} group by side",
            f"select side, count(*) from net_fills.{s.name} group by side",
            f"select side, avg(px) from {s.name} group by side",
            f"select count(*) from {s.name} where side = 'buy'",
        ):
            with self.subTest(statement), self.assertRaisesRegex(lc.LedgerError, "resting order"):
                self.rows(statement)
        self.assertEqual(self.rows(f"select sum(qty) from net_fills.{s.name}"), [(140,)])
        by_kind = self.rows(f"select kind, side, sum(qty) from net_fills.{s.name} group by all order by all")
        self.assertEqual(by_kind, [("execute", "sell", 100), ("print", "buy", 40)])
