"""The shared table of values at the doors that read text: ledgerctl, HTTP and Python."""

import json
import urllib.error
import urllib.request
from collections.abc import Callable
from decimal import Decimal
from pathlib import Path
from typing import Any
from urllib.parse import unquote

import pyarrow

from harness import PATIENCE, ServerTest
from ledger_client import LedgerError, Stream, Timestamp

TABLE = Path(__file__).parents[2] / "internal/testkit/clients/testdata/values.tsv"
NOW = 1_791_815_400


def printed(value: Any) -> str:
    if isinstance(value, Timestamp):
        return str(value.epoch_ns)
    if isinstance(value, Decimal):
        return format(value, "f")
    return "" if value is None else str(value)


def rows(table: Path = TABLE) -> list[list[str]]:
    lines = table.read_text(encoding="utf-8").splitlines()
    return [[*map(unquote, line.split("\t")), "", ""][:6] for line in lines if not line.startswith("#")]


class ValueTableTest(ServerTest):
    def check(self, door: str, append: Callable[[Stream, str], object], refusals: tuple[type[Exception], ...]) -> None:
        """append gets a record as JSON."""
        streams: dict[str, Stream] = {}
        differences = []
        for field, value, stored, back, form, refusing in rows():
            if door == "python" and not form:  # the conformance suite gives these their types
                continue
            name = field.split(":")[0]
            if field not in streams:
                strings = [f"--strings={name}"] if field.endswith(":dict") else []
                streams[field] = self.create(field.removesuffix(":dict"), "--unit=us", *strings)
            text = f"{value or 0}ns" if name.endswith("_ts") and not form else value
            member = text if form == "number" else json.dumps(text)
            try:
                append(streams[field], f'{{"ts": {NOW}, "{name}": {member}}}\n')
                got, reason = printed(list(streams[field].read(last=1)).pop()[name]), ""
            except refusals as e:
                got, reason = "refused", str(e)
            want = "refused" if stored == "refused" or door in refusing.split() else back
            if got != want:
                differences.append(f"{door} differs: {field} {member:.60} gives {got}, want {want} {reason}")
        self.assertTrue(streams)
        self.assertFalse(bool(differences), "\n".join(differences))

    def check_rows(self, door: str, append: Callable[[Stream, str], object], refusal: type[Exception]) -> None:
        streams: dict[str, Stream] = {}
        for fields, members, want, *_ in rows(TABLE.with_name("rows.tsv")):
            if fields not in streams:
                first, *others = fields.split()
                streams[fields] = self.create(first, "--unit=us", *(f"--field={f}" for f in others))
            s = streams[fields]
            try:
                append(s, "".join(f'{{"ts": {NOW}000, {row}}}\n' for row in members.split(";")))
                last = list(s.read(last=1, raw=True)).pop()
                got = " ".join(str(last[f.split(":")[0]]) for f in fields.split())
            except refusal:
                got = "refused"
            self.assertEqual(got, want, f"{door} differs: {members}")

    def test_ledgerctl(self) -> None:
        def append(s: Stream, line: str) -> None:
            self.ctl("append", self.url(s.name), *(["--learn=sym"] if "sym" in s.schema.names else []), stdin=line)

        self.check("ledgerctl", append, (AssertionError,))
        self.check_rows("ledgerctl", append, AssertionError)

    def test_http(self) -> None:
        def append(s: Stream, line: str) -> None:
            learn = "?learn=sym" if "sym" in s.schema.names else ""
            url = f"http://{self.servers[0].http}/api/v1/streams/{s.name}/records{learn}"
            headers = {"Authorization": "Bearer ops", "Content-Type": "application/x-ndjson"}
            opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
            opener.open(urllib.request.Request(url, line.encode(), headers), timeout=PATIENCE).close()

        self.check("http", append, (urllib.error.HTTPError,))
        self.check_rows("http", append, urllib.error.HTTPError)

    def test_python(self) -> None:
        refusals = (TypeError, ValueError)
        self.check("python", lambda s, line: s.append([json.loads(line)]), refusals)
        self.check("python", lambda s, line: s.append_table(pyarrow.Table.from_pylist([json.loads(line)])), refusals)

    def test_numbers_do_not_become_strings(self) -> None:
        s = self.create("account:u32")
        s.append([{"ts": NOW, "account": 0}])
        self.ctl("append", self.url(s.name), "--learn=account", stdin=f"ts,account\n{NOW},HOUSE\n")
        batch = [{"ts": NOW, "account": 1}]
        self.assertRaisesRegex(LedgerError, "holds strings now", s.append, batch)
        with s.producer() as producer:
            self.assertRaisesRegex(LedgerError, "holds strings now", producer.append, batch)
        s.append([{"ts": NOW, "account": "HOUSE"}])
        s.append(batch, raw=True)
        self.assertEqual([r["account"] for r in s.read()], [None, "HOUSE", "HOUSE", "HOUSE"])

    def test_distant_date_is_logged_once(self) -> None:
        s = self.create("end_ts:i64", "--unit=us")
        with self.assertLogs("ledger_client", "WARNING") as logs:
            for end in (0, 5, NOW, 4_102_444_800_000_000, 253_402_300_799_000, 4_102_444_800):
                s.append([{"ts": 34_200_000_000, "end_ts": end}])
        self.assertEqual(len(logs.output), 1)
        self.assertIn("end_ts: 253402300799000 is read in us", logs.output[0])

    def test_column_across_the_edge(self) -> None:
        s = self.create("venue_ts:i64")
        for edge in (946_684_800, 4_102_444_800):
            for per_second in (1, 10**3, 10**6):
                counts = [edge * per_second - 1, edge * per_second]
                for columns in ({"ts": counts, "venue_ts": [0, 0]}, {"ts": [NOW, NOW], "venue_ts": counts}):
                    table = pyarrow.table(columns)
                    for source in (table, table.to_reader(max_chunksize=1)):
                        self.assertRaisesRegex(ValueError, "unit is unclear", s.append_table, source)
        own = [946_684_800 * 10**9 - 1, 946_684_800 * 10**9]
        s.append_table(pyarrow.table({"ts": own, "venue_ts": [-1, NOW]}))
        self.assertEqual([(r["ts"], r["venue_ts"]) for r in s.read(raw=True)], [(own[0], -1), (own[1], NOW * 10**9)])
