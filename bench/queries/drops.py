"""Time retention on a program's reports, and the queries after it, against the same work without a drop."""

import argparse
import os
import shutil
import sys
import tempfile
from pathlib import Path

import everyday_tables as tables
import measure
from everyday import APPENDED, RUNS, SEGMENT, Journal

NAME = "program_reports"
DROP_MS_MAX = 1000
QUERIES = {"orders --open": ["orders", "--open"], "positions": ["positions"]}


def run(journal: Journal, command: str, *flags: str, is_first: bool = False) -> float:
    """Return the CPU time of a command. A first one finds no marks of earlier commands."""
    args = [journal.o.ledgerctl, command, str(journal.home / "ledger" / NAME), "-q", *flags]
    return measure.process(args, journal.home / "out.csv", cache=None if is_first else journal.home / "cache").ms


def repeat(journal: Journal, words: list[str]) -> float:
    times = []
    for _ in range(RUNS):
        journal.grow(APPENDED)
        times.append(run(journal, *words, "--raw-values"))
    return min(times[1:])


def drop(journal: Journal, segments: int) -> float:
    """Return the CPU time of dropping all that is left of the first segments."""
    return run(journal, "retain", f"--before-seq={segments * SEGMENT}", "--yes", is_first=True)


def measure_size(ledgerctl: str, records: int) -> dict[str, float]:
    with tempfile.TemporaryDirectory(prefix="ledger-drops-") as scratch:
        o = argparse.Namespace(ledgerctl=ledgerctl, records=records + RUNS * SEGMENT)
        journal = Journal(o, Path(scratch), {NAME: tables.reports})
        ms = {"first orders": run(journal, "orders", "--open", "--raw-values", is_first=True)}
        ms |= {f"{name}, whole": repeat(journal, words) for name, words in QUERIES.items()}
        shutil.rmtree(journal.home / "cache")
        ms["first drop"] = drop(journal, 1)
        ms["drop"] = min(drop(journal, segments) for segments in range(2, RUNS + 1))
        return ms | {name: repeat(journal, words) for name, words in QUERIES.items()}


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.ArgumentDefaultsHelpFormatter)
    parser.add_argument("--records", type=int, default=10_000_000, help="retained records")
    parser.add_argument("--ledgerctl", type=os.path.abspath, default="bin/ledgerctl", help="the binary to measure")
    o = parser.parse_args()
    small, large = (measure_size(o.ledgerctl, records) for records in (o.records // 10, o.records))
    rows = [
        ("dropping one segment", large["drop"], "its limit", DROP_MS_MAX, 1.0),
        ("dropping one segment", large["drop"], "a tenth of the records", small["drop"], 1.5),
        ("the first drop", large["first drop"], "a first orders --open", large["first orders"], 1.0),
        *((f"a repeated {name}", large[name], "no drop", large[f"{name}, whole"], 1.5) for name in QUERIES),
    ]
    for name, own, baseline, other, most in rows:
        state = "met" if own <= most * other else "MISSED"
        print(f"{state:8}{name:26}{own:7.0f} ms; {baseline:23}{other:7.0f} ms; {own / other:5.2f} of at most {most}")
    return 0


if __name__ == "__main__":
    sys.exit(main())
