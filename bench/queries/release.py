"""Run the catalog on this checkout and on a release in turns, and mark each query that is a tenth slower."""

import argparse
import filecmp
import math
import re
import tempfile
from pathlib import Path

import measure
from catalog import QUERIES, Query
from run import isolated, subset
from summary import MODES

SLOWER = 1.1


def options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.ArgumentDefaultsHelpFormatter)
    add = parser.add_argument
    add("release", type=Path, help="the directory of the release's ledgerctl and querydriver")
    add("--checkout", type=Path, default=Path("bin"), help="the same for this checkout")
    add("--only", type=re.compile, default=".", help="regular expression that selects queries by name")
    add("--modes", type=subset(*MODES), default="new,warm", help="compare new processes, warm ones, or both")
    add("--rounds", type=int, default=5, help="rounds of a query that seems slower; the fastest counts")
    add("--records", type=int, default=4_000_000, help="records per table")
    add("--data", type=Path, help="keep and reuse the generated data in this directory")
    o = parser.parse_args()
    o.queries = [q for q in QUERIES if o.only.search(q.name)]
    if not o.queries or o.rounds < 1 or o.records < 10_000:
        parser.error("--only must match a query, --rounds be at least 1, and --records at least 10000")
    return o


def milliseconds(programs: Path, mode: str, query: Query, data: Path, out: Path) -> float:
    runs = 3
    ledgerctl = str(programs / "ledgerctl")
    if mode == "new":
        return measure.ledger(ledgerctl, query, data, out, runs).ms
    if query.url:
        return measure.ledger_http(ledgerctl, query, data, out, runs).ms
    return measure.ledger_warm(str(programs / "querydriver"), query, data, out, runs).ms


def compare(o: argparse.Namespace, mode: str, query: Query, scratch: Path) -> str:
    """Return the cells of a row. Further rounds show whether a slow time was the machine's."""
    data = o.data / "columns"
    old, new = scratch / f"old.{query.suffix}", scratch / f"new.{query.suffix}"
    before = now = math.inf
    for _ in range(o.rounds):
        now = min(now, milliseconds(o.checkout, mode, query, data, new))
        try:
            before = min(before, milliseconds(o.release, mode, query, data, old))
        except RuntimeError as err:
            return f"{'-':>9}{now:9.1f}{'-':>7}  the release fails: {err}"
        if now < SLOWER * before:
            break
    marks = ["SLOWER"] if now >= SLOWER * before else []
    if query.suffix == "csv" and not filecmp.cmp(old, new, shallow=False):
        marks.append("another result")
    return f"{before:9.1f}{now:9.1f}{now / before:7.2f}  {', '.join(marks)}"


def main() -> None:
    o = options()
    with tempfile.TemporaryDirectory(prefix="ledger-queries-") as scratch:
        o.data = (o.data or Path(scratch)) / str(o.records)
        tables = sorted({table for query in o.queries for table in query.tables})
        isolated("generate", "generate", o.data, o.records, tables, ["columns"], str(o.checkout / "ledgerctl"))
        print(f"{'CPU ms on one thread':38}{'release':>9}{'now':>9}{'ratio':>7}")
        for query in o.queries:
            for mode in o.modes:
                filecmp.clear_cache()
                print(f"{query.name:33}{mode:5}{compare(o, mode, query, Path(scratch))}".rstrip(), flush=True)


if __name__ == "__main__":
    main()
