"""SQL on a dataset gives the results of a native DuckDB table."""

import random
import re
import subprocess
import sys
import uuid
from datetime import UTC, datetime, timedelta
from decimal import Decimal
from pathlib import Path
from typing import Any
from unittest import mock
from zoneinfo import ZoneInfo

import duckdb
import polars
import pyarrow.dataset

import ledger_client as lc
import test_cluster
from harness import PATIENCE, ServerTest, until

FIELDS = "sym:u16 px:i64:2 qty:u32 side:u8 hash:u64 fee:i32:8 venue_ts:i64 order_id:uuid note:char8"
NATIVE = """seq bigint, ts_ns bigint, sym varchar, px decimal(19, 2), qty bigint, side varchar, hash decimal(20, 0),
    fee decimal(10, 8), venue_ts_ns bigint, order_id varchar, note varchar"""
NOON = int(datetime(2026, 10, 12, 12, tzinfo=UTC).timestamp()) * 10**9
AT = "timestamptz '2026-10-12 12:10:00+00'"

QUERIES = [
    "select count(*) from t",
    "select seq, ts, ts_ns, sym, px, qty, side, hash, fee, venue_ts, venue_ts_ns, order_id, note from t",
    "select sym, sum(px * qty), min(fee), max(hash), count(note) from t group by sym",
    "select count(*) from (select * from t limit 7)",
    "select seq from t order by ts_ns desc, seq limit 5",
    "select seq from t order by px, seq limit 5 offset 3",
    # Times
    "select seq from t join (select max(ts) m from t) on ts = m",
    "select seq from t where ts_ns = (select max(ts_ns) from t)",
    f"select seq from t where ts > {AT} - interval 5 minute",
    f"select seq from t where ts between {AT} and {AT} + interval 90 second",
    f"select seq from t where ts <= {AT} and venue_ts >= {AT} - interval 1 minute",
    f"select seq from t where ts < {AT} - interval 9 minute or ts > {AT} + interval 9 minute",
    "select seq from t where ts >= timestamp '2026-10-12 08:05:00' and ts < '2026-10-12 08:06:00'",
    "select count(*) from t where ts::date = '2026-10-12' and ts > '-infinity' and ts < 'infinity'",
    "select count(*) from t where ts > '9999-01-01' or ts < '1000-01-01'",
    f"select seq from t where ts_ns > {NOON + 10**11 + 1} and ts_ns <= {NOON + 2 * 10**11}",
    "select time_bucket(interval 1 minute, ts), arg_min(px, seq), max(px) from t group by 1",
    "select seq, ts_ns - venue_ts_ns, ts - venue_ts from t",
    # Other filters
    "select seq from t where px > 100.005 and px <= 101",
    "select seq from t where px in (100, 100.5, -3.25) or px = 99.99",
    "select seq from t where px in (100, 100.5, -3.25)",
    "select seq from t where fee in (0.00000001, 0.00000005, -0.00000003)",
    "select seq from t where fee < 0 and fee >= -0.00000004 and side = 'sell'",
    "select seq from t where hash in (1, 9223372036854775808, 18446744073709551615)",
    "select seq from t where hash >= 9223372036854775808 and hash != 18446744073709551615",
    "select seq from t where qty > -1 and qty < 5000000000 and qty not in (1, 2, 3)",
    "select seq from t where seq in (0, 1023, 1024, 2999, 5000)",
    "select seq from t where seq > 1000 and seq <= 2048 and sym = 'MSFT'",
    "select seq from t where sym in ('AAPL', 'nobody', '7') and side != 'buy'",
    "select seq from t where sym like 'M%' or sym > 'Z'",
    "select seq from t where order_id = '00000000-0000-0000-0000-000000000007'",
    "select seq from t where order_id::uuid = uuid '00000000-0000-0000-0000-000000000007'",
    "select seq from t where note is null and order_id is not null",
    "select seq from t where note not in ('a', 'é')",
    "select seq from t where note is distinct from 'a'",
    "select seq from t where note is distinct from 'a' or qty = 5",
    "select seq from t where not (note in ('a', 'é') or qty > 90)",
    "select seq from t where note is not distinct from null or note < 'b'",
    "select seq from t where note < 'b' or note is not distinct from null",
    # Windows
    "select seq, px - lag(px) over (partition by sym order by seq), qty - lag(qty) over (order by seq) from t",
    "select seq, round(ln(px / lag(px) over (partition by sym order by seq)), 9) from t where px > 0",
    "select seq, sum(qty) over (order by ts range interval 10 second preceding) from t",
    "select seq from t qualify row_number() over (partition by sym order by ts_ns desc, seq) <= 2",
    # Joins. u is a second name for t, so that DuckDB scans twice and derives a filter from one side.
    "select a.seq, b.seq from t a join t b on a.order_id = b.order_id and a.side < b.side where a.qty < 10",
    "select a.seq, b.px from t a asof join (from t where sym = 'AAPL') b on a.ts_ns > b.ts_ns where a.sym = 'MSFT'",
    "select seq from t a where not exists (from t b where b.seq = a.seq + 1 and b.qty > 5)",
    *(
        f"select a.seq, b.seq from t a join (from u where seq in (3, 4, 1500, 2900)) b using ({column})"
        for column in ("px", "fee", "hash", "sym", "note", "order_id", "ts_ns", "qty")
    ),
    "select sym from t where side = 'buy' intersect select sym from t where qty > 90",
]
WITHOUT_SEQ = [
    "select count(*) from t",
    "select ts, ts_ns, sym, px, qty, side, hash, fee, venue_ts, order_id, note from t",
    f"select sym, px - lag(px) over (partition by sym order by ts_ns) from t where ts > {AT} and qty < 50",
    "select sym from t join (select max(ts) m from t) on ts = m",
]


def fills(count: int) -> list[tuple[Any, ...]]:
    """Returns about twenty minutes of records, of which some are late."""
    r = random.Random(1)
    records = []
    for i in range(count):
        ts = NOON + i * 400_000_000 + r.randrange(10**8) - (300 * 10**9 if r.random() < 0.002 else 0)
        sym = r.choice(["AAPL", "MSFT", "7", "Ü"])
        px = r.choice([Decimal("-3.25"), Decimal(r.randrange(9990, 10110)) / 100])
        key = r.choice([1, 2**63, 2**64 - 1, r.getrandbits(64)])
        fee, order = Decimal(r.randrange(-9, 9)).scaleb(-8), r.choice([None, str(uuid.UUID(int=r.randrange(1, 99)))])
        note = r.choice([None, "a", "b", "é"])
        side = r.choice(["buy", "sell"])
        records.append((ts, sym, px, r.randrange(100), side, key, fee, ts - r.randrange(10**9), order, note))
    return records


def database() -> Any:
    db = duckdb.connect(config={"autoinstall_known_extensions": False, "threads": 4})
    db.execute("set timezone = 'America/New_York'")
    return db


def native(records: dict[int, tuple[Any, ...]]) -> Any:
    """Returns a database whose table t has the records, by sequence number. It gets them as text."""
    db = database()
    db.execute(f"create table stored ({NATIVE})")
    columns = zip(*((seq, *record) for seq, record in records.items()), strict=True)
    text = {f"c{i}": [None if v is None else str(v) for v in column] for i, column in enumerate(columns)}
    db.from_arrow(pyarrow.table(text)).insert_into("stored")
    times = "make_timestamptz(ts_ns // 1000) as ts, make_timestamptz(venue_ts_ns // 1000) as venue_ts"
    db.execute(f"create table t as select *, {times} from stored")
    db.execute("create view u as from t")
    return db


def rows(db: Any, sql: str) -> list[tuple[Any, ...]]:
    """Returns sorted text."""
    return list(db.sql(f"select columns(*)::varchar from ({sql}) order by all").fetchall())


class Comparison(ServerTest):
    def compare(self, dataset: Any, records: dict[int, tuple[Any, ...]], queries: list[str]) -> None:
        with database() as db, native(records) as reference:
            db.register("t", dataset).register("u", dataset)
            for sql in queries:
                with self.subTest(sql):
                    want = rows(reference, sql)
                    self.assertTrue(want, "the query checks nothing")
                    self.assertTrue(rows(db, sql) == want)

    def filled(self, *flags: str) -> tuple[lc.Stream, dict[int, tuple[Any, ...]]]:
        s, records = self.create(FIELDS, "--capacity=1024", *flags), fills(3000)
        for start in range(0, len(records), 1000):
            (s.append_by_key if s.partition_count() else s.append)(records[start : start + 1000])
        return s, dict(enumerate(records))


class SQLTest(Comparison):
    def test_queries(self) -> None:
        s, records = self.filled()
        self.compare(s.dataset(), records, QUERIES)
        self.compare(s.read().to_arrow(portable=True), records, QUERIES[:9])

    def test_the_sides_of_a_snapshot_agree(self) -> None:
        s = self.create()
        s.append([(1, 1)])
        live = s.dataset()
        scanner = type(live).scanner

        def growing(*args: Any, **options: Any) -> Any:
            s.append([(1, 1)])
            return scanner(*args, **options)

        with database() as db, mock.patch.object(type(live), "scanner", growing):
            unmatched = "select count(*) from t full join u using (seq) where t.id is null or u.id is null"
            pinned = live.snapshot()
            self.assertEqual(rows(db.register("t", pinned).register("u", pinned), unmatched), [("0",)])
            self.assertNotEqual(rows(db.register("u", live), unmatched), [("0",)])

    def test_partitions(self) -> None:
        s, records = self.filled("--partitions=3", "--key=sym", "--layout=packed")
        self.compare(s.dataset().snapshot(), records, WITHOUT_SEQ)
        with database() as db:
            db.register("t", s.dataset())
            for index in range(3):
                want = [(r["seq"], r["ts"].epoch_ns) for r in s.partition(index).read()]
                self.assertEqual(db.sql(f"select seq, ts_ns from t where partition = {index}").fetchall(), want)

    def test_bucket(self) -> None:
        s, records = self.filled()
        server, bucket = self.servers[0], self.home / "bucket"
        directory = str(server.dir / s.name)
        bucket.mkdir()
        pinned = s.dataset().snapshot()
        server.kill()
        self.ctl("tier", "set", directory, bucket.as_uri())
        self.ctl("tier", "upload", directory)
        self.ctl("retain", directory, "--before-seq=2048", "--yes")
        self.assertFalse((server.dir / s.name / f"{0:020}.seg").exists())
        server.start()
        self.compare(s.dataset(), records, QUERIES[:12])
        self.compare(pinned, records, WITHOUT_SEQ)

    def test_compacted(self) -> None:
        s, records = self.create(FIELDS, "--capacity=1024", "--compact-by=qty"), fills(5000)
        for start in range(0, len(records), 1000):
            s.append(records[start : start + 1000])
        self.ctl("compact", self.url(s.name))
        left = {r["seq"]: records[r["seq"]] for r in s.read(raw=True)}
        self.assertLess(len(left), 4000)
        queries = [*WITHOUT_SEQ, "select seq from t where seq between 1500 and 4000"]
        self.compare(s.dataset(), left, queries)
        self.compare(s.dataset().snapshot(), left, queries)

    def test_polars_and_pandas(self) -> None:
        s, records = self.filled()
        since = datetime(2026, 10, 12, 12, 10, tzinfo=UTC)
        live, c = polars.scan_pyarrow_dataset(s.dataset()), polars.col
        with native(records) as reference:
            frame = polars.from_arrow(reference.sql("from t order by seq").to_arrow_table())
            sums = reference.sql("select sym, sum(qty), max(px), max(ts_ns) from t group by 1 order by 1").fetchall()
        assert isinstance(frame, polars.DataFrame)
        frame = frame.with_columns(c("ts").dt.convert_time_zone("UTC"))
        for condition in (
            c("ts") > since,
            c("ts").is_between(since, since + timedelta(minutes=1)) & (c("sym") == "MSFT"),
            c("ts") == c("ts").max(),
            (c("px") > Decimal("100.005")) & (c("qty") - 50 < 0),
            c("hash") == 2**64 - 1,
            (c("px") > 100) & (c("hash") > 5) & (c("qty") > 5.5),
            c("note").is_null() | c("sym").is_in(["7"]),
            ~c("note").is_in(["a"]) & c("note").is_not_null(),
        ):
            want = frame.filter(condition)["seq"].to_list()
            self.assertTrue(want and live.filter(condition).collect()["seq"].to_list() == want, condition)
        self.assertEqual(live.select(polars.len()).collect().item(), len(records))
        self.assertEqual(live.head(3).collect()["seq"].to_list(), [0, 1, 2])
        groups = s.dataset().to_table().to_pandas().groupby("sym").agg({"qty": "sum", "px": "max", "ts_ns": "max"})
        self.assertEqual(list(groups.itertuples(name=None)), sums)

    def test_a_join_on_the_newest_time_in_every_unit(self) -> None:
        for unit in ("ns", "us", "ms"):
            s = self.create("id:u8", f"--unit={unit}")
            s.append([(-1_000_001, 1), (1_000_123, 2)])
            tables = s.dataset(), s.read().to_arrow(portable=True), s.query("latest", by="id").to_arrow(portable=True)
            for table in tables:
                with database() as db:
                    db.register("t", table)
                    self.assertEqual(rows(db, "select id from t join (select max(ts) m from t) on ts = m"), [("2",)])
                    self.assertEqual(rows(db, "select id from t join (select min(ts) m from t) on ts = m"), [("1",)])

    def test_abandoned_scans_end(self) -> None:
        s = self.create("note:char64")
        for _ in range(4):
            s.append([(1, "x" * 64)] * 2**14)
        with database() as db, mock.patch("ledger_client._snapshot._BATCH_RECORDS", 1):
            db.register("t", s.dataset())
            for _ in range(20):
                self.assertEqual(len(db.sql("select note from t limit 1").fetchall()), 1)
                # DuckDB may still hold a scan after its result, and scans that overlap need a connection each.
                until(lambda: all(list(c._inbox) == [0] for c in s._nodes._connections))
            # A scan is lent its connection for longer than its request lasts, so some still overlap. A leak gives 20.
            self.assertLess(len(s._nodes._connections), 10)
        program = f"""import duckdb, ledger_client
t = ledger_client.connect({self.addresses()!r}, token="desk").stream({s.name!r}).dataset()
unfinished = duckdb.connect().execute("select note from t"), t.to_batches()
print(len(unfinished[0].fetchone()[0]), next(unfinished[1]).num_columns)"""
        done = subprocess.run([sys.executable, "-c", program], capture_output=True, timeout=PATIENCE, check=False)
        self.assertEqual((done.returncode, done.stdout, done.stderr), (0, b"64 4\n", b""))

    def test_nulls_first_with_a_limit(self) -> None:
        s, records = self.filled()
        queries = [f"select {c} from t where qty > 5 order by {c} desc nulls first limit 900" for c in ("px", "note")]
        with database() as db, native(records) as reference:
            db.register("t", s.dataset())
            for sql in queries:
                self.assertTrue(rows(db, sql) == rows(reference, sql), sql)
        with mock.patch.object(duckdb, "__version__", "1.5.1"):  # a program may bring its own DuckDB for datasets
            scanner = s.dataset().scanner(filter=pyarrow.dataset.field("note").is_null())
            self.assertRaisesRegex(lc.UnsupportedError, "SET disabled_optimizers = 'top_n'", scanner.to_reader)
        without = s.dataset().filter(pyarrow.dataset.field("note").is_null())
        self.compare(without, {n: r for n, r in records.items() if r[-1] is None}, WITHOUT_SEQ)

    def check_right_or_refused(self, query: Any, want: Any, reason: str) -> None:
        """Which filters are passed wrongly depends on the version of Polars."""
        try:
            got = query.collect()
        except (lc.UnsupportedError, polars.exceptions.PolarsError) as e:
            self.assertRegex(str(e), reason)
        else:
            self.assertTrue(len(want) and got.equals(want), query.explain())

    def test_filters_that_polars_passes_wrongly(self) -> None:
        s, _ = self.filled()
        dataset, c = s.dataset(), polars.col
        live, frame = polars.scan_pyarrow_dataset(dataset), polars.DataFrame(dataset.to_table())
        listed, local = c("note").is_in(["a"]), frame["ts"][1500].astimezone(ZoneInfo("Asia/Kolkata"))
        for condition in ~listed, listed.eq(False), listed.is_null(), ~(listed | (c("side") == "sell")):
            self.check_right_or_refused(live.filter(condition), frame.filter(condition), r"col\('note'\).is_not_null")
        utc, shift = frame["ts"][1500], "shifts a time in Asia/Kolkata"
        self.check_right_or_refused(live.filter(c("ts") > local), frame.filter(c("ts") > utc), shift)
        self.check_right_or_refused(live.filter(c("ts").is_in([local])), frame.filter(c("ts") == utc), shift)
        for condition in listed & c("order_id").is_not_null(), ~listed | c("note").is_null(), ~c("sym").is_in(["7"]):
            self.assertTrue(live.filter(condition).collect().equals(frame.filter(condition)), condition)
        arrow = ~pyarrow.dataset.field("note").isin(["a"]) & (pyarrow.dataset.field("ts") > local)
        self.assertEqual(dataset.to_table(filter=arrow), dataset.to_table().filter(arrow))

    def test_an_error_fails_the_query(self) -> None:
        s, _ = self.filled()
        pinned = s.dataset().snapshot()
        self.ctl("seal", self.url(s.name))
        self.ctl("alter", self.url(s.name), "--no-state")
        self.ctl("retain", self.url(s.name), "--before-seq=1024", "--yes")
        with database() as db, self.assertRaisesRegex(duckdb.Error, r"records \[0, \d+\) are missing"):
            db.register("t", pinned).sql("select count(*) from t").fetchall()
        with self.assertRaisesRegex(Exception, r"records \[0, \d+\) are missing"):
            polars.scan_pyarrow_dataset(pinned).collect()

    def test_reference(self) -> None:
        page = (Path(__file__).parents[2] / "docs" / "reference" / "sql.md").read_text()
        client, now = self.connect(), datetime.now(UTC)
        prices = ((now - timedelta(hours=1), "90"), (now - timedelta(seconds=2), "187.25"), (now, "187.5"))
        client.create("fills", "sym:u16 px:i64:2 qty:u32").append((ts, "AAPL", px, 100) for ts, px in prices)
        names: dict[str, Any] = {"client": client}
        exec("\n".join(re.findall(r"```python\n(.*?)```", page, re.DOTALL)), names)  # noqa: S102
        self.assertEqual(len(names["previous"].fetchall()), 2)
        self.assertRegex(names["previous"].explain(), "(?i)asof.join")  # and no loop over all pairs
        self.assertEqual(str(names["frame"]["ts_ns"].dtype), "int64[pyarrow]")
        self.assertEqual(names["volume"]["qty"].to_list(), [300])


class ClusterTest(Comparison, test_cluster.Cluster):
    def test_queries_and_failover(self) -> None:
        s, records = self.filled()
        self.compare(s.dataset(), records, WITHOUT_SEQ)
        wide = self.create("id:u32 sym:u8 a:char64 b:char64")
        for start in range(0, 40_000, 5000):
            wide.append((1, i, f"S{i // 9000}", "a" * 64, "b" * 64) for i in range(start, start + 5000))
        nodes = self.leader_first()
        dataset = self.connect(",".join(n.wire for n in nodes)).stream(wide.name).dataset()
        scans = [dataset.to_batches(), dataset.snapshot().to_batches()]
        firsts = [next(scan) for scan in scans]
        wide.append([(1, 0, "late", "", "")])
        nodes[0].kill()
        for first, scan in zip(firsts, scans, strict=True):
            table = pyarrow.Table.from_batches([first, *scan])
            self.assertTrue(table["id"].to_pylist() == list(range(40_000)))
            self.assertEqual(table["sym"].unique().to_pylist(), [f"S{i}" for i in range(5)])
