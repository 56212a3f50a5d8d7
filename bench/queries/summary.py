"""Print the measurements and check them against the performance targets."""

from collections.abc import Callable
from dataclasses import dataclass
from statistics import geometric_mean

from catalog import Query
from measure import Cost, threads

PEERS = ("duckdb", "polars")
DUCKDB_NEW = "duckdb-new"
QUESTDB = "questdb"  # runs only some queries, and so is in no target
OTHERS = (*PEERS, DUCKDB_NEW, QUESTDB)
MODES = {
    "new": "a new process per query, including start-up, opening and checksums, like DuckDB's client",
    "warm": "a running process with the columns loaded, like the peers",
}
Results = dict[Query, dict[str, Cost | None]]  # by peer or LAYOUT-MODE; None if it failed or its result differed


@dataclass(frozen=True)
class Target:
    text: str
    kind: str  # of the queries; empty for all
    peers: tuple[str, ...]
    ratio: float  # the best peer's cost divided by Ledger's must reach this
    cost: Callable[[Cost], float] = lambda c: c.ms
    mean: bool = False


TARGETS = [
    Target("each filter and aggregate 1.5 times as fast as the faster peer", "aggregate", PEERS, 1.5),
    Target("filters and aggregates 3 times as fast as DuckDB, geometric mean", "aggregate", ("duckdb",), 3, mean=True),
    Target("exports as fast as Polars", "export", ("polars",), 1),
    Target("positions and book within 2 times the simpler SQL", "replay", ("duckdb",), 0.5),
    Target("the states of orders as fast as DuckDB", "orders", ("duckdb",), 1),
    Target("a quarter of the orders, the open ones, in 0.6 of DuckDB's time", "open", ("duckdb",), 1 / 0.6),
    Target("positions from a program's reports as fast as DuckDB", "netting", ("duckdb",), 1),
    Target("candles from a program's reports in 0.8 of DuckDB's time", "candles", ("duckdb",), 1 / 0.8),
    Target("latest record by key 5 times as fast as DuckDB", "latest", ("duckdb",), 5),
    Target("as-of join 3 times as fast as DuckDB", "asof", ("duckdb",), 3),
    Target("as-of join faster than Polars", "asof", ("polars",), 1),
    Target("finding one ID 1.5 times as fast as the faster peer", "find", PEERS, 1.5),
    Target("grouping by an ID faster than DuckDB", "by-id", ("duckdb",), 1),
    Target("grouping by an ID in less memory than DuckDB", "by-id", ("duckdb",), 1, lambda c: c.mib),
    Target("each query of the realistic day 1.2 times as fast as the faster peer", "day", PEERS, 1.2),
    Target("each query of the broker's day 1.2 times as fast as the faster peer", "broker", PEERS, 1.2),
    Target("the broker's day 2 times as fast as the faster peer, geometric mean", "broker", PEERS, 2, mean=True),
    Target("peak memory below DuckDB's", "", ("duckdb",), 1, lambda c: c.mib),
]


def rival(peer: str, variant: str) -> str:
    """Return the run of a peer that a variant is compared with. Polars has no client, and so no new process."""
    return f"{peer}-new" if variant.endswith("-new") else peer


def print_header(stores: list[str]) -> None:
    for mode, text in MODES.items():
        print(f"{mode}: Ledger as {text}.")
    clock = "CPU time" if threads() == 1 else f"elapsed time on {threads()} threads"
    print(f"ms: {clock}. MiB: peak resident memory. xD, xP: DuckDB's and Polars' time divided by Ledger's.\n")
    cells = (f"{s + ' ms':>16}{'MiB':>6}" + ("" if s in OTHERS else f"{'xD':>7}{'xP':>7}") for s in stores)
    print(f"{'query':32}" + "".join(cells), flush=True)


def print_row(query: Query, stores: list[str], costs: dict[str, Cost | None]) -> None:
    line = f"{query.name:32}"
    for store in stores:
        cost = costs.get(store)
        line += f"{cost.ms:16.0f}{cost.mib:6.0f}" if cost else f"{'FAILED' if store in costs else '-':>16}{'-':>6}"
        if store not in OTHERS:
            rivals = [costs.get(rival(p, store)) for p in PEERS]
            line += "".join(f"{p.ms / cost.ms:7.2f}" if p and cost else f"{'-':>7}" for p in rivals)
    print(line, flush=True)


def ratios(target: Target, variant: str, results: Results) -> dict[str, float]:
    """Return the ratio for each query that the target's peers were given: 0 if any engine failed."""
    found = {}
    rivals = [rival(p, variant) for p in target.peers]
    for query, costs in results.items():
        is_counted = target.kind in ("", query.kind) and query.kind != "variant"
        if is_counted and all(p in costs for p in rivals):
            own, peers = costs[variant], [costs[p] for p in rivals]
            found[query.name] = min(target.cost(p) / target.cost(own) if p and own else 0 for p in peers)
    return found


def verdict(target: Target, found: dict[str, float]) -> tuple[str, str]:
    if not found:
        return "not run", ""
    if target.mean and all(found.values()):
        mean = geometric_mean(found.values())
        return "met" if mean >= target.ratio else "MISSED", f"{mean:.2f} over {len(found)} queries"
    missed = [f"{name} {r:.2f}" for name, r in found.items() if 0 < r < target.ratio and not target.mean]
    missed += [f"{name} failed" for name, r in found.items() if not r]
    if missed:
        return "MISSED", f"{len(missed)} of {len(found)}: {', '.join(missed)}"
    return "met", f"lowest ratio of {len(found)}: {min(found.values()):.2f}"


def print_targets(variant: str, results: Results) -> None:
    print(f"\nLedger, {variant}: {MODES[variant.partition('-')[2]]}")
    for peer in (*PEERS, QUESTDB):
        if found := [r for r in ratios(Target("", "", (peer,), 1), variant, results).values() if r]:
            mean, led = geometric_mean(found), sum(r > 1 for r in found)
            print(f"  geometric mean of {len(found)} queries: {mean:.2f} times as fast as {peer}; faster in {led}")
    for target in TARGETS:
        if variant.endswith("-new") and "polars" in target.peers:
            continue
        state, detail = verdict(target, ratios(target, variant, results))
        print(f"  {state:8}{target.text}" + (f" ({detail})" if detail else ""))
