"""Run the same queries on Ledger, DuckDB, Polars and QuestDB, and compare the results."""

import argparse
import filecmp
import os
import re
import shlex
import shutil
import sys
import tempfile
from collections.abc import Callable
from concurrent.futures import ProcessPoolExecutor
from contextlib import AbstractContextManager, nullcontext
from importlib import import_module, metadata
from pathlib import Path
from typing import Any

import measure
import quest
import summary
from catalog import QUERIES, Query, aggregate
from summary import DUCKDB_NEW, MODES, OTHERS, PEERS, QUESTDB


def subset(*allowed: str) -> Callable[[str], list[str]]:
    def parse(text: str) -> list[str]:
        if not set(text.split(",")) <= set(allowed):
            raise argparse.ArgumentTypeError(f"choose from {','.join(allowed)}")
        return [name for name in allowed if name in text.split(",")]

    return parse


def options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.ArgumentDefaultsHelpFormatter)
    add = parser.add_argument
    add("--only", default=".", help="regular expression that selects queries by name")
    add("--engines", type=subset(*PEERS, "ledger"), default="ledger,duckdb,polars", help="engines to measure")
    add("--layouts", type=subset("columns", "packed", "rows"), default="columns,packed", help="Ledger's layouts")
    add("--modes", type=subset(*MODES), default="new,warm", help="compare new processes, warm ones, or both")
    add("--runs", type=int, default=3, help="maximum runs per query and engine; the fastest counts")
    add("--threads", type=int, default=1, help="threads of every engine; with more than one, times are elapsed")
    add("--records", type=int, default=10_000_000, help="records per table")
    add("--ledgerctl", default="bin/ledgerctl", help="the binary to measure")
    add("--driver", default="bin/querydriver", help="the binary to measure in warm mode")
    add("--duckdb", default=measure.duckdb_client(), help="DuckDB's client, to measure as a new process")
    add("--questdb", type=Path, help="QuestDB's jar, to measure the queries that it can express")
    add("--data", type=Path, help="keep and reuse the generated data in this directory")
    add("--commands", action="store_true", help="print each ledgerctl command instead of running it")
    o = parser.parse_args()
    try:
        o.queries = [q for q in QUERIES if re.search(o.only, q.name)]
    except re.error as err:
        parser.error(f"--only: {err}")
    if not o.queries:
        parser.error(f"--only matches none of {', '.join(q.name for q in QUERIES)}")
    if o.runs < 1 or o.threads < 1 or o.records < 10_000:
        parser.error("--runs and --threads must be at least 1, and --records at least 10000")
    if "ledger" not in o.engines:
        o.layouts = []
    elif not o.commands and not shutil.which(o.ledgerctl):
        parser.error(f"{o.ledgerctl} is not an executable; build it or set --ledgerctl")
    elif not o.commands and "warm" in o.modes and not shutil.which(o.driver):
        parser.error(f"{o.driver} is not an executable; build it, or set --driver or --modes new")
    o.peers = [e for e in o.engines if e in PEERS]
    clients = [DUCKDB_NEW] if "duckdb" in o.peers and "new" in o.modes else []
    if clients and not o.commands and not shutil.which(o.duckdb):
        parser.error(f"{o.duckdb} is not an executable; install DuckDB's client, or set --duckdb or --modes warm")
    o.variants = [f"{layout}-{mode}" for mode in o.modes for layout in o.layouts]
    if o.questdb and not (o.questdb.is_file() and "warm" in o.modes):
        parser.error("--questdb needs a jar that exists, and the mode warm")
    servers = [QUESTDB] if o.questdb else []
    o.stores = (o.peers if "warm" in o.modes else []) + servers + clients + o.variants
    return o


def call(module: str, function: str, *args: object) -> Any:
    try:
        return getattr(import_module(module), function)(*args)
    except Exception as err:
        raise RuntimeError(f"{type(err).__name__}: {err}") from err


def isolated(module: str, function: str, *args: object) -> Any:
    """Call a function in a new process. This process must stay small: ledgerctl inherits its peak memory."""
    with ProcessPoolExecutor(1) as pool:
        return pool.submit(call, module, function, *args).result()


def run_engine(o: argparse.Namespace, query: Query, store: str, out: Path) -> measure.Cost:
    directory, _, mode = store.partition("-")
    args = query, o.data / directory, out, o.runs
    if store == QUESTDB:
        server: quest.Server = o.server
        return server.measure(query, out, o.runs)
    if store == DUCKDB_NEW:
        return measure.duckdb_new(o.duckdb, *args)
    if mode == "warm" and query.url:
        return measure.ledger_http(o.ledgerctl, *args)
    if mode == "warm":
        return measure.ledger_warm(o.driver, *args)
    if mode == "new":
        return measure.ledger(o.ledgerctl, *args)
    costs: list[measure.Cost]
    if store == "duckdb":
        costs = [isolated("measure", "duckdb", *args)]
    else:
        engines = ["in-memory"] if query.kind == "export" else ["in-memory", "streaming"]
        costs = [isolated("measure", "polars", *args, engine) for engine in engines]
    return min(costs)


def differences(query: Query, files: dict[str, Path]) -> dict[str, str]:
    """Compare every result with the first. Of Ledger's results, identical files are parsed once."""
    filecmp.clear_cache()
    own = [s for s in files if s not in OTHERS]
    copies = [s for s in own[1:] if filecmp.cmp(files[own[0]], files[s], shallow=False)]
    parsed = {s: (path, () if s in OTHERS else query.compared) for s, path in files.items() if s not in copies}
    if len(parsed) < 2:
        return {}
    first, *others = parsed
    try:
        found = isolated("compare", "compare", list(parsed.values()))
    except RuntimeError as err:
        found = [str(err)] * len(others)
    errors = {s: f"differs from {first}: {text}" for s, text in zip(others, found, strict=True) if text}
    return errors | {s: errors[own[0]] for s in copies if own[0] in errors}


def run_query(o: argparse.Namespace, query: Query, scratch: Path) -> dict[str, measure.Cost | None]:
    has_plan = query.kind not in ("replay", "orders", "open", "netting", "candles")
    files = {s: scratch / f"{s}.{query.suffix}" for s in o.stores if s != "polars" or has_plan}
    if query.name not in quest.SQL:
        files.pop(QUESTDB, None)
    costs: dict[str, measure.Cost | None] = {}
    errors = {}
    for store, out in files.items():
        try:
            costs[store] = run_engine(o, query, store, out)
        except RuntimeError as err:
            errors[store] = str(err)
    errors |= differences(query, {s: files[s] for s in costs})
    costs |= dict.fromkeys(errors)
    summary.print_row(query, o.stores, costs)
    for store, text in errors.items():
        print(f"    {store}: {text}", flush=True)
    return costs


def print_fixed_cost(o: argparse.Namespace, table: str, scratch: Path) -> None:
    empty = aggregate("empty", "count()", where="ts < 0", table=table)
    for variant in o.variants:
        cost = run_engine(o, empty, variant, scratch / "empty.csv")
        print(f"Fixed cost included in {variant}, for {table}: {cost.ms:.0f} ms")


def print_commands(o: argparse.Namespace) -> None:
    data = (o.data or Path("DATA")) / str(o.records)
    for query in o.queries:
        for layout in o.layouts:
            args = measure.command(o.ledgerctl, query, data / layout, Path(f"out.{query.suffix}"))
            print(f"GOMAXPROCS={o.threads} {shlex.join(args)}  # {query.name}")


def questdb(o: argparse.Namespace) -> AbstractContextManager[quest.Server | None]:
    if not o.questdb:
        return nullcontext()
    tables = sorted({table for query in o.queries if query.name in quest.SQL for table in query.tables})
    isolated("generate", "generate", o.data, o.records, tables, [QUESTDB], o.ledgerctl)
    return quest.serving(o.questdb, o.data, tables)


def main() -> int:
    o = options()
    os.environ[measure.THREADS] = str(o.threads)
    if o.commands:
        print_commands(o)
        return 0
    try:
        print(f"{o.records:,} records;", ", ".join(f"{p} {metadata.version(p)}" for p in PEERS), flush=True)
    except metadata.PackageNotFoundError as err:
        sys.exit(f"{err}; install {Path(__file__).with_name('requirements.txt')}")
    with tempfile.TemporaryDirectory(prefix="ledger-queries-") as scratch:
        o.data = (o.data or Path(scratch)) / str(o.records)
        tables = sorted({table for query in o.queries for table in query.tables})
        isolated("generate", "generate", o.data, o.records, tables, o.peers + o.layouts, o.ledgerctl)
        print_fixed_cost(o, tables[-1], Path(scratch))
        summary.print_header(o.stores)
        with questdb(o) as o.server:
            results = {query: run_query(o, query, Path(scratch)) for query in o.queries}
    if len(o.engines) > 1 or o.questdb:
        for variant in o.variants:
            summary.print_targets(variant, results)
    failed = [query.name for query, costs in results.items() if None in costs.values()]
    if failed:
        print(f"\nFailed or different: {', '.join(failed)}")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
