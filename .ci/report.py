"""Summarizes the events that `go test -json` wrote during .ci/run or .ci/full.

Usage: report.py skipped FILE...        the tests that no step ran and no tier excuses, with their reasons
       report.py failed COMMAND FILE    for each failed test, the command that repeats only that test
"""

import json
import sys
from collections.abc import Iterator
from typing import NamedTuple


class Result(NamedTuple):
    package: str
    test: str
    action: str
    last_line: str  # of the test's own output; for a skipped test, the reason


def results(paths: list[str]) -> Iterator[Result]:
    for path in paths:
        last_lines: dict[tuple[str, str], str] = {}
        with open(path, encoding="utf-8") as file:
            for line in file:
                event = json.loads(line)
                if "Test" not in event:
                    continue
                key = (event["Package"], event["Test"])
                action = event["Action"]
                if action in ("pass", "fail", "skip"):
                    yield Result(*key, action, last_lines.pop(key, ""))
                elif action == "output" and not event["Output"].lstrip().startswith(("===", "---")):
                    last_lines[key] = event["Output"].strip()


def print_skipped(paths: list[str]) -> None:
    ran: set[str] = set()
    reasons: dict[str, str] = {}
    for result in results(paths):
        name = f"{result.package} {result.test}"
        if result.action != "skip":
            ran.add(name)
        elif " tier: " not in result.last_line:  # such a test belongs to another script or target
            reasons[name] = result.last_line
    never = sorted(reasons.keys() - ran)
    for name in never:
        print(f"  {name}: {reasons[name]}")
    print(f"  {len(never)} in all")


def print_failed(command: str, paths: list[str]) -> None:
    failed = {(r.package, r.test.split("/")[0]) for r in results(paths) if r.action == "fail"}
    for package, test in sorted(failed):
        print(f"  {command} PKG={package} RUN='^{test}$'")


if __name__ == "__main__":
    if sys.argv[1:2] == ["skipped"]:
        print_skipped(sys.argv[2:])
    elif sys.argv[1:2] == ["failed"]:
        print_failed(sys.argv[2], sys.argv[3:])
    else:
        sys.exit(__doc__)
