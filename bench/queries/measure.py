"""Measure one query on one engine. Each peer is imported only in the process that measures it."""

import json
import os
import re
import shutil
import socket
import subprocess
import tempfile
import time
from collections.abc import Callable, Iterable, Iterator
from contextlib import closing, contextmanager, suppress
from dataclasses import dataclass
from http.client import HTTPConnection
from importlib.util import find_spec
from pathlib import Path
from typing import Literal

from catalog import Query

ENOUGH_MS = 500  # a query is not repeated after it has used this much time
THREADS = "LEDGER_BENCH_THREADS"  # carries --threads to the processes that measure the peers


@dataclass(frozen=True, order=True)
class Cost:
    ms: float  # user and system CPU time on one thread; elapsed time on more
    mib: float  # peak resident memory


def threads() -> int:
    return int(os.environ.get(THREADS, "1"))


def best(runs: int, out: Path, run: Callable[[], Cost]) -> Cost:
    """Return the least time and the least memory of several runs."""
    costs: list[Cost] = []
    while len(costs) < runs and sum(c.ms for c in costs) < ENOUGH_MS:
        out.unlink(missing_ok=True)
        costs.append(run())
    return Cost(min(c.ms for c in costs), min(c.mib for c in costs))


def command(ledgerctl: str, query: Query, data: Path, out: Path) -> list[str]:
    return [ledgerctl, *(arg.format(data=data, out=out) for arg in query.args)]


def process(args: list[str], stdout: Path, expected: int = 0, cache: Path | None = None) -> Cost:
    """Return what a new process uses from its start to its end. Without a cache, it finds no marks of earlier ones."""
    with open(stdout, "wb") as out, tempfile.TemporaryFile("w+") as log, tempfile.TemporaryDirectory() as empty:
        env = {**os.environ, "GOMAXPROCS": str(threads()), "XDG_CACHE_HOME": str(cache or empty)}
        start = time.monotonic()
        child = subprocess.Popen(args, stdin=subprocess.DEVNULL, stdout=out, stderr=log, env=env)
        _, status, used = os.wait4(child.pid, 0)
        seconds = used.ru_utime + used.ru_stime if threads() == 1 else time.monotonic() - start
        child.returncode = os.waitstatus_to_exitcode(status)
        if child.returncode != expected:
            log.seek(0)
            raise RuntimeError(f"exit status {child.returncode}: {log.readline().strip()}")
    return Cost(1000 * seconds, used.ru_maxrss / 1024)


def ledger(ledgerctl: str, query: Query, data: Path, out: Path, runs: int) -> Cost:
    stdout = Path(os.devnull) if "{out}" in query.args else out
    return best(runs, out, lambda: process(command(ledgerctl, query, data, out), stdout, query.status))


def ledger_warm(driver: str, query: Query, data: Path, out: Path, runs: int) -> Cost:
    env = {**os.environ, "GOMAXPROCS": str(threads())}
    with subprocess.Popen([driver], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, env=env) as child:

        def execute(args: list[str], stdout: str = os.devnull, status: int = 0) -> None:
            assert child.stdin and child.stdout
            print(json.dumps({"args": args, "stdout": stdout}), file=child.stdin, flush=True)
            reply = child.stdout.readline()
            error = json.loads(reply) if reply else f"{driver} exited"
            if error and not error.startswith(f"exit status {status}:"):
                raise RuntimeError(error)

        for table in query.tables:
            fields = json.loads((data / table / "stream.json").read_text())["schema"]["fields"]
            ids = [f["name"] for f in fields if f["kind"].startswith(("char", "uuid"))]
            for column in used_columns(query, ["ts", *(f["name"] for f in fields)]):
                # Maps the column and verifies its checksums. Segment bounds cannot answer these.
                read = ["count()", "--where", "ts & 1 != 0"] if column == "ts" else [f"sum({column})"]
                if column in ids:
                    read = ["count()", "--where", f"{column} == {column}"]
                execute(["query", str(data / table), "--raw-values", "-s", *read])
        args = command(driver, query, data, out)[1:]
        stdout = os.devnull if "{out}" in query.args else str(out)
        return best(runs, out, lambda: timed(lambda: execute(args, stdout, query.status), 0, child.pid))


def download(port: int, path: str, out: Path) -> None:
    with closing(HTTPConnection("127.0.0.1", port)) as connection, open(out, "wb") as file:
        connection.request("GET", f"/api/v1/streams/{path}")
        response = connection.getresponse()
        if response.status != 200:
            raise RuntimeError(f"status {response.status}: {response.read(200)!r}")
        shutil.copyfileobj(response, file, 1 << 18)


@dataclass(frozen=True)
class Server:
    port: int
    pid: int


@contextmanager
def serving(ledgerctl: str, data: Path) -> Iterator[Server]:
    with socket.create_server(("127.0.0.1", 0)) as free:
        port = free.getsockname()[1]
    args = [ledgerctl, "serve", str(data), "--read-only", "--no-auth", f"--http=127.0.0.1:{port}", "--wire=127.0.0.1:0"]
    env = {**os.environ, "GOMAXPROCS": str(threads())}
    with subprocess.Popen(args, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL, env=env) as server:
        try:
            await_port(port)
            yield Server(port, server.pid)
        finally:
            server.terminate()


def await_port(port: int) -> None:
    for _ in range(100):
        with suppress(ConnectionRefusedError), socket.create_connection(("127.0.0.1", port)):
            return
        time.sleep(0.1)
    raise RuntimeError("the server has not started")


def ledger_http(ledgerctl: str, query: Query, data: Path, out: Path, runs: int) -> Cost:
    with serving(ledgerctl, data) as server:
        download(server.port, query.url, out)  # verifies the checksums
        return best(runs, out, lambda: timed(lambda: download(server.port, query.url, out), 0, server.pid))


def peak_mib(pid: int = 0) -> float:
    return int(Path(f"/proc/{pid or 'self'}/status").read_text().split("VmHWM:")[1].split()[0]) / 1024


def timed(run: Callable[[], object], interpreter_mib: float, pid: int = 0) -> Cost:
    """Return what a process, by default this one, uses during run."""
    clock = ~pid << 3 | 2  # clock_getcpuclockid(3), which Python lacks
    if threads() > 1:
        clock = time.CLOCK_MONOTONIC
    Path(f"/proc/{pid or 'self'}/clear_refs").write_text("5")  # resets the peak, which loading may have raised
    start = time.clock_gettime(clock)
    run()
    return Cost(1000 * (time.clock_gettime(clock) - start), peak_mib(pid) - interpreter_mib)


def used_columns(query: Query, columns: Iterable[str]) -> list[str]:
    words = set(re.findall(r"\w+", query.sql))
    return [c for c in columns if c in words]


def literal(path: Path) -> str:
    return "'" + str(path).replace("'", "''") + "'"


def attach(data: Path, table: str) -> str:
    file = f"ATTACH {literal(data / table)} AS {table}_file (READ_ONLY)"
    return f"{file}; CREATE VIEW {table} AS FROM {table}_file.{table}"


def copy_to(query: Query, out: Path) -> str:
    options = "FORMAT parquet, COMPRESSION zstd" if query.suffix == "parquet" else "FORMAT csv"
    return f"COPY ({query.sql}) TO {literal(out)} ({options})"


def duckdb_client() -> str:
    """Return the program inside the package duckdb-cli. Its command starts Python first, which would be timed too."""
    package = find_spec("duckdb_cli")
    return str(Path(package.origin).with_name("duckdb")) if package and package.origin else "duckdb"


def duckdb_new(client: str, query: Query, data: Path, out: Path, runs: int) -> Cost:
    settings = f"SET threads = {threads()}; SET autoinstall_known_extensions = false; SET enable_progress_bar = false"
    script = "; ".join([settings, *(attach(data, table) for table in query.tables), copy_to(query, out)])
    return best(runs, out, lambda: process([client, "-init", os.devnull, "-bail", "-c", script], Path(os.devnull)))


def duckdb(query: Query, data: Path, out: Path, runs: int) -> Cost:
    interpreter = peak_mib()
    from duckdb import connect

    with connect(config={"threads": threads(), "autoinstall_known_extensions": False}) as db:
        db.execute("SET enable_progress_bar = false")
        for table in query.tables:
            db.execute(attach(data, table))
            for column in used_columns(query, db.view(table).columns):
                db.execute(f'SELECT max(hash("{column}")) FROM {table}').fetchall()  # fills the buffer pool
        return best(runs, out, lambda: timed(lambda: db.execute(copy_to(query, out)), interpreter))


def polars(query: Query, data: Path, out: Path, runs: int, engine: Literal["streaming", "in-memory"]) -> Cost:
    interpreter = peak_mib()
    os.environ["POLARS_MAX_THREADS"] = str(threads())
    from frames import PLANS
    from polars import scan_ipc

    tables = []
    for table in query.tables:
        scan = scan_ipc(data / table)
        rows = scan.select(used_columns(query, scan.collect_schema())).collect().rechunk()
        tables.append((rows.set_sorted("ts") if "ts" in rows else rows).lazy())

    def run() -> None:
        result = PLANS[query.name](*tables).collect(engine=engine)
        if query.suffix == "parquet":
            result.write_parquet(out, compression="zstd")
        else:
            result.write_csv(out)

    return best(runs, out, lambda: timed(run, interpreter))
