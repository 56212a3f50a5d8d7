"""Measures what years of history cost: everyday commands, lookups of IDs, appends, and the size of an archive.

It needs Linux, Go, the package duckdb, and for the part "bucket" the program minio.
"""

import argparse
import contextlib
import hashlib
import http.server
import os
import random
import shutil
import socket
import sqlite3
import statistics
import subprocess
import tempfile
import threading
import time
import urllib.request
from collections.abc import Callable, Iterator
from pathlib import Path

import duckdb

HERE = Path(__file__).resolve().parent
TREE = HERE.parent.parent
BASELINE = "4aa0460"
FIRST_SECOND = 1_500_000_000  # as in the probe
SMALL = 64  # records in a small segment
KEPT = 16  # segments that a tiered stream keeps on the disk
LOOKUP = "dump of an old ID"


def run(line: str, text: str = "") -> str:
    done = subprocess.run(line.split(), input=text, capture_output=True, text=True, check=False)
    if done.returncode:
        raise RuntimeError(f"{line}: {done.stderr}")
    return done.stdout


def medians(lines: list[str], rounds: int) -> list[list[float]]:
    """Runs the lines in turn, and returns the median of each number that each prints."""
    results = [[run(line).split() for line in lines] for _ in range(rounds)]
    return [[statistics.median(map(float, c)) for c in zip(*r, strict=True)] for r in zip(*results, strict=True)]


def id_of(order: int) -> str:
    return hashlib.md5(str(order).encode()).hexdigest()


def size_of(folder: str, pattern: str = "*") -> int:
    return sum(path.stat().st_size for path in Path(folder).glob(pattern))


def fill(name: str, records: int, capacity: int) -> None:
    run(f"./new fill {name} {records} {capacity}")
    run(f"./ledgerctl index {name}")


def everyday(name: str, segments: int, turn: int) -> Iterator[tuple[str, str, str]]:
    """Yields the label, the arguments and the input of each command."""
    end = FIRST_SECOND + segments * SMALL
    Path("today.csv").write_text(f"ts,qty,id\n{end + 2 * turn + 1},1,{id_of(-1 - turn)}\n")
    yield "tail", f"tail {name}", ""
    yield "get", f"get {name} {segments * SMALL - 1}", ""
    yield "stat", f"stat {name}", ""
    yield "query --since", f"query {name} --since {end - 300}s --select sum(qty)", ""
    yield "dump --since", f"dump {name} --since {end - 300}s", ""
    yield "append", f"append {name}", f"ts,qty,id\n{end + 2 * turn},1,\n"
    yield "import", f"import {name} today.csv --preset csv --time-column ts --map qty=qty --map id=id", ""
    yield "retain", f"retain {name} --keep-records {2 * segments * SMALL} --yes", ""
    yield LOOKUP, f'dump {name} --where id=="{id_of(5)}"', ""


def compare_commands(prefix: str, o: argparse.Namespace) -> None:
    seen: dict[str, dict[int, list[list[str]]]] = {}
    for turn in range(o.rounds):
        for segments in o.segments:
            for label, line, text in everyday(f"{prefix}{segments}", segments, turn):
                figures = run(f"./new run ./ledgerctl {line}", text).split()
                seen.setdefault(label, {}).setdefault(segments, []).append(figures)
    print(f"at {o.segments[0]} and {o.segments[1]} segments")
    for label, by_size in seen.items():
        a, b = (1000 * statistics.median(float(f[0]) for f in by_size[n]) for n in o.segments)
        c, d = (statistics.median(float(f[1]) for f in by_size[n]) / 1024 for n in o.segments)
        print(f"{label:18} {a:7.1f} {b:7.1f} ms {b / a:5.2f}x {c:7.1f} {d:7.1f} MiB {d / c:5.2f}x")


def local(o: argparse.Namespace) -> None:
    for segments in o.segments:
        fill(f"local{segments}", segments * SMALL, SMALL)
    compare_commands("local", o)
    a, b = medians([f"./new run du -s local{n}" for n in o.segments], o.rounds)
    print(f"{'a listing (du -s)':18} {1000 * a[0]:7.1f} {1000 * b[0]:7.1f} ms")


@contextlib.contextmanager
def minio(port: int) -> Iterator[None]:
    Path("minio/years").mkdir(parents=True)
    env = os.environ | {"MINIO_UPDATE": "off", "MINIO_BROWSER": "off", "MINIO_CI_CD": "on", "HOME": os.getcwd()}
    env |= {"MINIO_ROOT_USER": env["AWS_ACCESS_KEY_ID"], "MINIO_ROOT_PASSWORD": env["AWS_SECRET_ACCESS_KEY"]}
    command = ["minio", "server", "--quiet", "--address", f"127.0.0.1:{port}", "minio"]
    direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    with subprocess.Popen(command, env=env, stdout=subprocess.DEVNULL) as server:
        try:
            for _ in range(300):
                with contextlib.suppress(OSError), direct.open(f"http://127.0.0.1:{port}/minio/health/cluster"):
                    break
                time.sleep(0.1)
            yield
        finally:
            server.kill()


class Refuser(http.server.BaseHTTPRequestHandler):
    """Stands in for the bucket, to count requests that should not be sent."""

    requests = 0

    def parse_request(self) -> bool:
        Refuser.requests += 1
        self.wfile.write(b"HTTP/1.0 403 Forbidden\r\n\r\n")
        return False


def bucket(o: argparse.Namespace) -> None:
    with socket.create_server(("127.0.0.1", 0)) as free:
        port = free.getsockname()[1]
    os.environ.update(AWS_ACCESS_KEY_ID="years", AWS_SECRET_ACCESS_KEY="years-years", AWS_REGION="us-east-1")
    os.environ.update(AWS_ENDPOINT_URL=f"http://127.0.0.1:{port}", AWS_EC2_METADATA_DISABLED="true")
    with minio(port):
        for segments in o.segments:
            name = f"tiered{segments}"
            fill(name, segments * SMALL, SMALL)
            run(f"./ledgerctl tier set {name} s3://years/{name} --endpoint http://127.0.0.1:{port} --path-style")
            run(f"./ledgerctl tier upload {name}")
            run(f"./ledgerctl retain {name} --keep-records {KEPT * SMALL} --yes")
        compare_commands("tiered", o)
    with http.server.HTTPServer(("127.0.0.1", port), Refuser) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        for label, line, text in everyday(name, segments, o.rounds):
            if label != LOOKUP:
                run(f"./ledgerctl {line}", text)
        run(f'./ledgerctl dump {name} --where id=="{id_of(-1000)}"')
        server.shutdown()
    print(f"requests for work on local records, and for an absent ID: {Refuser.requests}")


def time_lookups(find: Callable[[str], list[object]], records: int, count: int) -> float:
    times = []
    for _ in range(count):
        wanted = id_of(random.randrange(records // 3))
        began = time.perf_counter()
        found = find(wanted)
        times.append(time.perf_counter() - began)
        if len(found) != 3:
            raise RuntimeError(f"{wanted}: {found}")
    return statistics.median(times)


def duckdb_lookup(records: int) -> float:
    db = duckdb.connect()
    rows = f"select i as ts, i % 100 as qty, md5((i // 3)::varchar)::uuid as id from range({records}) t(i)"
    db.execute(f"copy ({rows}) to 'orders.parquet' (dictionary_size_limit 200000); set parquet_metadata_cache = true")
    lacking = "from parquet_metadata('orders.parquet') where path_in_schema = 'id' and bloom_filter_offset is null"
    if db.execute(lacking).fetchall():
        raise RuntimeError("DuckDB has written no Bloom filters")
    return time_lookups(lambda x: [*db.execute(f"from 'orders.parquet' where id = '{x}'").fetchall()], records, 31)


def sqlite_lookup(records: int) -> float:
    db = sqlite3.connect("orders.sqlite")
    db.execute("create table t (ts, qty, id)")
    rows = ((i, i % 100, bytes.fromhex(id_of(i // 3))) for i in range(records))
    db.executemany("insert into t values (?, ?, ?)", rows)
    db.execute("create index by_id on t (id)")
    db.commit()
    select = "select * from t where id = ?"
    return time_lookups(lambda x: db.execute(select, [bytes.fromhex(x)]).fetchall(), records, 5001)


def lookups(o: argparse.Namespace) -> None:
    fill("orders", o.records, 65536)
    (new,), (old,) = medians([f"./{probe} find orders {o.records}" for probe in ("new", "old")], 3)
    others = {BASELINE: old, "DuckDB": duckdb_lookup(o.records)}
    others[f"SQLite, {o.sqlite_records} records"] = sqlite_lookup(o.sqlite_records)
    print(f"one ID among {o.records} records: {1e6 * new:.0f} us")
    for name, seconds in others.items():
        print(f"{name}: {1e6 * seconds:.0f} us, {seconds / new:.2f} times as long")
    keys = max(1, o.records // 65536) * 65536 / 3
    print(f"index: {size_of('orders/index') / keys:.2f} bytes per key")
    (new,), (old,) = medians(["./new scan orders", "./old scan orders"], 3)
    print(f"scan: {1000 * new:.2f} ms, {new / old:.3f} of the time of {BASELINE}")
    shutil.rmtree("orders")


def growth(o: argparse.Namespace) -> None:
    for segments in o.lookup_segments:
        fill(f"ids{segments}", segments * SMALL, SMALL)
    (a,), (b,) = medians([f"./new find ids{n} {n * SMALL}" for n in o.lookup_segments], 3)
    print(f"one ID at {o.lookup_segments} segments: {1e6 * a:.0f} and {1e6 * b:.0f} us, {b / a:.2f}x")


def appends(o: argparse.Namespace) -> None:
    for ids in 0, 5:
        new, old = medians([f"./{probe} append appended {o.appends} {ids}" for probe in ("new", "old")], o.rounds)
        print(f"{ids} IDs: {o.appends / new[0] / 1e6:.2f} million records/s, {old[0] / new[0]:.2f} of {BASELINE}")
        print(f"  with Close, which completes the index: {o.appends / sum(new) / 1e6:.2f}, {sum(old) / sum(new):.2f}")


def execution_report(i: int, client: str, dice: random.Random) -> str:
    at = time.strftime("%Y%m%d-%H:%M:%S", time.gmtime(FIRST_SECOND + i // 20)) + f".{i % 20 * 50:03}"
    qty, px = 100 * dice.randint(1, 9), dice.randint(9000, 11000) / 100
    body = f"35=8|49=BROKER|56=DESK|34={i + 1}|52={at}|37=O{i // 3}|11={client}|17=E{i}|150=F|39=1|1=A{i // 3 % 97}|"
    body += f"55=S{i // 3 % 500}|54={1 + i // 3 % 2}|38=5000|32={qty}|31={px}|14={qty}|151={5000 - qty}|6={px}|60={at}|"
    message = f"8=FIX.4.4|9={len(body)}|{body}".replace("|", "\x01")
    return f"{message}10={sum(message.encode()) % 256:03}\x01\n"


def archive(o: argparse.Namespace) -> None:
    for name in "counters", "random":
        dice = random.Random(1)
        clients = (f"C{i // 3}" if name == "counters" else id_of(i // 3)[:20] for i in range(o.executions))
        Path("fix.log").write_text("".join(execution_report(i, client, dice) for i, client in enumerate(clients)))
        Path(f"{name}.bucket").mkdir()
        run(f"./ledgerctl import {name} fix.log --preset fix")
        run(f"./ledgerctl seal {name}")
        run(f"./ledgerctl tier set {name} file://{os.getcwd()}/{name}.bucket --compress")
        run(f"./ledgerctl tier upload {name}")
        run(f"./ledgerctl export {name} --output {name}.parquet")
        duckdb.execute(f"copy (from '{name}.parquet') to '{name}.zstd.parquet' (compression zstd)")
        ours = size_of(f"{name}.bucket", "*/segments/*") / o.executions
        theirs = min(size_of(".", f"{name}.zstd.parquet"), size_of(".", f"{name}.parquet")) / o.executions
        print(f"{name}: {ours:.1f} bytes per execution, {theirs:.1f} in Parquet with zstd, {ours / theirs:.2f}x")


def build(baseline: Path | None) -> None:
    if baseline is None:
        baseline = Path("baseline").resolve()
        subprocess.run(["git", "archive", "--output", f"{baseline}.tar", BASELINE], cwd=TREE, check=True)
        shutil.unpack_archive(f"{baseline}.tar", baseline)
    probe = shutil.copy(HERE / "probe/main.go", os.getcwd())
    for name, tree, source in ("ledgerctl", TREE, "./cmd/ledgerctl"), ("new", TREE, probe), ("old", baseline, probe):
        subprocess.run(["go", "build", "-o", os.path.abspath(name), source], cwd=tree, check=True)


def main() -> None:
    parts = {part.__name__: part for part in (local, bucket, lookups, growth, appends, archive)}
    flags = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.ArgumentDefaultsHelpFormatter)
    flags.add_argument("--parts", nargs="+", choices=parts, default=list(parts), help="what to measure")
    flags.add_argument("--segments", nargs=2, type=int, default=[1000, 10_000], help="for local and bucket")
    flags.add_argument("--lookup-segments", nargs=2, type=int, default=[4000, 40_000], help="for growth")
    flags.add_argument("--records", type=int, default=30_000_000, help="for lookups")
    flags.add_argument("--sqlite-records", type=int, default=1_000_000, help="for lookups; fewer favour SQLite")
    flags.add_argument("--appends", type=int, default=5_000_000, help="records for appends")
    flags.add_argument("--executions", type=int, default=131_072, help="for archive")
    flags.add_argument("--rounds", type=int, default=5, help="of which the median counts")
    flags.add_argument("--baseline", type=lambda p: Path(p).resolve(), help=f"a checkout of {BASELINE}; else from git")
    o = flags.parse_args()
    with tempfile.TemporaryDirectory() as work:
        os.chdir(work)
        build(o.baseline)
        for name in o.parts:
            print(f"== {name}", flush=True)
            parts[name](o)


if __name__ == "__main__":
    main()
