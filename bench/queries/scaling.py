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
SLIPPAGE = ("query", STREAM, "-s", "count(), sum(px - o.px)", *JOIN)
LARGE = {
    "distinct-ids": ("query", STREAM, "-s", "distinct(exec)"),
    "join": SLIPPAGE,
    "top-20-orders": ("query", STREAM, "-s", "sum(qty)", "--by=order", "--top=20"),
    "median-by-sym": ("query", STREAM, "-s", "median(px)", "--by=sym"),
    "join-median": ("query", STREAM, "-s", "median(px - o.px)", *JOIN),
    "positions": ("positions", STREAM),
    "dump-csv": ("dump", STREAM, "--format=csv"),
    "verify": ("verify", STREAM),
}
SHUFFLED = ("top-20-orders", "distinct-ids", "join", "positions")
ON_SET = {"join-set": tuple(arg.replace(STREAM, STREAM + "_set") for arg in SLIPPAGE)}
OPERATIONS = LARGE | ON_SET | {query.name: query.args for query in QUERIES if query.kind == "broker"}
SUCCESS = (0, 4)  # 4 means that reconcile has found differences
WORKERS = 16
WORK_TARGETS = {WORKERS: 1.5, 64: 2}  # the CPU time of so many workers, divided by that of one
SET_TARGET = 1.3
SPEEDUP_TARGET = 1.7
ENOUGH_SECONDS = 4  # of CPU time, after which a run is not repeated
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
    """Return the share of the CPU time that the main goroutine spends outside the tasks of internal/base/parallel.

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


def bound(work: float, serial: float) -> float:
    """Return the best speedup of WORKERS cores by Amdahl's law, if they need work times the CPU time of one."""
    return 1 / (work * (serial + (1 - serial) / WORKERS))


def measure(o: argparse.Namespace, name: str, args: list[str], scratch: Path) -> dict[int, Run]:
    """Print the line of an operation, and return its least times by the number of threads."""
    threads = list(dict.fromkeys([1, o.cores, *WORK_TARGETS]))
    kinds = [(o.ledgerctl, n) for n in threads] + ([(o.base, 1)] if o.base else [])
    first, other = scratch / "first.out", scratch / "other.out"
    runs: list[list[Run]] = [[] for _ in kinds]
    for _ in range(o.runs):
        for k, (binary, n) in enumerate(kinds):
            if sum(r.cpu for r in runs[k]) > ENOUGH_SECONDS:
                continue
            runs[k].append(run(binary, args, n, other if k else first))
            filecmp.clear_cache()
            if 0 < k < len(threads) and not filecmp.cmp(first, other, shallow=False):
                sys.exit(f"{name}: the result depends on the number of cores")
    least = [Run(min(r.elapsed for r in of), min(r.cpu for r in of)) for of in runs]
    times = dict(zip(threads, least, strict=False))
    one, many = times[1], times[o.cores]
    line = f"{name:24}{one.elapsed:9.2f}{many.elapsed:9.2f}{one.elapsed / many.elapsed:9.2f}"
    line += f"{one.cpu / least[-1].cpu:9.2f}" if o.base else f"{'-':>9}"
    line += "".join(f"{times[n].cpu / one.cpu:9.2f}" for n in WORK_TARGETS)
    if o.driver:
        serial = serial_share(o.driver, args, min(10, 1 + int(PROFILE_SECONDS / one.cpu)), scratch)
        line += f"{serial:9.0%}{bound(times[WORKERS].cpu / one.cpu, serial):9.1f}"
    print(line, flush=True)
    return times


def print_targets(times: dict[str, dict[int, Run]], cores: int) -> None:
    def verdict(text: str, value: float, met: bool) -> None:
        print(f"{'met' if met else 'MISSED':8}{text}: {value:.2f}")

    for name in filter(times.__contains__, SHUFFLED):
        for n, most in WORK_TARGETS.items():
            work = times[name][n].cpu / times[name][1].cpu
            verdict(f"{name} on {n} threads takes at most {most} times the CPU time of one", work, work <= most)
    if "join" in times and "join-set" in times:
        work = times["join-set"][1].cpu / times["join"][1].cpu
        verdict(f"a join on a set of 8 takes at most {SET_TARGET} times the CPU time", work, work <= SET_TARGET)
    speedups = [times[name][1].elapsed / times[name][cores].elapsed for name in LARGE if name in times]
    if speedups:
        mean = geometric_mean(speedups)
        text = f"{cores} cores gain {SPEEDUP_TARGET} in the geometric mean of {len(speedups)} large operations"
        verdict(text, mean, mean >= SPEEDUP_TARGET)


def main() -> None:
    o = options()
    with tempfile.TemporaryDirectory(prefix="ledger-scaling-") as scratch:
        data = (o.data or Path(scratch)) / str(o.records)
        tables = ["executions", "executions_set", "statement"]
        isolated("generate", "generate", data, o.records, tables, ["columns"], o.ledgerctl)
        print("Elapsed seconds of new processes. CPU/base: the CPU time on one core, divided by that of --base.")
        print("CPU@N: the CPU time of N threads, divided by that of one.")
        print(f"With {WORKERS} threads: the serial share, and the bound that both put on their speedup.\n")
        heads = ["1 core", f"{o.cores} cores", "speedup", "CPU/base", *(f"CPU@{n}" for n in WORK_TARGETS)]
        print(" " * 24 + "".join(f"{head:>9}" for head in [*heads, "serial", "bound"]))
        times = {
            name: measure(o, name, [arg.format(data=data / "columns") for arg in args], Path(scratch))
            for name, args in OPERATIONS.items()
            if re.search(o.only, name)
        }
    print()
    print_targets(times, o.cores)


if __name__ == "__main__":
    main()
