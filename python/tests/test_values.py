"""Values make the round trip exactly, or are refused."""

import copy
import decimal
import pickle
from datetime import UTC, datetime, timedelta, timezone
from decimal import Decimal
from typing import Any

from harness import ServerTest
from ledger_client import GapError, Timestamp

NOON = datetime(2026, 10, 12, 12, tzinfo=UTC)


class ValuesTest(ServerTest):
    def test_round_trip(self) -> None:
        s = self.create("a:i8 px:i64:18 sym:u16 big:u64 venue_ts:i64 side:u8")
        ts = Timestamp.from_epoch_ns(1_700_000_000_123_456_789)
        px = Decimal("-9.223372036854775808")
        first = {"ts": ts, "a": -128, "px": px, "sym": "Zürich", "big": 2**64 - 1, "venue_ts": None, "side": 1}
        with decimal.localcontext(decimal.Context(prec=3)):
            s.append([first, (-1, 127, 0.1, None, 0, NOON, "none")])
            got = list(s.read())
        self.assertEqual(got[0], {"seq": 0, **first})
        self.assertEqual(list(got[1].values()), [1, Timestamp.from_epoch_ns(-1), 127, Decimal("0.1"), None, 0, NOON, 2])
        s.append(got)
        self.assertEqual(
            self.ctl("dump", self.url(s.name), "--from=2", "--to=3", "--format=csv", "--columns=ts,px,sym,big"),
            "ts,px,sym,big\n2023-11-14T22:13:20.123456789Z,-9.223372036854775808,Zürich,18446744073709551615\n",
        )

    def test_refused_values(self) -> None:
        s = self.create("px:i32:2 qty:u8 id:u64 sym:u8", "--unit=ms")
        good = {"ts": NOON, "px": 1, "qty": 1, "id": 1, "sym": "A"}
        bad: dict[str, list[Any]] = {
            "ts": [NOON.replace(tzinfo=None), NOON.replace(microsecond=1), 1.5, None, 2**63, "2026-10-12"],
            "px": [Decimal("1.001"), 0.1 + 0.2, "x", Decimal("NaN"), float("inf"), 21474837, None],
            "qty": [256, -1, 1.5, "5", b"5", Decimal("1e999999999"), Decimal("1e-999999999")],
            "id": [2.0**53, 2**64],
            "sym": [1.5, b"A", "x" * 257, "\ud800"],
        }
        bad["ts"] += ["2026-10-12T24:00Z", "2026-10-12T24:00:00.5Z"]
        for name, values in bad.items():
            for value in values:
                with self.assertRaisesRegex((ValueError, TypeError), f"record 1, field {name}", msg=repr(value)):
                    s.append([good, {**good, name: value}])
        shapes: list[Any] = [good, [{**good, "extra": 1}], [{"ts": 1}], [(1, 2)], ["abcde"], [good] * (s.batch_max + 1)]
        for records in shapes:
            self.assertRaises((ValueError, TypeError), s.append, records)
        self.assertEqual(list(s.read()), [])
        s.append([{**good, "sym": "B"}])
        self.assertEqual([r["sym"] for r in s.read(raw=True)], [1], "a refused batch must not store its strings")
        self.assertRaisesRegex(TypeError, "raw=True", s.append, [{**good, "sym": 1}])

    def test_declared_strings_get_the_first_codes(self) -> None:
        s = self.create("sym:u16")
        self.assertRaises(ValueError, s.declare, "ts", ["A"])
        self.assertRaises(TypeError, s.declare, "sym", "ACME")
        self.assertRaises(TypeError, s.declare, "sym", ["CRUX", 7])
        s.declare("sym", ["BOLT", "", "ACME", "BOLT"])
        s.append([(1, "ACME")])
        self.assertEqual([r["sym"] for r in s.read(raw=True)], [2])

    def test_strings_need_learn(self) -> None:
        s = self.create("account:u32")
        self.assertRaisesRegex(ValueError, "learn", s.append, [(1, "alice")])
        with s.tail() as tail:
            self.connect().stream(s.name, learn=["account"]).append([(1, "alice")])
            s.append([(1, "bob"), (1, "alice")])
            self.assertEqual([next(tail)["account"] for _ in range(3)], ["alice", "bob", "alice"])

    def test_codes_from_before_the_dictionary(self) -> None:
        s = self.create("sym:u16")
        s.append([(1, 1)])
        s.append([(2, "A")])
        self.assertEqual([r["sym"] for r in s.read()], [1, "A"])

    def test_tick(self) -> None:
        s = self.create("sym:u16 px:i64:2")
        mapping = ["--preset=csv", "--time-column=t", "--map=sym=s:text", "--map=px=p", "--tick=A=0.05"]
        self.ctl("import", self.url(s.name), "-", *mapping, stdin="t,s,p\n2026-10-12T12:00:00Z,A,1.05\n")
        self.assertRaisesRegex(ValueError, "tick", s.append, [(1, "A", "1.07")])
        self.assertEqual(s.append([(1, "A", "1.10")]), range(1, 2))

    def test_nulls_and_raw(self) -> None:
        s = self.create("px:i32:2")
        s.append([(1, -100), (2, 150)], raw=True)
        self.assertEqual([r["px"] for r in s.read(nulls={"px": -1})], [None, Decimal("1.50")])
        self.assertEqual(list(s.read(1, raw=True)), [{"seq": 1, "ts": 2, "px": 150}])

    def test_timestamp_keeps_nanoseconds(self) -> None:
        a, b = Timestamp.from_epoch_ns(1001), Timestamp.from_epoch_ns(1002)
        plain = datetime(1970, 1, 1, 0, 0, 0, 1, UTC)
        self.assertTrue(plain < a < b and b >= a and a != b and plain != a and not b <= a)
        for same in (pickle.loads(pickle.dumps(a)), copy.deepcopy(a), a.astimezone(timezone(timedelta(hours=2)))):
            self.assertEqual(same.epoch_ns, 1001)
        self.assertEqual((a + timedelta(seconds=2) - timedelta(seconds=1)).epoch_ns, 10**9 + 1001)
        self.assertEqual(str(a), "1970-01-01 00:00:00.000001001+00:00")

    def test_errors_cross_processes(self) -> None:
        error = pickle.loads(pickle.dumps(GapError(32, "retention", a=1, b=3)))
        self.assertEqual((type(error), error.missing, error.text), (GapError, range(1, 3), "retention"))
