"""The shared table of scans in ledgerctl, HTTP and Python."""

import json
import urllib.error
import warnings
from collections.abc import Callable
from pathlib import Path
from typing import Any
from urllib.parse import urlencode

from harness import ServerTest
from ledger_client import LedgerWarning, ServerError, Stream

TABLE = Path(__file__).parents[2] / "internal/testkit/clients/testdata/scans.tsv"
Options = dict[str, str]


class ScanTableTest(ServerTest):
    lacking: tuple[str, ...] = ()  # the rows that only this door refuses

    def check(self, read: Callable[[Stream, Options], list[Any]], refusals: tuple[type[Exception], ...]) -> None:
        s = self.create("trade:u64 px:i64 qty:i64 flags:u32")
        s.append([*((n * 10**9, n, 1, n, 0) for n in range(1, 6)), (6 * 10**9, 2, 1, 6, 512)], raw=True)
        lines = TABLE.read_text(encoding="utf-8").splitlines()
        for given, want in (line.split("\t") for line in lines if not line.startswith("#")):
            options = dict(option.split("=", 1) for option in given.split())
            for name in options.keys() & {"since", "until"}:
                options[name] = f"1970-01-01T00:00:0{options[name]}Z"
            with self.subTest(given):
                if want == "refused" or given in self.lacking:
                    self.assertRaises(refusals, read, s, options)
                else:
                    self.assertEqual([str(seq) for seq in read(s, options)], want.split())

    def test_ledgerctl(self) -> None:
        def read(s: Stream, options: Options) -> list[Any]:
            command = "tail" if options.keys() & {"last", "follow"} else "dump"
            flags = [f"--{name.replace('last', 'lines')}={value}" for name, value in options.items()]
            return self.ctl(command, self.url(s.name), "--columns=seq", *flags).split()[1:]

        self.lacking = ("follow=true from=3 limit=2",)  # only dump has a range and a limit
        self.check(read, (AssertionError,))

    def test_http(self) -> None:
        def read(s: Stream, options: Options) -> list[Any]:
            lines = self.servers[0].get(f"/api/v1/streams/{s.name}/records?format=jsonl&{urlencode(options)}")
            return [json.loads(line)["seq"] for line in lines.split()]

        self.check(read, (urllib.error.HTTPError,))

    def test_python(self) -> None:
        def read(s: Stream, options: Options) -> list[Any]:
            names = {"from": "start", "to": "end"}
            given: dict[str, Any] = {names.get(k, k): int(v) if v.isdigit() else v for k, v in options.items()}
            with warnings.catch_warnings():
                warnings.simplefilter("ignore", LedgerWarning)
                reader = s.tail(**given) if given.pop("follow", None) else s.read(**given)
                return [record["seq"] for record in reader]

        self.check(read, (ServerError, TypeError))
