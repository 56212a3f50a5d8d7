"""Reads, tails, consumers and queries."""

import itertools
import threading
from datetime import UTC, datetime, timedelta
from decimal import Decimal

import ledger_client as lc
from harness import ServerTest


class ReadTest(ServerTest):
    def filled(self, count: int) -> lc.Stream:
        s = self.create("id:u64", "--capacity=1024")
        for start in range(0, count, 1024):
            s.append((i, i) for i in range(start, min(count, start + 1024)))
        return s

    def with_gap(self) -> tuple[lc.Stream, int]:
        """Also returns the oldest record that retention has left."""
        s = self.filled(2100)
        self.ctl("seal", self.url(s.name))
        self.ctl("retain", self.url(s.name), "--before-seq=1024", "--yes")
        return s, int(self.ctl("dump", self.url(s.name), "--columns=seq", "--limit=1").split()[-1])

    def test_ranges(self) -> None:
        s = self.filled(10)
        for reader, want in (
            (s.read(2, 4), [2, 3]),
            (s.read(0, 0), []),
            (s.read(50), []),
            (s.read(last=2), [8, 9]),
            (s.read(since=lc.Timestamp.from_epoch_ns(3), until=6, where="id != 4"), [3, 5]),
            (s.tail(8, idle_timeout=0), [8, 9]),
        ):
            self.assertEqual([r["id"] for r in itertools.islice(reader, len(want) or 1)], want)
        self.assertRaisesRegex(lc.ServerError, "nope", s.read, where="nope > 1")
        self.assertRaises(ValueError, s.read, -1)
        self.assertRaises(ValueError, s.read, resume="[]")
        self.assertRaises(lc.StreamChangedError, self.create().read, resume=s.read().cursor)

    def test_gaps_are_errors(self) -> None:
        s, oldest = self.with_gap()
        reader = s.read(5)
        with self.assertRaises(lc.GapError) as caught:
            next(reader)
        self.assertEqual((caught.exception.missing, next(reader)["id"]), (range(5, oldest), oldest))
        self.assertEqual(next(s.read())["id"], oldest)
        self.assertEqual(next(s.consumer("new").tail())["id"], oldest)
        s.consumer("slow").commit(0)
        self.assertRaises(lc.GapError, next, s.consumer("slow").tail())
        gaps: list[lc.GapError] = []
        self.assertEqual(next(s.tail(0, on_gap=gaps.append))["id"], oldest)
        self.assertRaises(lc.GapError, s.query, from_=0)
        self.assertEqual(s.query(from_=0, on_gap=gaps.append).rows, [(2100 - oldest,)])
        self.assertEqual([g.missing for g in gaps], [range(oldest)] * 2)

    def test_tail_survives_a_restart(self) -> None:
        s = self.filled(3)
        with s.tail(1) as tail:
            self.assertEqual(next(tail)["id"], 1)
            self.servers[0].kill()
            self.servers[0].start()
            s.append([(3, 3)])
            self.assertEqual([next(tail)["id"], next(tail)["id"]], [2, 3])

    def test_failure_is_not_the_end(self) -> None:
        s = self.filled(1)
        proxy = self.proxy(self.addresses())
        client = self.connect(proxy.address)
        tail = client.stream(s.name).tail(1)
        client._nodes.timeout = 0.1
        s.append([(1, 1)])
        next(tail)
        proxy.close()
        self.assertRaises(lc.UnavailableError, next, tail)
        self.assertRaises(lc.UnavailableError, next, tail)

    def test_idle_timeout_waits_for_existing_records(self) -> None:
        s = self.filled(3000)
        self.assertEqual([r["id"] for r in s.tail(where="id % 1000 == 999", idle_timeout=0)], [999, 1999, 2999])

    def test_close_from_another_thread(self) -> None:
        tail = self.create().tail()
        threading.Timer(0.05, tail.close).start()
        self.assertEqual(list(tail), [])

    def test_consumer(self) -> None:
        s = self.filled(5)
        mine = self.connect(token="desk").stream(s.name).consumer("desk.risk")
        self.assertEqual(mine.position(), 0)
        mine.commit(3)
        self.assertEqual(next(mine.tail())["id"], 3)
        s.consumer("desk.risk").reset(1)
        self.assertRaises(lc.ConsumerChangedError, mine.commit, 4)
        self.assertEqual(mine.position(), 1)
        self.assertRaises(lc.AccessError, mine.hold, 10)
        s.consumer("desk.risk").remove()
        self.assertRaises(lc.ConsumerChangedError, mine.commit, 4)

    def test_ages_zones_and_roles(self) -> None:
        s = self.create("paid:i64 size:u32")
        now = datetime.now(UTC).replace(microsecond=0)
        evening = datetime(2020, 10, 12, 20, tzinfo=UTC)
        s.append([(evening, 1, 1), (now, 2, 3)])
        age = timedelta(minutes=30, seconds=1.5)
        self.assertEqual(s.query(since=age).rows, [(1,)])
        self.assertEqual(s.query(where="ts >= ?", params=[age]).rows, [(1,)])
        self.assertEqual([record["paid"] for record in s.read(since=age)], [2])
        self.assertEqual([record["paid"] for record in s.read(until="yesterday")], [1])
        self.assertEqual(s.query(since=evening.date() + timedelta(days=1), tz="Asia/Tokyo").rows, [(2,)])
        self.assertEqual(s.query("levels", role={"price": "paid"}).rows, [(1, 1, 1), (2, 3, 1)])

    def test_ages_as_text_agree_with_queries(self) -> None:
        s = self.create("n:u32")
        now = datetime.now(UTC).replace(microsecond=0)
        s.append([(now - timedelta(minutes=age), age) for age in (20000, 5000, 200, 70, 1)])
        counts = {"now": 0, "30m": 1, "30min": 1, "now-1800s": 1, "1h30m": 2, "2 hours ago": 2, "-1d": 3, "1W": 4}
        for age, count in {**counts, "tomorrow": 0}.items():
            self.assertEqual(len(list(s.read(since=age))), count, age)
            self.assertEqual(s.query(since=age).rows, [(count,)], age)
        for text in ("30s", "1M", "1.5h", "5m!", "now-", "999999999w"):
            with self.assertRaises(ValueError, msg=text):
                list(s.read(since=text))

    def test_query(self) -> None:
        s = self.create("sym:u8 px:i64:2 qty:u32")
        noon = datetime(2026, 10, 12, 12, tzinfo=UTC)
        long = "B" * 200
        s.append([(noon, "A", "1.10", 1), (noon + timedelta(seconds=90), "A", "2.30", 3), (noon, long, 0, 1)])
        result = s.query(select=["count()", "vwap(px,qty)"], by="sym", null={"px": 0})
        self.assertEqual(result.rows, [("A", 2, Decimal(2)), (long, 1, None)])
        candles = s.query("candles", every=timedelta(minutes=1), since=noon + timedelta(seconds=1), tz="Asia/Tokyo")
        self.assertEqual([row[:2] for row in candles.rows], [(noon + timedelta(minutes=1), Decimal("2.30"))])
        latest = s.query("latest", by="sym", save=True)
        s.append([(noon, "C", 1, 1)])
        self.assertEqual(next(s.tail(resume=latest.state))["sym"], "C")
        self.assertRaisesRegex(lc.ServerError, "colour", s.query, colour="red")
        self.assertRaises(lc.UnsupportedError, s.query, "candles", follow=True)

    def test_query_of_a_field_without_a_time(self) -> None:
        s = self.create("sym:u8 venue_ts:i64")
        noon = datetime(2026, 10, 12, 12, tzinfo=UTC)
        s.append([(noon, "A", noon), (noon, "B", 0)])
        stored = [record["venue_ts"] for record in s.read()]
        self.assertEqual([row[-1] for row in s.query("latest", by="sym").rows], stored)
        joined = s.query(select="last(q.venue_ts)", by="sym", asof=f"q={s.name}", on="sym")
        self.assertEqual([row[-1] for row in joined.rows], stored)
