"""Compares SQL on Stream.dataset() with an export that DuckDB then reads. Needs Linux, duckdb, numpy and pyarrow.

Both read from the same server on loopback, unless the export is said to read the directory.
Times are wall-clock medians of alternating runs in a warm process.
"""

import argparse
import contextlib
import hashlib
import os
import socket
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from datetime import UTC, datetime
from functools import partial
from pathlib import Path
from typing import Any

import duckdb
import numpy as np
import pyarrow
import pyarrow.csv

sys.path.insert(0, str(Path(__file__).parents[2] / "python" / "src"))
import ledger_client

TOKEN = "bench"
CLOSE = int(datetime(2026, 10, 12, 20, tzinfo=UTC).timestamp())
DAY = 23_400  # seconds of trading
SINCE = datetime.fromtimestamp(CLOSE - 300, UTC).isoformat()
FIELDS = ["sym:u16", "px:i64:2", "qty:u32", "side:u8", "order_no:u64", "account:u32"]
RECENT = f"""
    select sym, count(*), sum(abs(move)) from (
        select sym, px - lag(px) over (partition by sym order by seq) as move from fills where ts >= '{SINCE}'
    ) group by sym order by sym"""
FULL = "select sym, sum(px * qty), sum(qty) from fills group by sym order by sym"
PURCHASES = FULL.replace("group by", "where side = 'buy' group by")


def generate(path: Path, records: int) -> None:
    rng = np.random.default_rng(1)
    times = np.sort(rng.integers((CLOSE - DAY) * 10**9, CLOSE * 10**9, records))
    sym = (rng.zipf(1.2, records) - 1) % 500
    columns = {
        "ts": pyarrow.array(times, pyarrow.timestamp("ns", "UTC")),
        "sym": pyarrow.array([f"S{i:03}" for i in range(500)]).take(sym),
        "px": 100 + sym + rng.integers(0, 50, records),
        "qty": rng.integers(1, 1000, records),
        "side": rng.integers(0, 2, records),
        "order_no": np.arange(records),
        "account": rng.integers(1, 1000, records),
    }
    pyarrow.csv.write_csv(pyarrow.table(columns), path)


@contextlib.contextmanager
def serve(ledgerctl: str, home: Path) -> Iterator[tuple[str, int]]:
    """Yields the address and the process ID of a server."""
    access = f"bench sha256:{hashlib.sha256(TOKEN.encode()).hexdigest()} admin *\n"
    for name, text in ("access", access), ("token", TOKEN):
        (home / name).touch(0o600)
        (home / name).write_text(text)
    os.environ["LEDGER_TOKEN_FILE"] = str(home / "token")
    with socket.create_server(("127.0.0.1", 0)) as wire, socket.create_server(("127.0.0.1", 0)) as http:
        address, web = (f"127.0.0.1:{s.getsockname()[1]}" for s in (wire, http))
    command = [ledgerctl, "-q", "serve", f"{home}/data", "--wire", address, "--http", web, f"--access={home}/access"]
    with (home / "log").open("w") as log, subprocess.Popen(command, stdout=log, stderr=log) as server:
        try:
            while True:
                if server.poll() is not None:
                    sys.exit((home / "log").read_text())
                with contextlib.suppress(ledger_client.UnavailableError):
                    ledger_client.connect(address, token=TOKEN).close()
                    break
                time.sleep(0.02)
            yield address, server.pid
        finally:
            server.terminate()


def database(path: str = ":memory:") -> Any:
    return duckdb.connect(path, config={"autoinstall_known_extensions": False})


def on_dataset(address: str, stream: str, sql: str) -> Any:
    with ledger_client.connect(address, token=TOKEN) as client, database() as db:
        db.register("fills", client.stream(stream).dataset())
        return db.sql(sql).fetchall()


def in_one_call(address: str, sql: str) -> Any:
    with ledger_client.connect(address, token=TOKEN) as client:
        return client.sql(sql).rows


def by_hand(address: str, sql: str) -> Any:
    """Sets up what the one call does."""
    with ledger_client.connect(address, token=TOKEN) as client, database() as db:
        db.register("fills", client.stream("fills").dataset(decimals="duckdb").snapshot())
        return db.sql(sql).fetchall()


def on_export(ledgerctl: str, url: str, file: Path, sql: str, *flags: str) -> Any:
    subprocess.run([ledgerctl, "-q", "export", url, "-o", file, "--portable", *flags], check=True)
    with database() as db:
        db.read_parquet(str(file)).create_view("fills")
        rows = db.sql(sql).fetchall()
    file.unlink()
    return rows


def compare(title: str, runs: int, dataset: Callable[[], Any], exports: dict[str, Callable[[], Any]]) -> None:
    ways = {"dataset": dataset, **exports}
    want, seconds = dataset(), {name: list[float]() for name in ways}
    for _ in range(runs):
        for name, way in ways.items():
            began = time.perf_counter()
            rows = way()
            seconds[name].append(time.perf_counter() - began)
            if not rows or rows != want:
                sys.exit(f"{title}: {name} has a different result")
    medians = {name: statistics.median(times) for name, times in seconds.items()}
    print(f"{title}: dataset {medians['dataset']:.3f} s")
    for name in exports:
        print(f"    {name}: {medians[name]:.3f} s, {medians[name] / medians['dataset']:.2f} times as long")


def memory(process: str, key: str) -> float:
    """Returns a figure of /proc/PID/status in MiB."""
    lines = Path(f"/proc/{process}/status").read_text().splitlines()
    return next(int(line.split()[1]) for line in lines if line.startswith(key + ":")) / 1024


def peaks(ledgerctl: str, home: Path, stream: str) -> tuple[float, float]:
    """Returns the peak memory of a new client in a full scan, and that of a new server without its mapped files."""
    with serve(ledgerctl, home) as (address, server):
        command = [sys.executable, __file__, "--scan", address, stream]
        with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as client:
            most = 0.0
            while client.poll() is None:
                most = max(most, memory(str(server), "RssAnon"))
                time.sleep(0.005)
            return float(client.communicate()[0]), most


def measure(ledgerctl: str, home: Path, records: int, runs: int) -> None:
    for stream, count in ("small", records // 10), ("fills", records):
        directory, file = home / "data" / stream, home / "input.csv"
        if not directory.exists():
            generate(file, count)
            subprocess.run([ledgerctl, "-q", "create", directory, *(f"--field={f}" for f in FIELDS)], check=True)
            with file.open() as text:
                command = [ledgerctl, "-q", "append", str(directory), "--learn=sym"]
                subprocess.run(command, check=True, stdin=text, stdout=subprocess.DEVNULL)
            file.unlink()
    with serve(ledgerctl, home) as (address, _):

        def export(sql: str, *flags: str) -> Callable[[], Any]:
            return lambda: on_export(ledgerctl, f"ledger://{address}/fills", home / "export.parquet", sql, *flags)

        def local(sql: str, *flags: str) -> Callable[[], Any]:
            return lambda: on_export(ledgerctl, f"{home}/data/fills", home / "export.parquet", sql, *flags)

        exports = {
            "export (target: 10)": export(RECENT),
            "export from the directory": local(RECENT),
            "export of these columns and minutes": export(RECENT, "--columns=seq,ts,sym,px", f"--since={SINCE}"),
        }
        compare("the last five minutes", runs, lambda: on_dataset(address, "fills", RECENT), exports)
        exports = {
            "export (target: 1)": export(FULL),
            "export from the directory": local(FULL),
            "export of these columns": export(FULL, "--columns=sym,px,qty"),
        }
        compare("three columns of all records", runs, lambda: on_dataset(address, "fills", FULL), exports)
        for title, sql in ("five minutes", RECENT), ("all records", FULL), ("purchases", PURCHASES):
            call: dict[str, Callable[[], Any]] = {"client.sql (target: 1.2)": partial(in_one_call, address, sql)}
            compare(f"{title}, set up by hand", runs, partial(by_hand, address, sql), call)
    small, large = peaks(ledgerctl, home, "small"), peaks(ledgerctl, home, "fills")
    for who, few, many in zip(("client", "server"), small, large, strict=True):
        print(f"peak memory of the {who}: {few:.0f} MiB for {records // 10:,} records, ", end="")
        print(f"{many:.0f} MiB for {records:,}, {many / few:.2f} times as much")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--ledgerctl", default="bin/ledgerctl")
    parser.add_argument("--records", type=int, default=10_000_000)
    parser.add_argument("--runs", type=int, default=5)
    parser.add_argument("--data", type=Path, help="keep and reuse the streams in this directory")
    parser.add_argument("--scan", nargs=2, help=argparse.SUPPRESS)
    args = parser.parse_args()
    if args.scan:
        in_one_call(args.scan[0], FULL.replace("fills", args.scan[1]))
        print(memory("self", "VmHWM"))
        return
    with tempfile.TemporaryDirectory() as temporary:
        home = args.data or Path(temporary)
        (home / "data").mkdir(parents=True, exist_ok=True)
        measure(args.ledgerctl, home, args.records, args.runs)


if __name__ == "__main__":
    main()
