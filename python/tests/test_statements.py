"""Client.sql, and the program ledger-sql."""

import json
import os
import subprocess
import sys
import warnings
from decimal import Decimal
from pathlib import Path
from typing import Any
from unittest import mock

import duckdb
import numpy

import ledger_client as lc
from harness import PATIENCE, ServerTest
from ledger_client import _sql

LOG = Path(__file__).parents[2] / "examples" / "fix" / "broker.log"
SIDES = "--values=side:{0=buy,1=sell}"


class StatementTest(ServerTest):
    @classmethod
    def setUpClass(cls) -> None:
        super().setUpClass()
        cls.ctl("create", cls.url("by-sym"), "--shape=execution", "--partitions=2", "--key=sym")
        for name in "reports", "by-sym":
            cls.ctl("import", cls.url(name), str(LOG))

    def setUp(self) -> None:
        self.client = self.connect(token="desk")
        self.addCleanup(warnings.resetwarnings)
        warnings.simplefilter("error", lc.LedgerWarning)

    def command(self, location: object, *args: str) -> Any:
        program = "import sys; from ledger_client._command import main; sys.exit(main())"
        env = {**os.environ, "LEDGER_TOKEN_FILE": str(self.home / "token")}
        command = [sys.executable, "-B", "-c", program, str(location), *args]
        return subprocess.run(command, env=env, capture_output=True, encoding="utf-8", timeout=PATIENCE, check=False)

    def test_net_fills_add_up_to_the_positions(self) -> None:
        for name in "Reports", '"by-sym"':
            rows = self.client.sql(f"""
                with held as (select sym, sum(if(side = 'buy', qty, -qty)) as net from net_fills.{name} group by sym)
                select net, quantity from held join positions.{name} using (sym)""").rows
            self.assertEqual(len(rows), 2)
            self.assertTrue(all(net == quantity != 0 for net, quantity in rows), rows)

    def test_orders_with_their_fills_elsewhere(self) -> None:
        orders = self.create("order:u64 kind:u8 side:u8 sym:u16 px:i64:2 qty:u32", SIDES)
        fills = self.create("order:u64 sym:u16 px:i64:2 qty:u32")
        orders.append([(1, 7, "limit", "buy", "A", 10, 5)])
        fills.append([(2, 7, "A", 11, 2)])
        got = self.client.sql(f'select side, filled, open, avg_px, status from orders."{orders.name} {fills.name}"')
        self.assertEqual(got.rows, [("buy", 2, 3, 11, "partial")])

    def test_net_fills_with_flags_that_cannot_mark_a_bust(self) -> None:
        for fields in "trade:u64 flags:u8 qty:u32", "exec:u64 flags:u32 qty:u32":
            s = self.create(fields)
            s.append([(1, 7, 1, 5)])
            self.assertEqual(self.client.sql(f"select qty from net_fills.{s.name}").rows, [(5,)])

    def test_net_fills_after_renames(self) -> None:
        for field in "flags", "kind":
            self.ctl("import", self.url(f"without_{field}"), str(LOG))
            self.ctl("alter", self.url(f"without_{field}"), f"--rename={field}=other")
        self.assertRaisesRegex(lc.LedgerError, "field flags", self.client.sql, "from net_fills.without_flags")
        fills = "select seq, qty from net_fills.{} order by seq"
        got, want = (self.client.sql(fills.format(name)).rows for name in ("without_kind", "reports"))
        self.assertEqual(got, want)

    def test_net_fills_of_a_programs_reports(self) -> None:
        s = self.create("order:u64 last_qty:u32 last_px:i64:2 cum_qty:u32 leaves_qty:u32")
        s.append([(1, 7, 0, 0, 0, 10), (2, 7, 4, 5, 4, 6), (3, 7, 4, 5, 4, 6), (4, 7, 6, 5, 10, 0)])
        with warnings.catch_warnings():
            warnings.simplefilter("error", lc.LedgerWarning)
            self.assertEqual(self.client.sql(f"select count(*), sum(last_qty) from net_fills.{s.name}").rows, [(2, 10)])
        self.assertRaisesRegex(lc.UnsupportedError, "net_fills", self.client.sql, f"select sum(last_qty) from {s.name}")
        s.append([(5, 8, 0, 0, 0, 10), (6, 8, 6, 5, 10, 0)])  # a fill of 4 is missing
        net = f"select sum(last_qty) from net_fills.{s.name}"
        self.assertRaisesRegex(lc.IncompleteError, "fills missing", self.client.sql, net)
        self.assertEqual(self.client.sql(net, partial=True).rows, [(16,)])

    def test_an_empty_side_of_a_quote_has_no_price(self) -> None:
        s = self.create("bid_px:i64:2 bid_qty:u32 ask_px:i64:2 ask_qty:u32")
        s.append([(1, 0, 0, 3, 1), (2, 0, 5, 0, 0)])
        got = self.client.sql(f"select bid_px, ask_px from {s.name} order by seq")
        self.assertEqual(got.rows, [(None, 3), (0, None)])

    def test_an_undecided_result_fails_with_its_rows(self) -> None:
        s = self.create("sym:u16 qty:u32 trade:u64 flags:u32")
        s.append([(1, "A", 5, 1, 0), (2, "B", 7, 2, 0), (3, "A", 100, 9, 256)])
        with self.assertRaisesRegex(lc.IncompleteError, "finds no trade") as caught:
            s.query("query", select="sum(qty)", by="sym")
        self.assertEqual([row[:2] for row in caught.exception.result.rows], [("A", None), ("B", 7)])
        with self.assertWarnsRegex(lc.LedgerWarning, "finds no trade"):
            partial = s.query("query", select="sum(qty)", by="sym", partial=True)
        self.assertEqual(partial.rows, caught.exception.result.rows)
        net = f"select qty from net_fills.{s.name} order by qty"
        self.assertRaisesRegex(lc.IncompleteError, "finds no trade", self.client.sql, net)
        with self.assertWarnsRegex(lc.LedgerWarning, "finds no trade"):
            self.assertEqual(self.client.sql(net, partial=True).rows, [(5,), (7,)])

    def test_a_missing_string_is_null_in_every_table(self) -> None:
        s = self.create("sym:u16 account:u16 side:u8 px:i64:2 qty:u32", SIDES)
        s.append([(1, "A", 1, 0, 10, 3), (2, None, 1, 0, 10, 3)])
        for table in s.name, f"positions.{s.name}":
            self.assertEqual(self.client.sql(f"select sym from {table} order by sym").rows, [("A",), (None,)])

    def test_only_a_sum_of_busted_records_is_refused(self) -> None:
        s = self.create("qty:u32 trade:u64 flags:u32 desk:char8")
        s.append([(1, 5, 1, 0, "north"), (2, 7, 2, 0, "south"), (3, 5, 1, 512, "")])
        with warnings.catch_warnings():
            warnings.simplefilter("error", lc.LedgerWarning)
            self.assertEqual(self.client.sql(f"select sum(qty) from {s.name} where desk = 'south'").rows, [(7,)])
        for condition in "desk = 'north'", "desk in ('north', 'south')", "desk = 'south' or desk is null":
            statement = f"select sum(qty) from {s.name} where {condition}"
            self.assertRaisesRegex(lc.UnsupportedError, "net_fills", self.client.sql, statement)
        unflagged = f"select sum(qty) from {s.name} where flags = 0"
        self.assertRaisesRegex(lc.UnsupportedError, "net_fills", self.client.sql, unflagged)
        self.assertEqual(self.client.sql(f"select sum(qty) from {s.name} where flags = 512").rows, [(5,)])
        by_flags = f"select sum(qty) from {s.name} group by flags order by 1"
        self.assertEqual(self.client.sql(by_flags).rows, [(5,), (12,)])
        result = s.query("query", select="sum(qty)", amendments="apply")
        self.assertEqual((result.notes, result.stats), ([], {"amendments_applied": 1}))

    def test_every_form_of_a_sum_is_checked(self) -> None:
        """The check sees only the columns and filters that DuckDB's plan passes to the scans."""
        busted, clean = (self.create("qty:u32 trade:u64 flags:u32 desk:char8") for _ in range(2))
        fills = [(1, 5, 1, 0, "north"), (2, 7, 2, 0, "south")]
        busted.append([*fills, (3, 5, 1, 512, "")])
        clean.append(fills)
        for statement, want in (
            ("select SUM(qty), sum(qty) from {0};", [(12, 12)]),
            ("select qty.sum() from {0} -- a method", [(12,)]),
            ("select fsum(qty) from {0}", [(12,)]),
            ("select weighted_avg(2, qty) from {0}", [(2,)]),
            ("select sum(qty + 1) from {0}", [(14,)]),
            ("select sum(qty) over (order by seq) from {0} order by 1", [(5,), (12,)]),
            ("select sum(qty) from {0} group by rollup (desk) order by 1", [(5,), (7,), (12,)]),
            ("select (select sum(qty) from {0})", [(12,)]),
            ("with t as materialized (from {0}) select sum(qty) from t", [(12,)]),
            ("with t as (from {0}) select sum(qty) from t union all select count(*) from t order by 1", [(2,), (12,)]),
            ("select sum(a.qty) from {0} a join {0} b using (seq)", [(12,)]),
            ("select sum(qty) from (from {0} order by seq limit 9)", [(12,)]),
            ("pivot (select qty, desk from {0}) on desk in ('north') using sum(qty)", [(5,)]),
            ("select sum(qty) from {0} where flags in (0, 1, 7)", [(12,)]),
            ("select sum(qty) from {0} where flags = 0 or flags = 7", [(12,)]),
            ("select sum(qty) from {0} where flags < 256", [(12,)]),
        ):
            with self.subTest(statement):
                self.assertEqual(self.client.sql(statement.format(clean.name)).rows, want)
                self.assertRaisesRegex(lc.UnsupportedError, "net_fills", self.client.sql, statement.format(busted.name))

    def test_a_sum_keeps_its_names_and_order(self) -> None:
        result = self.client.sql("select n, sum(n) as N, n, 1 as n_1 from range(99999) t(n) group by 1 order by 1 desc")
        self.assertEqual(result.columns, ["n", "N", "n_2", "n_1"])
        self.assertTrue(result.to_arrow()["N"].to_pylist() == list(reversed(range(99999))))

    def test_a_refused_sum_prints_no_row(self) -> None:
        done = self.command(self.url(""), "select sum(qty) from reports where kind = 'execute'")
        self.assertEqual((done.returncode, done.stdout), (1, ""))
        self.assertIn("net_fills.reports", done.stderr)

    def test_a_time_range_with_dropped_records_fails(self) -> None:
        s = self.create("n:u32", "--capacity=1024")
        for start in 0, 1024, 2048:
            s.append([(n * 10**9, n) for n in range(start, start + 1024)], raw=True)
        self.ctl("seal", self.url(s.name))
        self.ctl("retain", self.url(s.name), "--before-seq=1024", "--yes")
        count = f"select count(*) from {s.name} where ts >= '1970-01-01 {{}}:00Z'"
        self.assertRaisesRegex(lc.GapError, "are missing", self.client.sql, count.format("00:10"))
        self.assertIn("are missing", self.command(self.url(""), count.format("00:10")).stderr)
        with self.assertWarns(lc.LedgerWarning):
            self.assertEqual(self.client.sql(count.format("00:10"), partial=True).rows, [(3072 - next(s.read())["n"],)])
        self.assertEqual(self.client.sql(count.format("00:20")).rows, [(3072 - 1200,)])
        self.assertEqual(self.client.sql(f"select n from {s.name} order by ts limit 1").rows, [(next(s.read())["n"],)])

    def test_names_nulls_and_parameters(self) -> None:
        s = self.create("sym:u16 side:u8 kind:u8 venue_ts:i64 px:i32:2", SIDES)
        s.append([(1, "A", 0, 12, 5, "1.5"), (2, None, 1, 200, None, 2), (3, "B", 2, 3, 7, 3)])
        for condition, params, want in (
            ("side = ?", ["sell"], [1]),
            ("kind in ('execute', 'cancel')", None, [0, 2]),
            ("kind = '200' and sym is null and venue_ts is null", None, [1]),
            ("side <> 'buy' and px > $least", {"least": Decimal("2.5")}, [2]),
            ("px * 100 = $n", {"n": Decimal("2E+2")}, [1]),
            ("px * 100 in ?", [[Decimal("3E+2")]], [2]),
            ("seq = ?", [numpy.int64(2)], [2]),
            ("side > 'c'", None, [1, 2]),
            ("sym = ?", ["' or true --"], []),
        ):
            got = self.client.sql(f"select seq from {s.name} where {condition} order by seq", params)
            self.assertEqual([row["seq"] for row in got], want, condition)
        first = self.client.sql(f"select sym from {s.name} order by sym nulls first limit 2")
        self.assertEqual(first.rows, [(None,), ("A",)])
        twice = self.client.sql(f"select a.px, b.px from {s.name} a asof join {s.name} b on a.seq > b.seq order by 1")
        self.assertEqual(twice.to_pandas(floats=True).to_dict("list"), {"px": [2, 3], "px_1": [1.5, 2]})

    def test_a_trade_of_two_reports_is_not_summed_twice(self) -> None:
        s = self.create("account:u16 side:u8 px:i64 qty:u32 trade:u64 flags:u32", SIDES)
        s.append([(1, 7, 0, 10, 3, 1, 0), (1, 8, 1, 10, 3, 1, 0)])
        for table in s.name, f"net_fills.{s.name}":
            with self.assertRaisesRegex(lc.UnsupportedError, "both parties"):
                self.client.sql(f"select sum(qty) from {table}")
            self.assertEqual(self.client.sql(f"select sum(qty) from {table} where side = 'buy'").rows, [(3,)])
            self.assertEqual(self.client.sql(f"select sum(qty) from {table} group by account").rows, [(3,), (3,)])

    def test_empty_and_altered_streams(self) -> None:
        s = self.create("sym:u16 account:u16 side:u8 px:i64:2 qty:u32", SIDES)
        for table in s.name, f"net_fills.{s.name}":
            self.assertEqual(len(self.client.sql(f"from {table}")), 0)
        with self.assertWarnsRegex(lc.LedgerWarning, "no fill"):
            self.assertEqual(len(self.client.sql(f"from positions.{s.name}")), 0)
        s.append([(1, "A", 1, 0, 10, 3)])
        self.ctl("alter", self.url(s.name), "--add=fee:i64:2=0.5")
        self.assertEqual(self.client.sql(f"select fee from {s.name}").rows, [(Decimal("0.5"),)])

    def test_tables_of_one_stream_are_pinned_together(self) -> None:
        s = self.create("sym:u16 account:u16 side:u8 px:i64:2 qty:u32", SIDES)
        s.append([(1, "A", 1, 0, 10, 3)])
        add = _sql._Tables.add

        def add_and_append(*args: Any) -> None:
            add(*args)
            s.append([(1, "A", 1, 0, 10, 100)])

        parts = f"qty from {s.name}", f"quantity from positions.{s.name}", f"qty from net_fills.{s.name}"
        with mock.patch.object(_sql._Tables, "add", add_and_append):
            self.assertEqual(self.client.sql(" union all ".join(f"select {p}" for p in parts)).rows, [(3,)] * 3)

        def add_and_drop(*args: Any) -> None:
            add(*args)
            self.ctl("seal", self.url(s.name))
            self.ctl("retain", self.url(s.name), "--before-seq=4", "--yes")

        with mock.patch.object(_sql._Tables, "add", add_and_drop), self.assertRaises(lc.GapError):
            self.client.sql(f"from {s.name}")

    def test_mistakes(self) -> None:
        with self.assertRaisesRegex(lc.NotFoundError, "tables.*the streams are:.*reports"):
            self.client.sql("from tables")
        with self.assertRaises(duckdb.ParserException):
            self.client.sql("selec 1")
        for statement in "delete from reports", "select 1; select 2", "":
            with self.assertRaisesRegex(ValueError, "one select"):
                self.client.sql(statement)

    def test_reversed_net_records_resume(self) -> None:
        s = self.client.stream("reports")
        want = list(s.read(reverse=True, amendments="apply"))
        for count in range(1, len(want)):
            with s.read(reverse=True, amendments="apply") as reader:
                first, cursor = [next(reader) for _ in range(count)], reader.cursor
            self.assertEqual(first + list(s.read(reverse=True, amendments="apply", resume=cursor)), want)

    def test_command_prints_as_ledgerctl_does(self) -> None:
        s = self.create("sym:u16 fee:i64:2 n:i64")
        texts = [
            "=1+1",
            "'=x",
            "@ES#",
            "-5",
            "-5x",
            "+A",
            "-",
            "@SUM(A1)",
            " =1",
            'a,"b"',
            "\uff1d1",
            "\u682a",
            "a\u202e",
        ]
        s.append([(1, text, "-1.5", 2**60) for text in texts])
        for location, flags in (
            (self.url(""), []),
            (self.servers[0].dir, ["--no-escape"]),
            (self.url(""), ["--format=json"]),
        ):
            done = self.command(location, f"select sym, fee, n from {s.name}", *flags)
            want = self.ctl("dump", self.url(s.name), "--columns=sym,fee,n", *flags)
            parse = json.loads if "--format=json" in flags else str
            self.assertEqual((parse(done.stdout), done.stderr), (parse(want), ""))
        table = self.command(self.url(""), f"select sym, fee from {s.name} offset 11", "--format=table")
        self.assertEqual(table.stdout, "sym        fee\n\u682a       -1.50\na\\u202e  -1.50\n")
        wrong = self.command(self.url(""), "select nonesuch from reports")
        self.assertEqual((wrong.returncode, wrong.stdout, "Traceback" in wrong.stderr), (2, "", False))

    def test_only_a_table_drops_needless_zeros(self) -> None:
        columns = "x::decimal(18, 8) a, (x * 4)::decimal(18, 8) b, (x * 400)::decimal(9, 0) c"
        statement = f"select {columns} from (values (10.475), (1), (null)) t(x)"
        table = self.command(self.url(""), statement, "--format=table")
        self.assertEqual(table.stdout, "     a      b     c\n10.475  41.90  4190\n 1.000   4.00   400\n\n")
        listed = self.command(self.url(""), statement)
        self.assertEqual(listed.stdout.splitlines()[1], "10.47500000,41.90000000,4190")
