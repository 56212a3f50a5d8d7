"""Measure what further cores give Ledger on the broker's day, and how much of each operation only one worker can do."""

import argparse
import filecmp
import json
import os
import re
import subprocess
import sys
import tempfile
import time
from dataclasses import dataclass
from pathlib import Path
from statistics import geometric_mean

from catalog import EXECUTE, NEW, QUERIES
from run import isolated

STREAM = "{data}/executions"
JOIN = (f"--where=kind == {EXECUTE}", f"--asof=o={STREAM}", "--on=order", f"--asof-where=kind == {NEW}")
LARGE = {
    "top-20-orders": ("query", STREAM, "-s", "sum(qty)", "--by=order", "--top=20"),
    "median-by-sym": ("query", STREAM, "-s", "median(px)", "--by=sym"),
    "join-median": ("query", STREAM, "-s", "median(px - o.px)", *JOIN),
    "positions": ("positions", STREAM),
    "dump-csv": ("dump", STREAM, "--format=csv"),
    "verify": ("verify", STREAM),
}
OPERATIONS = LARGE | {query.name: query.args for query in QUERIES if query.kind == "broker"}
SUCCESS = (0, 4)  # 4 means that reconcile has found differences
WORKERS = 16
PROFILE_SECONDS = 2  # of CPU time, which gives 200 samples


@dataclass(frozen=True, order=True)
class Run:
    elapsed: float
    cpu: float


def run(binary: str, args: list[str], cores: int, out: Path) -> Run:
    env = {**os.environ, "GOMAXPROCS": str(cores)}
    with open(out, "wb") as file:
        start = time.monotonic()
        child = subprocess.Popen([binary, *args], stdout=file, stderr=subprocess.DEVNULL, env=env)
        _, status, used = os.wait4(child.pid, 0)
        elapsed = time.monotonic() - start
    child.returncode = os.waitstatus_to_exitcode(status)
    if child.returncode not in SUCCESS:
        sys.exit(f"{binary} {args[0]}: exit status {child.returncode}")
    return Run(elapsed, used.ru_utime + used.ru_stime)


def profiled_ms(profiles: list[Path], focus: str, ignore: str) -> float:
    """Return the time of the samples whose stack matches focus, and does not match ignore."""
    flags = ["-top", "-unit=ms", "-nodefraction=0", f"-focus={focus}", f"-ignore={ignore}"]
    top = subprocess.run(["go", "tool", "pprof", *flags, *profiles], capture_output=True, text=True, check=True)
    found = re.search(r"accounting for ([\d.]+)", top.stdout)
    return float(found[1]) if found else 0


def serial_share(driver: str, args: list[str], repeats: int, scratch: Path) -> float:
    """Return the share of the CPU time that the main goroutine spends outside the tasks of internal/parallel.

    The final write does not count. Nor do coroutines, whose stacks do not show which goroutine resumes them.
    """
    profiles = [scratch / f"{i}.prof" for i in range(repeats)]
    env = {**os.environ, "GOMAXPROCS": str(WORKERS)}
    for profile in profiles:
        request = json.dumps({"args": args, "stdout": os.devnull, "profile": str(profile)})
        subprocess.run([driver], input=request, text=True, stdout=subprocess.DEVNULL, env=env, check=True)
    left_out = r"^syscall\.write$|^runtime\.corostart$"
    serial = profiled_ms(profiles, r"^runtime\.main$", left_out + r"|parallel\.\(\*crew\)\.work$")
    return serial / max(1, profiled_ms(profiles, ".", left_out))


def options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.ArgumentDefaultsHelpFormatter)
    add = parser.add_argument
    add("--only", default=".", help="regular expression that selects operations by name")
    add("--cores", type=int, default=2, help="cores to compare with one")
    add("--runs", type=int, default=3, help="runs of each kind; the fastest counts")
    add("--records", type=int, default=4_000_000, help="executions")
    add("--ledgerctl", default="bin/ledgerctl", help="the binary to measure")
    add("--base", help="another ledgerctl, whose CPU time on one core is compared")
    add("--driver", default="bin/querydriver", help=f"the binary to profile with {WORKERS} workers; empty for none")
    add("--data", type=Path, help="keep and reuse the generated data in this directory")
    return parser.parse_args()


def measure(o: argparse.Namespace, name: str, args: list[str], scratch: Path) -> float:
    """Print the line of an operation, and return its speedup."""
    kinds = [(o.ledgerctl, 1), (o.ledgerctl, o.cores), *([(o.base, 1)] if o.base else [])]
    files = [scratch / f"{i}.out" for i in range(len(kinds))]
    rounds = [
        [run(binary, args, cores, out) for (binary, cores), out in zip(kinds, files, strict=True)]
        for _ in range(o.runs)
    ]
    filecmp.clear_cache()
    if not filecmp.cmp(files[0], files[1], shallow=False):
        sys.exit(f"{name}: the result depends on the number of cores")
    one, many = (min(runs[k].elapsed for runs in rounds) for k in range(2))
    cpu = [min(runs[k].cpu for runs in rounds) for k in range(len(kinds))]
    line = f"{name:24}{one:9.2f}{many:9.2f}{one / many:9.2f}"
    line += f"{cpu[0] / cpu[2]:9.2f}" if o.base else f"{'-':>9}"
    if o.driver:
        line += f"{run(o.ledgerctl, args, WORKERS, files[1]).cpu / cpu[0]:9.2f}"
        repeats = min(10, 1 + int(PROFILE_SECONDS / cpu[0]))
        line += f"{serial_share(o.driver, args, repeats, scratch):9.0%}"
    print(line, flush=True)
    return one / many


def main() -> None:
    o = options()
    with tempfile.TemporaryDirectory(prefix="ledger-scaling-") as scratch:
        data = (o.data or Path(scratch)) / str(o.records)
        isolated("generate", "generate", data, o.records, ["executions", "statement"], ["columns"], o.ledgerctl)
        print("Elapsed seconds of new processes. CPU/base: the CPU time on one core, divided by that of --base.")
        print(f"With {WORKERS} workers: their CPU time divided by that of one, and the serial share.\n")
        print(f"{'':24}{'1 core':>9}{f'{o.cores} cores':>9}{'speedup':>9}{'CPU/base':>9}{'CPU/one':>9}{'serial':>9}")
        speedups = {
            name: measure(o, name, [arg.format(data=data / "columns") for arg in args], Path(scratch))
            for name, args in OPERATIONS.items()
            if re.search(o.only, name)
        }
    large = [speedups[name] for name in LARGE if name in speedups]
    if large:
        print(f"\nLarge operations: {geometric_mean(large):.2f} in the geometric mean, and at least {min(large):.2f}")
    if speedups:
        print(f"All {len(speedups)}: {geometric_mean(speedups.values()):.2f} in the geometric mean")


if __name__ == "__main__":
    main()
