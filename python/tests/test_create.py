"""Client.create, compared with ledgerctl create."""

import itertools
import uuid
from datetime import UTC, datetime, timedelta
from decimal import Decimal
from typing import Any
from unittest import mock

import ledger_client as lc
import test_cluster
from harness import ServerTest
from ledger_client import _call, _errors

FIELDS = "sym:u16 px:i64:2 qty:u32"
_names = (f"made{i}" for i in itertools.count())

# Options, and the flags that mean the same. A cluster accepts the first list.
EVERYWHERE: list[tuple[dict[str, Any], str]] = [
    ({}, ""),
    ({"unit": "ms", "capacity": 1000, "layout": "packed"}, "--unit ms --capacity 1000 --layout packed"),
    ({"consumed": False, "append_time": False}, ""),
    ({"layout": "rows", "first_seq": 77, "durability": "commit"}, "--layout rows --first-seq 77"),
    ({"partitions": 2, "key": "sym", "keep_records": 9}, "--partitions 2 --key sym --keep-records 9"),
    ({"max_age": timedelta(days=7, seconds=61.5), "max_bytes": 1 << 30}, "--max-age 7d1m1500ms --max-bytes 1GiB"),
    (
        {"compact_by": "sym,px", "tombstone": "qty==0", "tombstone_lifetime": timedelta(hours=2)},
        "--compact-by sym,px --tombstone qty==0 --tombstone-lifetime 2h",
    ),
]
STANDALONE: list[tuple[dict[str, Any], str]] = [
    ({"durability": "sealed", "sync_every": timedelta(seconds=0.1)}, "--durability sealed --sync-every 100ms"),
    ({"durability": "os", "append_time": True, "journals": 5}, "--durability os --append-time --journals 5"),
    ({"max_write_age": timedelta(microseconds=250), "consumed": True}, "--max-write-age 250us --consumed"),
    ({"max_lag": 500, "max_lag_wait": timedelta(seconds=3)}, "--max-lag 500 --max-lag-wait 3s"),
]


def check_options(test: ServerTest, client: lc.Client, cases: list[tuple[dict[str, Any], str]]) -> None:
    def described(stream: lc.Stream) -> Any:
        target = (stream._target.parts or (stream._target,))[-1]
        found = client._nodes.run(lambda c, deadline: _call.value(c, target.call("describe", 0), deadline))
        return found["config"], stream.partition_count(), stream._target.key

    for options, flags in cases:
        with test.subTest(flags):
            ours, theirs = client.create(next(_names), FIELDS, **options), test.create(FIELDS, *flags.split())
            test.assertEqual(described(ours), described(theirs))
            test.assertEqual(client.create(ours.name, FIELDS, exist_ok=True, **options).id, ours.id)
            if "first_seq" in options:
                test.assertEqual(ours.append([(0, "A", 1, 1)]), range(77, 78))


class CreateTest(ServerTest):
    def test_fields_of_every_kind(self) -> None:
        fields: list[str | lc.Field] = ["a:i8", "b:u64", lc.Field("px", "i64", 4)]
        fields += ["desk:u16", "id:uuid", "ref:char24", "venue_ts:i64"]
        stream = self.connect().create(next(_names), fields, unit="us", learn=iter(["desk"]))
        now = datetime(2026, 10, 12, 9, 30, 0, 1, UTC)
        values = (now, -128, 2**64 - 1, Decimal("0.0001"), "rates", str(uuid.uuid4()), "0001", now)
        stream.append([values])
        (record,) = self.connect().stream(stream.name).read()
        self.assertEqual(tuple(record.values()), (0, *values))
        self.assertEqual(str(self.connect().create(next(_names), stream.schema).schema), str(stream.schema))

    def test_shapes(self) -> None:
        client = self.connect()
        for shape in ("fill", "order", "trade", "mbo", "quote", "execution"):
            ours, theirs = client.create(next(_names), shape=shape, unit="us"), self.create("", f"--shape={shape}")
            self.assertEqual((ours.schema.unit, ours.schema.fields), ("us", theirs.schema.fields))

    def test_options(self) -> None:
        check_options(self, self.connect(), EVERYWHERE + STANDALONE)

    def test_bad_input_creates_nothing(self) -> None:
        client = self.connect()
        before = client.streams()
        cases: list[tuple[dict[str, Any], type[Exception], str]] = [
            ({"fields": None}, ValueError, "either fields"),
            ({"fields": []}, ValueError, "either fields"),
            ({"fields": " "}, ValueError, "either fields"),
            ({"fields": iter([])}, ValueError, "either fields"),
            ({"fields": {"px:i64": 2}}, TypeError, "a string or a list"),
            ({"fields": "ns px:i64"}, ValueError, 'field "ns" has no kind'),
            ({"fields": "a:u8 " * 1000}, ValueError, "1000 fields, at most 16$"),
            ({"exist_ok": "no"}, TypeError, "exist_ok"),
            ({"shape": "fill"}, ValueError, "either fields"),
            ({"fields": None, "shape": "fil"}, ValueError, "fil.*one of fill"),
            ({"fields": "px:f64"}, ValueError, "f64"),
            ({"fields": "px:i64:19"}, ValueError, "scale"),
            ({"fields": "id:uuid:2"}, ValueError, "no scale"),
            ({"fields": "px:i64 px:i32"}, ValueError, "px"),
            ({"fields": "ts:i64"}, ValueError, "ts"),
            ({"fields": {"a:i8", "b:i8"}}, TypeError, "order"),
            ({"unit": "s"}, ValueError, "unit"),
            ({"learn": ["desk"]}, ValueError, "no field 'desk'"),
            ({"learn": ["px"]}, ValueError, "cannot hold strings"),
            ({"name": "../up"}, ValueError, "name"),
            ({"name": ""}, ValueError, "name"),
            ({"name": "bad@0"}, ValueError, "@"),
            ({"partitions": 2}, ValueError, "together"),
            ({"partitions": 2, "key": "desk"}, ValueError, "desk"),
            ({"partitions": 10**6, "key": "sym"}, ValueError, "partition count"),
            ({"durability": "fast"}, ValueError, "durability must be one of"),
            ({"keep_records": 0}, ValueError, "keep_records"),
            ({"capacity": True}, TypeError, "capacity"),
            ({"capacity": 2**40}, ValueError, "(?i)capacity"),
            ({"max_age": "7d"}, TypeError, "max_age.*timedelta"),
            ({"max_age": timedelta(0)}, ValueError, "max_age"),
            ({"max_lag_wait": timedelta(seconds=1)}, ValueError, "needs max_lag"),
            ({"tombstone": "qty == 0"}, ValueError, "needs a key"),
            ({"compact_by": "sym", "keep_records": 5}, ValueError, "retention"),
        ]
        for options, error, text in cases:
            with self.subTest(options), self.assertRaisesRegex(error, text):
                client.create(**{"name": "bad", "fields": FIELDS, **options})
        self.assertEqual(client.streams(), before)

    def test_role(self) -> None:
        with self.assertRaisesRegex(lc.AccessError, "needs the admin role"):
            self.connect(token="feed").create("denied", FIELDS, exist_ok=True)
        self.assertNotIn("denied", self.connect().streams())

    def test_existing_stream(self) -> None:
        client = self.connect()
        name = client.create(next(_names), FIELDS, keep_records=9).name
        with self.assertRaisesRegex(lc.ExistsError, f"{name} already exists \\("):
            client.create(name, FIELDS)
        client.create(name, FIELDS, exist_ok=True)
        others = [options for options, flags in EVERYWHERE + STANDALONE if flags]
        for options in [*others, {"fields": "sym:u16 px:i64:4 qty:u32"}, {"keep_records": 10}]:
            with self.subTest(options), self.assertRaisesRegex(lc.ExistsError, "another schema|other settings"):
                client.create(name, **{"fields": FIELDS, "exist_ok": True, **options})

    def test_settings_that_change_the_meaning(self) -> None:
        for flags, text in (
            ("--append-time", "append_time is True"),
            ("--compact-by=sym", "compact_by is sym"),
            ("--partitions=2 --key=sym", "key is sym"),
        ):
            name = self.create(FIELDS, *flags.split()).name
            with self.subTest(flags), self.assertRaisesRegex(lc.ExistsError, text):
                self.connect().create(name, FIELDS, exist_ok=True)

    def test_false_is_compared(self) -> None:
        client = self.connect()
        name = client.create(next(_names), FIELDS, consumed=True).name
        client.create(name, FIELDS, exist_ok=True)
        with self.assertRaisesRegex(lc.ExistsError, "consumed is True, not False"):
            client.create(name, FIELDS, exist_ok=True, consumed=False)

    def test_existing_versions(self) -> None:
        client = self.connect()
        name = client.create(next(_names), FIELDS, partitions=2, key="sym").name
        self.ctl("alter", self.url(name), "--add=fee:i32:2", "--rename=sym=ticker")
        for fields, key in ((FIELDS, "sym"), ("ticker:u16 px:i64:2 qty:u32 fee:i32:2", "ticker")):
            stream = client.create(name, fields, partitions=2, key=key, exist_ok=True)
            self.assertEqual(str(stream.schema), f"ns {fields}")

    def test_lost_response(self) -> None:
        client, real = self.connect(), _call.value

        def lose_success(c: Any, call: dict[str, Any], deadline: float) -> Any:
            result = real(c, call, deadline)
            if call["op"] == "create":
                raise _errors.ConnectionLostError("cut")
            return result

        with mock.patch.object(_call, "value", lose_success):
            with self.assertRaisesRegex(lc.ExistsError, "may have created it"):
                client.create(next(_names), FIELDS)
            self.assertEqual(client.create(next(_names), FIELDS, exist_ok=True).append([(0, "A", 1, 1)]), range(1))


class ClusterCreateTest(test_cluster.Cluster):
    def test_through_a_follower(self) -> None:
        addresses = ",".join(s.wire for s in reversed(self.leader_first()))
        client = self.connect(addresses, max_staleness=None)
        check_options(self, client, EVERYWHERE)
        before = client.streams()
        for options, flags in STANDALONE:
            with self.subTest(flags), self.assertRaisesRegex(ValueError, "a cluster does not support"):
                client.create("refused", FIELDS, **options)
        self.assertEqual(client.streams(), before)
        with self.assertRaises(lc.ExistsError):
            client.create(before[0], FIELDS)
