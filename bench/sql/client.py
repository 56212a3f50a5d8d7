"""Compares the Python client with SQLite and DuckDB, by CPU time. It needs what ratios.py needs, pandas and Polars.

Ledger's time includes the server's. Each figure is the median of alternating runs in a warm process.
"""

import argparse
import ctypes
import sqlite3
import statistics
import subprocess
import tempfile
import time
from collections.abc import Callable
from functools import partial
from pathlib import Path
from typing import Any

import numpy as np
import pyarrow
from ratios import CLOSE, FULL, TOKEN, database, ledger_client, serve

FIELDS = "id:char16 sym:u16 account:u32 px:i64:4 qty:u32 side:u8"
BATCH = 1000  # dicts in one append
FINDS = 200


def generate(records: int, symbols: int = 500) -> pyarrow.Table:
    rng = np.random.default_rng(1)
    return pyarrow.table(
        {
            "ts": pyarrow.array(CLOSE * 10**6 + 1000 * np.arange(records), pyarrow.timestamp("us", "UTC")),
            "id": pyarrow.array(10**11 + np.arange(records)).cast(pyarrow.string()),
            "sym": pyarrow.array([f"S{i}" for i in range(symbols)]).take(rng.permutation(records) % symbols),
            "account": rng.integers(1, 433, records),
            "px": pyarrow.array(rng.integers(1, 10**6, records) / 100).cast(pyarrow.decimal128(18, 4)),
            "qty": rng.integers(1, 1000, records),
            "side": rng.integers(0, 2, records),
        }
    )


class Comparison:
    """Prints the ratios of CPU time."""

    def __init__(self, server: int, runs: int) -> None:
        clock = ctypes.c_int()
        ctypes.CDLL(None).clock_getcpuclockid(server, ctypes.byref(clock))
        self._server_clock, self._runs = clock.value, runs

    def _spend(self, work: Callable[[], object]) -> tuple[float, float]:
        """Returns the milliseconds in all, and those of the server."""
        own, server = time.process_time(), time.clock_gettime(self._server_clock)
        work()
        own, server = time.process_time() - own, time.clock_gettime(self._server_clock) - server
        return 1000 * (own + server), 1000 * server

    def __call__(self, title: str, target: float, ours: Callable[[], object], yardstick: Callable[[], object]) -> None:
        runs = [(*self._spend(ours), self._spend(yardstick)[0]) for _ in range(self._runs + 1)]
        total, server, other = map(statistics.median, zip(*runs[1:], strict=True))
        figures = f"{total:.0f} ms, of which {server:.0f} in the server, against {other:.0f}"
        print(f"{title}: {total / other:.2f} (target: {target}); {figures}", flush=True)


def finds(compare: Comparison, client: ledger_client.Client) -> None:
    streams = [client.create(f"strings{count}", FIELDS, durability="os") for count in (60_000, 2_500)]
    streams[0].append_table(generate(60_000, 60_000))
    streams[1].append_table(generate(60_000, 2_500))

    def find(stream: ledger_client.Stream) -> None:
        for i in range(FINDS):
            [_] = stream.find("id", str(10**11 + 7 * i))

    compare(f"{FINDS} finds with 60,000 strings, to 2,500", 1.2, partial(find, streams[0]), partial(find, streams[1]))


def appends(compare: Comparison, client: ledger_client.Client, home: Path) -> None:
    """SQLite gets integers for times and prices, which it would otherwise have to adapt."""
    table = generate(50 * BATCH)
    stream = client.create("appended", FIELDS)
    db = sqlite3.connect(home / "appended.sqlite")
    db.executescript(f"pragma journal_mode = wal; create table fills ({', '.join(table.column_names)})")
    insert = f"insert into fills values ({', '.join(':' + name for name in table.column_names)})"
    records = table.to_pylist()
    plain = [{**r, "ts": int(r["ts"].timestamp() * 10**6), "px": int(r["px"] * 10**4)} for r in records]

    def to_ledger() -> None:
        for first in range(0, len(records), BATCH):
            stream.append(records[first : first + BATCH])

    def to_sqlite() -> None:
        for first in range(0, len(plain), BATCH):
            with db:
                db.executemany(insert, plain[first : first + BATCH])

    compare(f"appending {len(records):,} dicts, to SQLite", 2.5, to_ledger, to_sqlite)
    db.close()


def frames(compare: Comparison, client: ledger_client.Client, db: Any, records: int) -> None:
    table = generate(records)
    stream = client.stream("fills")
    stream.append_table(table)
    db.from_arrow(table.add_column(0, "seq", [np.arange(records)])).create("fills")
    db.execute("checkpoint")

    def everything() -> Any:
        return db.sql("from fills")

    compare("to_polars, to DuckDB", 1.5, lambda: stream.read().to_polars(), lambda: everything().pl())
    compare("to_arrow, to DuckDB", 1.5, lambda: stream.read().to_arrow(), lambda: everything().to_arrow_table())
    compare(
        "to_pandas of floats, to DuckDB", 1.5, lambda: stream.read().to_pandas(floats=True), lambda: everything().df()
    )
    sums = "count() as n, sum(qty) as qty, max(px) as high"
    compare(
        "a query by symbol and account as a frame, to DuckDB",
        1.5,
        lambda: stream.query(select=sums, by="sym,account").to_polars(),
        lambda: db.sql(f"select sym, account, {sums} from fills group by all order by sym, account").pl(),
    )
    compare("SQL, to DuckDB", 3, lambda: client.sql(FULL).rows, lambda: db.sql(FULL).fetchall())


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--ledgerctl", default="bin/ledgerctl")
    parser.add_argument("--records", type=int, default=2_000_000)
    parser.add_argument("--runs", type=int, default=3)
    args = parser.parse_args()
    with tempfile.TemporaryDirectory() as temporary:
        home = Path(temporary)
        (home / "data").mkdir()
        with (
            serve(args.ledgerctl, home) as (address, server),
            ledger_client.connect(address, token=TOKEN) as client,
            database(str(home / "fills.duckdb")) as db,
        ):
            compare = Comparison(server, args.runs)
            finds(compare, client)
            appends(compare, client, home)
            fields = [f"--field={field}" for field in FIELDS.split()]  # this create also declares the sides
            create = [args.ledgerctl, "-q", "create", f"ledger://{address}/fills", "--durability=os", *fields]
            subprocess.run(create, check=True)
            frames(compare, client, db, args.records)


if __name__ == "__main__":
    main()
