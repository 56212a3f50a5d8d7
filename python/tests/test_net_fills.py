"""Every way to read net fills agrees with a naive model, and the recipes of docs/back-office.md give their results."""

import contextlib
import csv
import io
import json
import os
import random
import re
import warnings
from collections.abc import Iterator
from decimal import Decimal
from pathlib import Path
from typing import Any
from unittest import mock

import duckdb
import pyarrow.parquet

import ledger_client as lc
from harness import ServerTest

HEADER = "ts,day,kind,exec,ref,flags,order,account,sym,px,qty\n"


def seeded_log(seed: int) -> tuple[str, dict[str, tuple[int, int]]]:
    """Returns days in random order, with ExecIDs that restart, and the final price and quantity of each order."""
    rng, days = random.Random(seed), []
    net: dict[str, tuple[int, int]] = {}
    newest: dict[str, list[int]] = {}
    for day in range(1, 13):
        days.append("")
        for n in range(30):
            order, ref, flags = f"O{day}-{n}", "", 0
            amendable = [o for o in net if n not in newest[o]]
            if amendable and rng.random() < 0.4:
                order, flags = rng.choice(amendable), rng.choice((256, 256, 512))
                ref = str(newest[order][-1])
            newest.setdefault(order, []).append(n)
            if flags == 512:  # other values would mean another fill than that of an earlier day
                px, qty = rng.choice([net.pop(order), (0, 0)])
            else:
                px, qty = net[order] = rng.randint(1, 99), rng.randint(1, 9)
            time = f"2026-10-{day:02}T15:00:{n:02}Z,202610{day:02}"
            days[-1] += f"{time},execute,{n},{ref},{flags},{order},A{rng.randrange(5)},ACME,{px},{qty}\n"
    rng.shuffle(days)
    return HEADER + "".join(days), net


class NetFillsTest(ServerTest):
    def load(self, name: str, text: str, *flags: str) -> lc.Stream:
        self.ctl("create", self.url(name), "--shape=execution", "--capacity=64", *flags)
        self.ctl("append", self.url(name), "--defaults", "--learn=account,sym", stdin=text)
        return self.connect().stream(name)

    def pages(self, name: str) -> Iterator[Any]:
        after = ""
        for _ in range(100):
            path = f"/api/v1/streams/{name}/records?amendments=apply&limit=50&columns=order,px,qty{after}"
            page = json.loads(self.servers[0].get(path))
            yield from page["rows"]
            if not page.get("next"):
                return
            after = "&next=" + page["next"]

    def test_all_paths_agree(self) -> None:
        for seed, flags in enumerate([(), ("--partitions=3", "--key=account")]):
            text, net = seeded_log(seed)
            name = f"net{seed}"
            s = self.load(name, text, *flags)
            dumped = self.ctl("dump", self.url(name), "--amendments=apply")
            self.ctl("export", self.url(name), "--amendments=apply", "-o", str(self.home / f"{name}.parquet"))
            db = duckdb.connect()
            db.register("fills", s.dataset(amendments="apply").snapshot())
            paths: dict[str, list[Any]] = {
                "dump": list(csv.DictReader(io.StringIO(dumped))),
                "http": list(self.pages(name)),
                "parquet": pyarrow.parquet.read_table([str(p) for p in self.home.glob(f"{name}*.parquet")]).to_pylist(),
                "read": s.read(amendments="apply").to_arrow().to_pylist(),
                "latest": list(s.query("latest", by="order", amendments="apply")),
            }
            # A snapshot is not changed by a later bust, nor a range of seq by the end of its scan.
            order = next(iter(net))
            bust = f"2026-10-20T15:00:00Z,20261020,execute,X,{order.split('-')[1]},512,{order},A0,ACME,0,0\n"
            self.ctl("append", self.url(name), "--defaults", stdin=HEADER + bust)
            halves = "select * from fills where seq < 40 union all select * from fills where seq >= 40"
            paths["duckdb"] = db.sql(halves).to_arrow_table().to_pylist()
            for path, rows in paths.items():
                got = sorted((r["order"], (Decimal(r["px"]), Decimal(r["qty"]))) for r in rows)
                self.assertEqual(got, sorted(net.items()), (path, flags))

    def test_warnings(self) -> None:
        s = self.load("warned", seeded_log(2)[0])
        reads: list[Any] = [lambda **o: list(s.read(**o)), lambda **o: s.dataset(**o).to_table()]
        for read in reads:
            with self.assertWarnsRegex(lc.LedgerWarning, 'amendments="apply"'):
                read()
            with warnings.catch_warnings():
                warnings.simplefilter("error")
                read(amendments="ignore")

    def test_recipes(self) -> None:
        page = (Path(__file__).parents[2] / "docs" / "back-office.md").read_text()
        files = dict(re.findall(r"cat > (\S+) <<EOF\n(.*?)EOF", page, re.DOTALL))
        self.load("executions", files["reports.csv"])
        (self.home / "instruments.csv").write_text(files["instruments.csv"])
        self.addCleanup(os.chdir, os.getcwd())
        os.chdir(self.home)
        names: dict[str, Any] = {}
        with mock.patch.object(lc, "open", return_value=self.connect()), contextlib.redirect_stdout(None):
            exec("\n".join(re.findall(r"```python\n(.*?)```", page, re.DOTALL)), names)  # noqa: S102
        names["client"].close()
        self.assertEqual(names["fees"], [("alice", Decimal("17.50"))])
