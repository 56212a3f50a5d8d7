"""Generate seeded tables and store each one in every engine's own format."""

import shutil
import subprocess
from collections.abc import Callable
from decimal import Decimal
from functools import cache, partial
from pathlib import Path
from typing import Any
from uuid import UUID

import broker
import day
import duckdb
import numpy as np
import polars as pl
from catalog import DAY, OPEN, SPREAD, WANTED_ID, WANTED_UUID
from numpy.typing import NDArray

Table = dict[str, NDArray[Any]]
SYMBOLS = 200
LIMIT, CANCEL = 1, 3  # shapes.Kind
SCHEMAS = {
    "fills": ["--shape=fill"],
    "matches": ["--shape=fill", "--role=taker_seq=taker,maker_seq=maker"],
    "orders": ["--shape=order"],
    "executions": ["--shape=execution"],
    "drop_copy": ["--shape=execution"],
    "executions_set": ["--shape=execution", "--partitions=8", "--key=account"],
    "statement": ["--field=qty:i64:8", "--field=exec:char24"],
    "tickets": ["--field=qty:i64", "--field=desk:u32", "--field=contract:u32", "--field=trader:u32"],
}
STRINGS = {"tickets": "trader"}  # the field with a dictionary
MEANINGS = {
    "stated": ["--role=price=paid", "--values=way:{1=buy,-1=sell}", "--null=paid=0"],
    "program_reports": ["--values=side:{0=buy,1=sell}", "--values=status:{0=open,1=open,2=filled}"],
    "own_fills": ["--values=side:{0=buy,1=sell}"],
}


def times(rng: np.random.Generator, n: int) -> NDArray[np.int64]:
    """Return strictly increasing nanosecond times that span one trading day."""
    return OPEN + np.cumsum(rng.integers(1, 2 * DAY // n, n))


def prices(rng: np.random.Generator, sym: NDArray[Any]) -> NDArray[np.int64]:
    return 1_000_000 + 5000 * sym.astype("i8") + rng.integers(0, 20_000, len(sym))


def trades(n: int) -> Table:
    rng = np.random.default_rng(1)
    ts, sym = times(rng, n), rng.integers(0, SYMBOLS, n).astype("u4")
    return {
        "ts": ts,
        "px": prices(rng, sym),
        "qty": rng.integers(1, 10_001, n),
        "trade": np.arange(1, n + 1, dtype="u8"),
        "dense": rng.integers(0, 1_000_000, n).astype("u8"),
        "sparse": rng.integers(0, 1_000_000, n).astype("u8") * np.uint64(SPREAD) >> np.uint64(1),
        "parent": rng.integers(0, 5_000_000, n).astype("u8"),
        "venue_ts": ts - rng.integers(1000, 2_000_000, n),
        "taker_acct": rng.integers(1, 1001, n).astype("u4"),
        "maker_acct": rng.integers(1, 1001, n).astype("u4"),
        "flags": rng.integers(0, 64, n).astype("u4"),
        "sym": sym,
        "contract": rng.integers(0, 100_000, n).astype("u4"),
        "skewed": (rng.zipf(1.2, n) % 1_000_000 * 2_654_435_761).astype("u4"),
        "venue": rng.integers(0, 16, n).astype("u2"),
        "side": rng.integers(0, 2, n).astype("u1"),
    }


def fills(n: int) -> Table:
    rng = np.random.default_rng(2)
    sym = rng.integers(0, SYMBOLS, n).astype("u2")
    return {
        "ts": times(rng, n),
        "px": prices(rng, sym).astype("i4"),
        "qty": rng.integers(1, 1001, n).astype("i4"),
        "taker": rng.integers(1, 1_000_001, n).astype("u4"),
        "maker": rng.integers(1, 1_000_001, n).astype("u4"),
        "sym": sym,
        "side": rng.integers(0, 2, n).astype("u1"),
        "flags": rng.integers(0, 8, n).astype("u1"),
    }


def quotes(n: int) -> Table:
    rng = np.random.default_rng(3)
    sym = rng.integers(0, SYMBOLS, n).astype("u4")
    bid = prices(rng, sym)
    return {"ts": times(rng, n), "bid": bid, "ask": bid + rng.integers(1, 50, n), "sym": sym}


def orders(n: int) -> Table:
    """Return limit orders and later cancellations. Prices never cross, so SQL can compute the same book."""
    rng = np.random.default_rng(4)
    entered = n * 55 // 100
    cancelled = rng.permutation(entered)[: n - entered]
    arrival = np.argsort(np.concatenate([np.arange(entered), cancelled + 1 + rng.exponential(n / 200, n - entered)]))
    order = np.concatenate([np.arange(entered), cancelled])[arrival]
    limit = arrival < entered
    side = rng.integers(0, 2, entered)[order]
    return {
        "ts": times(rng, n),
        "px": (limit * (100_000 + (2 * side - 1) * rng.integers(1, 500, n))).astype("i4"),
        "qty": (limit * rng.integers(1, 1001, n)).astype("i4"),
        "account": rng.integers(1, 1001, entered)[order].astype("u4"),
        "client": np.zeros(n, "u4"),
        "order": (order + 1).astype("u4"),
        "sym": rng.integers(0, SYMBOLS, entered)[order].astype("u2"),
        "kind": np.where(limit, LIMIT, CANCEL).astype("u1"),
        "side": side.astype("u1"),
    }


def text_ids(numbers: NDArray[Any]) -> NDArray[np.bytes_]:
    """Return the IDs that eight gateways in turn give to numbers."""
    gateways = np.array([f"GW{g:02}-20261012-" for g in range(8)], "S14")
    ids: NDArray[np.bytes_] = np.char.add(gateways[numbers % 8], np.char.zfill((numbers // 8).astype("S10"), 10))
    return ids


def reports(n: int) -> Table:
    """Return fills with an ID of their own and that of their order, each as text and as a UUID."""
    rng = np.random.default_rng(5)
    order = np.maximum(np.arange(n) // 4 - rng.integers(0, 10_000, n), 0)
    exec_id, exec_uuid = text_ids(np.arange(n) + 10**6), np.frombuffer(bytearray(rng.bytes(16 * n)), "V16")
    exec_id[n * 3 // 4], exec_uuid[n * 3 // 4] = WANTED_ID.encode(), UUID(WANTED_UUID).bytes
    return {
        "ts": times(rng, n),
        "qty": rng.integers(1, 10_001, n),
        "exec_id": exec_id,
        "order_id": text_ids(order),
        "exec_uuid": exec_uuid,
        "order_uuid": np.frombuffer(rng.bytes(16 * n), "V16")[order],
    }


def kind(values: NDArray[Any]) -> str:
    ids = {"S": f"char{values.itemsize}", "V": "uuid"}
    return ids.get(values.dtype.kind, f"{values.dtype.kind}{8 * values.itemsize}")


def series(values: NDArray[Any]) -> pl.Series:
    """Convert a column. Polars has no type for UUIDs, so they are text, as its users keep them."""
    if values.dtype.kind == "V":
        digits = pl.Series(np.frombuffer(values.tobytes().hex().encode(), "S32")).cast(pl.String)
        return digits.str.replace(r"(.{8})(.{4})(.{4})(.{4})", "${1}-${2}-${3}-${4}-")
    return pl.Series(values).cast(pl.String) if values.dtype.kind == "S" else pl.Series(values)


def record_bytes(table: Table) -> memoryview:
    rows = np.zeros(len(table["ts"]), np.dtype([("seq", "u8"), *((f, v.dtype) for f, v in table.items())], align=True))
    for field, values in table.items():
        rows[field] = values
    return rows.view("u1").data


def create_stream(ledgerctl: str, layout: str, name: str, table: Table, path: Path) -> None:
    fields = [f"--field={f}:{kind(v)}" for f, v in table.items() if f != "ts"]
    schema = SCHEMAS.get(name, fields) + MEANINGS.get(name, [])
    subprocess.run([ledgerctl, "create", path, "-q", "--durability=os", f"--layout={layout}", *schema], check=True)


def store_ledger(ledgerctl: str, layout: str, name: str, table: Table, path: Path) -> None:
    create_stream(ledgerctl, layout, name, table, path)
    run = partial(subprocess.run, check=True, stdout=subprocess.DEVNULL)
    append = [ledgerctl, "append", str(path), "-q", "--batch=65536"]
    if name in STRINGS:
        run([*append, f"--learn={STRINGS[name]}"], input=frame(name, table).drop("seq").write_csv().encode())
    else:
        run([*append, "--raw"], input=record_bytes(table))
    run([ledgerctl, "seal", path, "-q"])


def frame(name: str, table: Table) -> pl.DataFrame:
    rows = pl.DataFrame({"seq": np.arange(len(table["ts"]), dtype="u8"), **{f: series(v) for f, v in table.items()}})
    if name != "fills":
        return rows
    px = pl.col("px").cast(pl.Decimal(18, 2)) * Decimal("0.01")
    return rows.with_columns(pl.col("ts").cast(pl.Datetime("ns")), px.cast(pl.Decimal(9, 2)))


def store_polars(name: str, table: Table, path: Path) -> None:
    frame(name, table).write_ipc(path)


def store_duckdb(name: str, table: Table, path: Path) -> None:
    source = path.with_suffix(".parquet")
    frame(name, table).write_parquet(source, compression="uncompressed")
    with duckdb.connect(path) as db:
        columns = [f'"{f}"::UUID AS "{f}"' if kind(v) == "uuid" else f'"{f}"' for f, v in table.items()]
        db.read_parquet(str(source)).select(", ".join(["seq", *columns])).create(name)
    source.unlink()


def store_questdb(name: str, table: Table, path: Path) -> None:
    """Write the file that its server loads. It has no unsigned types."""
    signed = {pl.UInt8: pl.Int16, pl.UInt16: pl.Int32, pl.UInt32: pl.Int32, pl.UInt64: pl.Int64}
    rows = frame(name, table)
    columns = (pl.col(old).cast(new, wrap_numerical=True) for old, new in signed.items())
    rows.with_columns(columns).write_parquet(path)


def generate(data: Path, records: int, names: list[str], stores: list[str], ledgerctl: str) -> None:
    """Create data/STORE/NAME where it is missing. A store is a peer or a Ledger layout."""
    peers: dict[str, Callable[[str, Table, Path], None]] = {
        "duckdb": store_duckdb,
        "polars": store_polars,
        "questdb": store_questdb,
    }
    tables: dict[str, Callable[[int], Table]] = {
        "trades": trades,
        "fills": fills,
        "quotes": quotes,
        "orders": orders,
        "reports": reports,
        "executions": broker.executions,
        "executions_set": broker.executions,
        "program_reports": broker.program_reports,
        "drop_copy": broker.drop_copy,
        "own_fills": broker.own_fills,
        "statement": broker.statement,
        "tickets": broker.tickets,
        "day": day.trades,
        "stated": day.stated,
        "day_quotes": day.quotes,
        "same_copy": partial(day.copy, delay=0),
        "late_copy": partial(day.copy, delay=1000),
        "shuffled_copy": partial(day.copy, delay=100 * records),
    }
    for name in names:
        table = cache(tables[name])
        for store in stores:
            path, staging = data / store / name, data / store / "incomplete"
            if path.exists():
                continue
            shutil.rmtree(staging, ignore_errors=True)
            staging.mkdir(parents=True)
            peers.get(store, partial(store_ledger, ledgerctl, store))(name, table(records), staging / name)
            (staging / name).rename(path)
            staging.rmdir()
