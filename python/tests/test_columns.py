"""A batch that is converted by column equals its records one by one, in what is stored and in the first error."""

import enum
import random
import uuid
from datetime import UTC, date, datetime, timedelta, timezone
from decimal import Decimal
from typing import Any

import ledger_client as lc
from harness import ServerTest

WHEN = datetime(2026, 10, 12, 14, 30, tzinfo=UTC)
SECONDS = int(WHEN.timestamp())


class Symbol(str, enum.Enum):
    ACME = "A"


FAMILIES: list[list[Any]] = [
    [0, 1, 7, 255],
    [-1, 256, 2**31, 2**63, 10**30],
    [SECONDS, SECONDS + 1],
    [SECONDS * 10**3 + 1, SECONDS * 10**6 + 1, SECONDS * 10**9 + 1],
    [SECONDS * 10**6, SECONDS * 10**6 + 1],
    [0.0, -0.0, 1.0, 0.07, 1.15, 4.35, 9999999999999.99],
    [0.1 + 0.2, 0.001, 1e-30, 1e15, 99999999999999.98, 2.0**53, 1e308, float("inf"), float("nan")],
    [Decimal(text) for text in ("0", "0E-50", "1", "1.50", "1E+2", "2.5000000")],
    [Decimal(text) for text in ("-1", "0.001", "1." + "0" * 50 + "1", "1E-999999", "1E+999999", "NaN", "sNaN", "Inf")],
    ["1", "1.50", " 2 ", "1e2", "1_0"],
    ["", "A", "B", "12345678"],
    ["buy", "sell", "SELL"],
    ["123456789", "e\u0301", "a\0", "a\x7f", "\ud800", "2026-10-12", "2026-10-12T14:30:00Z"],
    [WHEN, WHEN + timedelta(milliseconds=1), WHEN.astimezone(timezone(timedelta(hours=-4)))],
    [WHEN + timedelta(microseconds=1), WHEN.replace(tzinfo=None), WHEN.replace(year=9999), WHEN.replace(year=1969)],
    [lc.Timestamp.from_epoch_ns(SECONDS * 10**9 + n) for n in (0, 1, 10**6)],
    [None, True, False, Symbol.ACME, uuid.UUID(int=1), date(2026, 10, 12), b"A"],
]


class ColumnsTest(ServerTest):
    def outcome(self, stream: lc.Stream, batches: list[list[Any]], raw: bool) -> Any:
        rows: list[Any] = []
        for batch in batches:
            try:
                rows += stream._encoder.encode(batch, raw, stream.batch_max)
            except (TypeError, ValueError) as e:
                return type(e), str(e).replace("record 0", f"record {len(rows)}")
        return [[(type(value), value) for value in row] for row in rows]

    def test_against_single_records(self) -> None:
        r = random.Random(1)
        fields = "qty:u8 px:i64:2 rate:i64:18 id:char8 id:uuid sym:u16 side:u8 venue_ts:i64 day:u32"
        streams = [self.create(field) for field in fields.split()]
        streams += [self.create("venue_ts:i64", "--unit=ms"), self.create("px:i32:2", "--null=px=-1")]
        streams.append(self.create("side:u8", "--values=side:{1=buy,2=sell}"))
        for stream in streams:
            batches = [[value] * 9 for family in FAMILIES for value in family]
            batches += [r.choices(family, k=9) for family in FAMILIES]
            batches += [r.choices(r.choice(FAMILIES) + r.choice(FAMILIES), k=30) for _ in range(50)]
            for values in batches:
                if stream.schema.names[2] == "sym" and {"a\0", "a\x7f"} & set(map(str, values)):
                    continue  # the server refuses such strings, after all records have been checked
                records = [(1, value) for value in values]
                for raw in False, True:
                    want = self.outcome(stream, [[record] for record in records], raw)
                    self.assertEqual(self.outcome(stream, [records], raw), want, f"{stream.schema}: {values!a}")

    def test_first_error_is_of_the_first_record(self) -> None:
        records: list[dict[str, Any]] = [{"ts": 1, "px": 1, "qty": 1} for _ in range(20)]
        records[9]["px"], records[3]["qty"] = "x", -1
        self.assertRaisesRegex(ValueError, "record 3, field qty", self.create("px:i64:2 qty:u8").append, records)

    def test_names_of_a_dict(self) -> None:
        stream = self.connect().create("names", shape="execution")
        fill = {"ts": 1, "px": 5, "qty": 1, "exec": "E1", "order": "O1", "sym": "A", "day": 1, "kind": 12, "side": 0}
        self.assertRaisesRegex(ValueError, "record 1: no field 'refs'", stream.append, [fill, fill | {"refs": "E"}])
        stream.append([fill | {"prior": "P"}, fill] * 9)
        self.assertEqual([r["prior"] for r in stream.read()], ["P", None] * 9)
