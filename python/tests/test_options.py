"""The options of a read, the names that messages give them, and frames."""

import json
from collections.abc import Callable
from datetime import date
from decimal import Decimal
from urllib.error import HTTPError
from urllib.parse import urlencode

from harness import ServerTest
from ledger_client import LedgerWarning, ServerError, Stream, UnavailableError

NOW = 1_791_815_400  # 2026-10-12T14:30:00Z


class OptionsTest(ServerTest):
    def fills(self) -> Stream:
        s = self.create("sym:u16 side:u8 px:i64:2 n:u64")
        s.append([(NOW + 86400 * i, "ACME", "buy", Decimal("0.35") + i, (2**60 + 1) * i) for i in range(4)])
        return s

    def test_limit_and_reverse(self) -> None:
        s = self.create("n:u64", "--capacity=256")
        for first in range(0, 3000, 200):
            s.append([(NOW, n) for n in range(first, first + 200)])
        for reverse in (False, True):
            want = sorted(range(3000), reverse=reverse)
            self.assertEqual([r["n"] for r in s.read(limit=2500, reverse=reverse)], want[:2500])
            with s.read(reverse=reverse) as reader:
                head = [next(reader)["n"] for _ in range(7)]
                self.assertEqual(head + [r["n"] for r in s.read(resume=reader.cursor, reverse=reverse)], want)
        self.assertEqual(s.tail(limit=2).to_arrow().num_rows, 2)
        self.assertRaises(ValueError, s.read, limit=0)

    def test_limit_across_a_reconnection(self) -> None:
        s, proxy = self.create("n:u64"), self.proxy(self.addresses())
        for first in range(0, 80_000, 1000):
            s.append([(NOW, n) for n in range(first, first + 1000)], raw=True)
        for reverse in (False, True):
            proxy.cut_after = 1_400_000  # after the first frame of records
            far = self.connect(proxy.address).stream(s.name)
            proxy.cut_after, before = None, proxy.connections
            got = [r["n"] for r in far.read(limit=70_000, reverse=reverse, raw=True)]
            self.assertTrue(got == sorted(range(80_000), reverse=reverse)[:70_000], len(got))
            self.assertGreater(proxy.connections, before)

    def test_read_gives_up_if_no_frame_gets_through(self) -> None:
        s, proxy = self.create("n:u64"), self.proxy(self.addresses())
        for _ in range(30):
            s.append([(NOW, n) for n in range(1000)], raw=True)
        proxy.cut_after = 400_000  # the frame arrives in several parts, and the client waits between them
        far = self.connect(proxy.address, timeout=1).stream(s.name)
        self.assertRaises(UnavailableError, lambda: list(far.read(raw=True)))

    def test_http_names_no_flag(self) -> None:
        name, saved = self.create("account:u32 side:u8 px:i64 qty:i64").name, self.home / "saved.json"
        self.ctl("positions", self.url(name), f"--save={saved}")
        query = urlencode({"method": "average", "opening": saved.read_text()})
        with self.assertRaises(HTTPError) as caught:
            self.servers[0].get(f"/api/v1/streams/{name}/positions?{query}")
        self.assertIn("use method fifo", json.load(caught.exception)["detail"])

    def test_http_pages_in_reverse(self) -> None:
        path = f"/api/v1/streams/{self.fills().name}/records?reverse=1&limit=3&columns=seq&num=1"
        first = json.loads(self.servers[0].get(path))
        second = json.loads(self.servers[0].get(f"{path}&next={first['next']}"))
        self.assertEqual([row["seq"] for row in first["rows"] + second["rows"]], [3, 2, 1, 0])

    def test_bounds(self) -> None:
        s = self.fills()
        for bound in (date(2026, 10, 13), "2026-10-13", "2026-10-13T00:00:00Z", "2026-10-13 02:00+0200"):
            for raw in (False, True):
                self.assertEqual([r["seq"] for r in s.read(since=bound, raw=raw)], [1, 2, 3])
                self.assertEqual([r["seq"] for r in s.read(until=bound, raw=raw)], [0])
            self.assertEqual([r["seq"] for r in s.tail(since=bound, limit=1)], [1])
            self.assertEqual(s.query(select="count()", since=bound).rows, [(3,)])

    def test_unknown_string(self) -> None:
        s = self.fills()
        reads: list[tuple[Callable[[], int], int]] = [
            (lambda: len(list(s.read(where="sym == 'NEW'"))), 0),
            (lambda: len(s.find("sym", ["NEW", "ACME"])), 4),
            (lambda: len(s.query("latest", by="sym", where="sym == 'NEW'")), 0),
            (lambda: len(s.dataset(where="sym == 'NEW'").to_table()), 0),
        ]
        for read, count in reads:
            with self.assertWarnsRegex(LedgerWarning, 'no string "NEW"') as caught:
                self.assertEqual(read(), count)
            self.assertEqual(vars(caught.warning)["kind"], "unknown_string")
        self.assertRaises(ServerError, s.read, where="side == 'bye'")

    def test_lost_dictionary(self) -> None:
        name, server = self.fills().name, self.servers[0]
        server.kill()
        (server.dir / name / "dictionary.json").unlink()
        for repaired in (False, True):
            if repaired:
                server.kill()
                self.ctl("repair", str(server.dir / name), "--apply")
            server.start()
            s = self.connect().stream(name)
            self.assertRaises(ServerError, s.read, where="sym == 'ACME'")
            self.assertRaises(ServerError, s.query, where="sym == 'ACME'")

    def test_messages(self) -> None:
        s = self.fills()
        with self.assertRaisesRegex(ServerError, r'^amendments="apply" cannot be combined with tail\(\)') as caught:
            s.tail(amendments="apply")
        self.assertEqual(caught.exception.params[:2], ("amendments", "follow"))
        self.assertNotIn("(error", str(caught.exception))
        with self.assertRaises(ServerError) as caught:
            s.query(colour="red")
        self.assertIn("unknown_option", caught.exception.kinds)

    def test_frames(self) -> None:
        s = self.fills()
        self.assertEqual(repr(s), f"<Stream '{s.name}': ns sym:u16 side:u8 px:i64:2 n:u64>")
        for result in (s.read, lambda: s.query("latest", by="n")):
            self.assertEqual(result().to_pandas()["px"][0], Decimal("0.35"))
            self.assertEqual(result().to_polars()["px"][0], Decimal("0.35"))
            self.assertEqual(list(result().to_polars(floats=True)["px"]), [0.35, 1.35, 2.35, 3.35])
            prices = result().to_pandas(floats=True).set_index("ts")["px"]
            self.assertEqual(list(prices.resample("30D").ohlc().iloc[0]), [0.35, 3.35, 0.35, 3.35])
        self.assertEqual(int(s.read(nulls={"n": 0}).to_pandas()["n"][1]), 2**60 + 1)
