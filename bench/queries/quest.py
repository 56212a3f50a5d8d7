"""Run QuestDB from its jar, on loopback, and measure the queries that it can express."""

import shutil
import socket
import subprocess
import time
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from urllib.error import HTTPError, URLError
from urllib.parse import urlencode
from urllib.request import ProxyHandler, build_opener

from catalog import BUST, EXECUTE, MINUTE, NEW, QUERIES, WANTED_ORDER, Query
from measure import Cost, best, peak_mib, threads

START_SECONDS = 120

# Their SQL for DuckDB is valid here too.
PORTABLE = """total by-2-u8 by-100k-u32 by-1m-u64 by-1m-sparse by-account-sym by-three-keys top-of-4m four-by-sym
distinct-1m distinct-sparse distinct-by-sym where-0.1pct where-50pct where-99pct-by-sym where-and-or in-5
sum-difference day-round-lots broker-1000-ids broker-by-order broker-top-orders broker-distinct broker-account-orders"""


def with_orders(where: str) -> str:
    fills = f'(SELECT "order", px FROM executions WHERE {where})'
    orders = f'(SELECT "order", px FROM executions WHERE kind = {NEW})'
    return f'SELECT count(), sum(f.px - o.px) FROM {fills} f JOIN {orders} o ON f."order" = o."order"'


def amended(where: str) -> str:
    return f"""(
SELECT f.ts, f.sym, f.side, coalesce(a.px, f.px) px, coalesce(a.qty, f.qty) qty
FROM (SELECT * FROM executions WHERE kind = {EXECUTE} AND flags = 0 AND {where}) f
LEFT JOIN (SELECT * FROM executions WHERE flags != 0 AND {where}) a ON f.exec = a.ref
WHERE coalesce(a.flags, 0) != {BUST})"""


SQL = {query.name: query.sql.replace("==", "=") for query in QUERIES if query.name in PORTABLE.split()} | {
    "broker-join-account": with_orders(f"kind = {EXECUTE} AND account = 40"),
    "broker-join-all": with_orders(f"kind = {EXECUTE}"),
    "broker-candles": f"""SELECT o, h, l, c, v FROM (
SELECT ts / {MINUTE} m, first(px) o, max(px) h, min(px) l, last(px) c, sum(qty) v
FROM {amended("sym = 40")} ORDER BY m)""",
    "broker-positions": f"SELECT sym, sum(qty * (1 - 2 * side)) FROM {amended('account = 40')} ORDER BY sym",
    "broker-lifecycle": f"""SELECT seq, px, qty FROM executions
WHERE "order" = '{WANTED_ORDER}' OR client = '{WANTED_ORDER}'""",
}


@dataclass(frozen=True)
class Server:
    port: int
    pid: int

    def execute(self, route: str, sql: str, out: Path) -> None:
        url = f"http://127.0.0.1:{self.port}/{route}?{urlencode({'query': sql})}"
        try:
            with build_opener(ProxyHandler({})).open(url) as reply, open(out, "wb") as file:
                shutil.copyfileobj(reply, file)
        except HTTPError as err:
            raise RuntimeError(err.read().decode()[-200:]) from err

    def measure(self, query: Query, out: Path, runs: int) -> Cost:
        """Return the elapsed time, because its workers spin. One run before that lets Java compile the code."""

        def run() -> Cost:
            start = time.monotonic()
            self.execute("exp", SQL[query.name], out)
            return Cost(1000 * (time.monotonic() - start), peak_mib(self.pid))

        Path(f"/proc/{self.pid}/clear_refs").write_text("5")
        run()
        return best(runs, out, run)


def configure(root: Path, files: Path, port: int) -> None:
    settings = {
        "config.validation.strict": "true",
        "telemetry.enabled": "false",
        "telemetry.disable.completely": "true",
        "http.net.bind.to": f"127.0.0.1:{port}",
        "http.min.enabled": "false",
        "pg.enabled": "false",
        "line.tcp.enabled": "false",
        "line.udp.enabled": "false",
        "shared.worker.count": threads(),
        "cairo.sql.copy.root": files.resolve(),
        "query.timeout": "600s",
    }
    (root / "conf").mkdir(parents=True, exist_ok=True)
    (root / "conf/server.conf").write_text("".join(f"{name}={value}\n" for name, value in settings.items()))


def await_start(server: Server, child: subprocess.Popen[bytes], root: Path) -> None:
    deadline = time.monotonic() + START_SECONDS
    while child.poll() is None and time.monotonic() < deadline:
        try:
            server.execute("exec", "SELECT 1", root / "reply")
            return
        except (URLError, ConnectionError):
            time.sleep(0.2)
    raise RuntimeError(f"QuestDB has not started; see {root / 'output'}")


@contextmanager
def serving(jar: Path, data: Path, tables: list[str]) -> Iterator[Server]:
    """Start a server, and load the tables that it lacks from their Parquet files."""
    with socket.create_server(("127.0.0.1", 0)) as free:
        port = free.getsockname()[1]
    root = data / "questdb-server"
    configure(root, data / "questdb", port)
    command = ["java", "-p", str(jar), "-m", "io.questdb/io.questdb.ServerMain", "-d", str(root)]
    with open(root / "output", "wb") as log, subprocess.Popen(command, stdout=log, stderr=log) as child:
        try:
            server = Server(port, child.pid)
            await_start(server, child, root)
            for table in tables:
                rows = f"SELECT *, cast(ts AS timestamp_ns) stamp FROM read_parquet('{table}')"
                create = f"CREATE TABLE IF NOT EXISTS {table} AS ({rows}) TIMESTAMP(stamp) PARTITION BY DAY BYPASS WAL"
                server.execute("exec", create, root / "reply")
            yield server
        finally:
            child.terminate()
