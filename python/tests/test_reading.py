"""SQL takes a stream's reading from the server, and has no opinion of its own."""

import random

import duckdb

import ledger_client as lc
from harness import ServerTest


class ReadingTest(ServerTest):
    def setUp(self) -> None:
        self.client = self.connect()

    def trades(self, buy: str, sell: str) -> str:
        name = self.create("sym:u16 side:u32 px:i64:2 qty:i64").name
        self.client.stream(name, learn=["sym", "side"]).append([(1, "A", buy, 10, 100), (2, "A", sell, 11, 30)])
        return name

    def test_a_word_finds_its_capitals(self) -> None:
        name = self.trades("BUY", "SELL")
        net = self.client.sql(f"select sum(if(side = 'buy', qty, -qty)) from net_fills.{name}")
        self.assertEqual(net.rows, [(70,)])
        for side in "buy", "BUY":
            self.assertEqual(self.client.sql(f"select sum(qty) from {name} where side = ?", [side]).rows, [(100,)])

    def test_a_word_that_would_miss_records_is_refused(self) -> None:
        name = self.trades("B", "S")
        with self.assertRaisesRegex(lc.LedgerError, "'buy' does not match 'B'"):
            self.client.sql(f"select sum(qty) from {name} where side = 'buy'")
        self.assertEqual(self.client.sql(f"select sum(qty) from {name} where side = 'B'").rows, [(100,)])

    def test_net_fills_ask_for_an_undecided_kind(self) -> None:
        s = self.create("order_id:u8 qty:i64 what:u8")
        s.append([(1, 1, 100, 1), (2, 1, 100, 2)])
        total = f"select sum(qty) from net_fills.{s.name}"
        self.assertRaisesRegex(lc.UnsupportedError, "what may be the kind", self.client.sql, total)
        self.ctl("alter", self.url(s.name), "--values=what:{1=new,2=execute}")
        self.assertEqual(self.client.sql(total).rows, [(100,)])

    def test_a_trade_id_is_no_party(self) -> None:
        s = self.create("trade_id:u8 side:u8 px:i64 qty:i64")
        s.append([(1, 1, "buy", 10, 100), (2, 1, "sell", 10, 100)])
        with self.assertRaisesRegex(lc.UnsupportedError, "both parties"):
            self.client.sql(f"select sum(qty), count(distinct trade_id) from {s.name}")

    def test_a_plain_table_equals_duckdb(self) -> None:
        r = random.Random(180)
        rows = [(r.randrange(3), r.randrange(2), r.randrange(9), r.randrange(3), r.randint(-9, 9)) for _ in range(80)]
        payments = self.create("account:u8 side:u8 kind:u8 status:u8 amount:i64")
        payments.append([(ts + 1, *row) for ts, row in enumerate(rows)])
        db = duckdb.connect()
        db.execute(f"create table {payments.name} (account int, side int, kind int, status int, amount int)")
        db.executemany(f"insert into {payments.name} values (?, ?, ?, ?, ?)", rows)
        for key in "account", "side", "kind", "status":
            statement = f"select {key}, sum(amount), count(*) from {payments.name} group by all order by all"
            want = db.execute(statement).fetchall()
            self.assertEqual(self.client.sql(statement).rows, want)
            self.assertEqual(payments.query(select="sum(amount), count()", by=key).to_polars().rows(), want)
