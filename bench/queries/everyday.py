"""Time a trader's 23 everyday questions with default flags, on journals that grow, against DuckDB's plain SQL."""

import argparse
import os
import re
import subprocess
import sys
import tempfile
from collections.abc import Callable
from dataclasses import dataclass, field, replace
from pathlib import Path
from statistics import geometric_mean
from urllib.parse import urlencode

import duckdb
import everyday_tables as tables
import generate
import measure
import numpy as np
from catalog import EXECUTE, MINUTE, NEW, Query
from compare import compare
from day import Table

APPENDED = 250  # records before each run
RUNS = 4
SEGMENT = 1 << 16
MEAN_MAX, ROW_MAX = 0.6, 2
DROPPED_MEAN_MAX = (0.7, 0.5)  # for commands, and for a server


@dataclass(frozen=True)
class Question:
    name: str
    command: str
    compared: str  # Ledger's columns that the SQL computes
    sql: str
    flags: dict[str, str] = field(default_factory=dict)
    after_drop: str = ""  # the SQL if it differs then; {cut} is the time of the first retained record


def of_fills(fills: str, legs: str, keys: str, px: str = "px", qty: str = "qty") -> list[Question]:
    """Describe the questions about fills. legs has a row for each party, and keys are those of a position."""
    one = f"{keys.split(',')[0]} = 21"
    net = f"SELECT {keys}, sum(if(side = 0, {qty}, -{qty})) quantity FROM {legs} WHERE {{}} GROUP BY ALL ORDER BY ALL"
    vwap = f"SELECT sym, sum({qty}), sum({px}::HUGEINT * {qty}) / sum({qty}) FROM {fills} {{}} GROUP BY 1 ORDER BY 1"
    candles = (
        f"SELECT sym, arg_min({px}, ts), max({px}), min({px}), arg_max({px}, ts), sum({qty}) FROM {fills} {{}}"
        f" GROUP BY ts // {5 * MINUTE}, sym ORDER BY ts // {5 * MINUTE}, sym"
    )
    # Only the tables of reports keep older rows, for their open orders.
    retained = "ts >= {cut}" if legs.startswith("(FROM") else "true"

    def positions(name: str, where: str, flags: dict[str, str]) -> Question:
        both = f"({net.format(f'{where} AND {retained}')}) UNION ALL FROM carried WHERE {where}"
        carried = f"SELECT {keys}, sum(quantity) FROM ({both}) GROUP BY ALL ORDER BY ALL"
        return Question(name, "positions", f"{keys},quantity", net.format(where), flags, carried)

    return [
        Question(
            "vwap",
            "query",
            "sym,volume,vwap",
            vwap.format(""),
            {"select": f"sum({qty}) as volume, vwap({px}, {qty}) as vwap", "by": "sym"},
            vwap.format(f"WHERE {retained}"),
        ),
        Question(
            "candles",
            "candles",
            "sym,open,high,low,close,volume",
            candles.format(""),
            {"every": "5m", "by": "sym"},
            candles.format(f"WHERE ts // {5 * MINUTE} > {{cut}} // {5 * MINUTE}"),  # the cut divides one candle
        ),
        positions("positions", "true", {}),
        positions("one's positions", one, {"where": one.replace("=", "==")}),
    ]


def of_orders(sql: str, one: str, **flags: str) -> list[Question]:
    flags["open"] = "true"
    return [
        Question("open orders", "orders", "order,filled", sql.format("true"), flags),
        Question(
            "one's open orders", "orders", "order,filled", sql.format(one), flags | {"where": one.replace("=", "==")}
        ),
    ]


LEGS = """(SELECT taker_acct account, sym, side, qty FROM trades
UNION ALL SELECT maker_acct, sym, 1 - side, qty FROM trades)"""
RESTING = """(FROM orders WHERE kind = 1 AND {0} AND seq NOT IN (SELECT maker FROM matches)
AND "order" NOT IN (SELECT "order" FROM orders WHERE kind = 3 AND {0}))"""
BOOK = f"""
SELECT sym, level, max(size) FILTER (side = 0), max(px) FILTER (side = 0), max(px) FILTER (side = 1),
  max(size) FILTER (side = 1)
FROM (
  SELECT sym, side, px, sum(qty) size,
    row_number() OVER (PARTITION BY sym, side ORDER BY if(side = 0, -px, px)) AS level
  FROM {RESTING.format("true")} GROUP BY sym, side, px QUALIFY level <= 10)
GROUP BY ALL ORDER BY ALL"""
REPORTED = "(FROM program_reports WHERE last_qty > 0)"
OPEN_REPORTS = """
SELECT order_id, max(cum_qty) FROM program_reports WHERE {} GROUP BY 1 HAVING max(status) < 2 ORDER BY min(seq)"""
LOGGED = f"(FROM drop_copy WHERE kind = {EXECUTE})"
OPEN_EXECUTIONS = f"""
SELECT "order", sum(if(kind = {EXECUTE}, qty, 0)) filled FROM drop_copy WHERE {{}}
GROUP BY 1 HAVING filled < max(if(kind = {NEW}, qty, 0)) ORDER BY min(seq)"""

# Of the rows before a drop, DuckDB keeps those for which these conditions hold among such rows: the open orders.
STILL_OPEN = {
    "orders": f"seq IN (SELECT seq FROM {RESTING.format('true')})",
    "program_reports": f"order_id IN (SELECT order_id FROM ({OPEN_REPORTS.format('true')}))",
    "drop_copy": f'"order" IN (SELECT "order" FROM ({OPEN_EXECUTIONS.format("true")}))',
}

# The name of each journal, its streams, and its questions, which read the first stream.
JOURNALS: list[tuple[str, dict[str, Callable[[int], Table]], list[Question]]] = [
    ("exchange", {"trades": tables.exchange_trades}, of_fills("trades", LEGS, "account,sym")),
    (
        "exchange",
        {"orders": tables.requests, "matches": tables.matches},
        [
            *of_orders(f'SELECT "order", 0 FROM {RESTING} ORDER BY seq', "account = 21", fills="matches"),
            Question("book", "book", "sym,level,bid_qty,bid_px,ask_px,ask_qty", BOOK),
        ],
    ),
    ("struct", {"own_fills": tables.struct_trades}, of_fills("own_fills", "own_fills", "account,sym")),
    (
        "reports",
        {"program_reports": tables.reports},
        of_fills(REPORTED, REPORTED, "sym", "last_px", "last_qty") + of_orders(OPEN_REPORTS, "sym = 21"),
    ),
    (
        "fix",
        {"drop_copy": tables.log},
        of_fills(LOGGED, LOGGED, "account,sym") + of_orders(OPEN_EXECUTIONS, "account = 21"),
    ),
]


class Journal:
    """Streams that grow, and the same records in DuckDB."""

    def __init__(self, o: argparse.Namespace, home: Path, streams: dict[str, Callable[[int], Table]]) -> None:
        self.o, self.home = o, home
        self.tables = {name: make(o.records + 10_000) for name, make in streams.items()}
        self.first, *_ = self.tables
        self.peer_tables = list(self.tables)
        self.stored = 0
        for name, table in self.tables.items():
            generate.create_stream(o.ledgerctl, "columns", name, self.records(table), home / "ledger" / name)
        self.grow(o.records)

    @staticmethod
    def records(table: Table) -> Table:
        return {name: values for name, values in table.items() if name != "odd"}

    def times(self) -> np.ndarray:
        return self.tables[self.first]["ts"]

    def grow(self, records: int) -> None:
        since, until = self.times()[[self.stored, self.stored + records]]
        self.stored += records
        for name, table in self.tables.items():
            rows = tables.select(self.records(table), (since <= table["ts"]) & (table["ts"] < until))
            append = [self.o.ledgerctl, "append", str(self.home / "ledger" / name), "-q", "--raw", "--batch=65536"]
            subprocess.run(append, input=generate.record_bytes(rows), check=True, stdout=subprocess.DEVNULL)

    def store_duckdb(self) -> None:
        """Stores all records but the odd ones, which change no answer."""
        (self.home / "duckdb").mkdir()
        for name, table in self.tables.items():
            is_usual = ~table.get("odd", np.zeros(len(table["ts"]), bool))
            generate.store_duckdb(name, tables.select(self.records(table), is_usual), self.home / "duckdb" / name)

    def drop(self, positions: str | None) -> int:
        """Drop the oldest quarter in both engines, and return the time of the cut. DuckDB carries some positions."""
        cut = int(self.times()[self.stored // 4 // SEGMENT * SEGMENT])
        first, *others = streams = [str(self.home / "ledger" / name) for name in self.tables]
        steps = [["orders", first, *others, "--open", "--keep"], ["book", first, "--keep"]] if others else []
        for step in steps + [["retain", stream, f"--before={cut}ns", "--yes"] for stream in streams]:
            measure.process([self.o.ledgerctl, *step, "-q"], self.home / "command.csv")
        with duckdb.connect() as db:
            for name in self.tables:
                db.execute(f"ATTACH {measure.literal(self.home / 'duckdb' / name)} AS {name}_file")
                db.execute(f"CREATE TABLE {name} AS FROM {name}_file.{name} WHERE ts < {cut}")
            if positions:
                db.execute(f"ATTACH {measure.literal(self.home / 'duckdb' / 'carried')} AS carried_file")
                db.execute(f"CREATE TABLE carried_file.carried AS {positions}")
                self.peer_tables.append("carried")
            for name in self.tables:
                ended = f"SELECT seq FROM {name} WHERE NOT {STILL_OPEN.get(name, 'false')}"
                db.execute(f"DELETE FROM {name}_file.{name} WHERE seq IN ({ended}); CHECKPOINT {name}_file")
        return cut

    def write_expected(self, sql: str, out: Path) -> None:
        """Writes DuckDB's answer for the records that Ledger has so far."""
        with duckdb.connect() as db:
            for name in self.tables:
                db.execute(f"ATTACH {measure.literal(self.home / 'duckdb' / name)} AS {name}_file (READ_ONLY)")
                db.execute(f"CREATE VIEW {name} AS FROM {name}_file.{name} WHERE ts < {self.times()[self.stored]}")
            if "carried" in self.peer_tables:
                db.execute(measure.attach(self.home / "duckdb", "carried"))
            db.execute(f"COPY ({sql}) TO {measure.literal(out)}")


def ask(journal: Journal, server: measure.Server, question: Question) -> tuple[float, float, float]:
    """Return the times of the first command, of later ones, and of the server's later answers."""
    home, out, served = (journal.home, journal.home / "command.csv", journal.home / "served.csv")
    flags = [str(home / "ledger" / v) if k == "fills" else f"--{k}={v}" for k, v in question.flags.items()]
    args = [journal.o.ledgerctl, question.command, str(home / "ledger" / journal.first), "-q", "--raw-values", *flags]
    path = f"{journal.first}/{question.command}?" + urlencode(question.flags | {"format": "csv", "raw": "true"})
    commands, answers = [], []
    for _ in range(RUNS):
        journal.grow(APPENDED)
        commands.append(measure.process(args, out, cache=home / "cache").ms)
        answers.append(measure.timed(lambda: measure.download(server.port, path, served), 0, server.pid).ms)
    journal.write_expected(question.sql, home / "expected.csv")
    columns = tuple(question.compared.split(","))
    if errors := list(filter(None, compare([(home / "expected.csv", ()), (out, columns), (served, columns)]))):
        raise RuntimeError(f"{question.name} differs from DuckDB's answer: {errors[0]}")
    return commands[0], min(commands[1:]), min(answers[1:])


def compare_times(journal: Journal, server: measure.Server, name: str, question: Question) -> tuple[float, float]:
    """Print a row, and return Ledger's time over DuckDB's for a command and for a server."""
    first, command, served = ask(journal, server, question)
    peer = (
        Query(name, "", (), question.sql, tuple(journal.peer_tables)),
        journal.home / "duckdb",
        journal.home / "peer.csv",
    )
    client, loaded = (measure.duckdb_new(journal.o.duckdb, *peer, RUNS).ms, measure.duckdb(*peer, RUNS).ms)
    cells = (f"{own:9.0f}{other:8.0f}{own / other:7.2f}" for own, other in ((command, client), (served, loaded)))
    print(f"{name:28}{first:7.0f}{''.join(cells)}", flush=True)
    return command / client, served / loaded


def options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.ArgumentDefaultsHelpFormatter)
    add = parser.add_argument
    add("--only", type=re.compile, default=".", help="regular expression that selects rows by name")
    add("--records", type=int, default=4_000_000, help="records per journal")
    add("--dropped", action="store_true", help="ask after retention has dropped the oldest quarter")
    add("--ledgerctl", type=os.path.abspath, default="bin/ledgerctl", help="the binary to measure")
    add("--duckdb", default=measure.duckdb_client(), help="DuckDB's client")
    return parser.parse_args()


def main() -> int:
    o = options()
    print(f"{'CPU ms on one thread':28}{'first':>7}{'command':>9}{'DuckDB':>8}{'ratio':>7}{'server':>9}{'DuckDB':>8}")
    ratios = []
    for kind, streams, questions in JOURNALS:
        wanted = {f"{kind}: {q.name}": q for q in questions if o.only.search(f"{kind}: {q.name}")}
        if not wanted:
            continue
        with tempfile.TemporaryDirectory(prefix="ledger-everyday-") as scratch:
            journal = Journal(o, Path(scratch), streams)
            journal.store_duckdb()
            if o.dropped:
                cut = journal.drop(next((q.sql for q in questions if q.name == "positions"), None))
                wanted = {name: replace(q, sql=q.after_drop.format(cut=cut) or q.sql) for name, q in wanted.items()}
            with measure.serving(o.ledgerctl, journal.home / "ledger") as server:
                ratios += [compare_times(journal, server, name, question) for name, question in wanted.items()]
    if not ratios:
        sys.exit("--only matches no row")
    targets = DROPPED_MEAN_MAX if o.dropped else (MEAN_MAX, MEAN_MAX)
    for mode, most, found in zip(("commands", "a server"), targets, zip(*ratios, strict=True), strict=True):
        mean, worst = geometric_mean(found), max(found)
        state = "met" if mean <= most and worst <= ROW_MAX else "MISSED"
        print(f"{state:8}{mode}: mean {mean:.2f} of at most {most}, worst {worst:.2f} of at most {ROW_MAX}")
    return 0


if __name__ == "__main__":
    sys.exit(main())
