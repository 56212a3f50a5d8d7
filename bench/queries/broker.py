"""Generate a broker's day: execution reports with text IDs and eight decimals, and a statement of its fills."""

from typing import Any

import day
import numpy as np
from catalog import BUST, CORRECT, EXEC_PREFIX, EXECUTE, NEW, ORDER_PREFIX
from day import Table
from numpy.typing import NDArray

ACCOUNTS, SESSIONS = 2000, 8
DESKS, CONTRACTS = 300, 5000
FILLS_PER_AMENDMENT = 5000


def ids(prefix: str, numbers: NDArray[Any]) -> NDArray[np.bytes_]:
    return np.char.add(prefix.encode(), np.char.zfill(numbers.astype("S9"), 9)).astype("S40")


def executions(n: int) -> Table:
    """Return orders with about three fills each. Busts and corrections follow their fills by up to an hour."""
    rng = np.random.default_rng(10)
    orders = n // 4
    amendments = max(2, (n - orders) // FILLS_PER_AMENDMENT)
    fills = n - orders - amendments
    filled = rng.integers(0, orders, fills)
    fill_time = filled + 1 + rng.exponential(1000, fills)
    amended = rng.choice(fills, amendments, replace=False)
    amendment_time = fill_time[amended] + rng.uniform(1, orders / 6, amendments)
    event = np.argsort(np.concatenate([np.arange(orders), fill_time, amendment_time]))
    seq = np.argsort(event)
    order = np.concatenate([np.arange(orders), filled, filled[amended]])[event]
    ref, flags = np.zeros(n, "S40"), np.zeros(n, "u4")
    ref[seq[-amendments:]] = ids(EXEC_PREFIX, seq[orders + amended])
    flags[seq[-amendments:]] = np.resize([BUST, CORRECT], amendments)
    ts, sym = day.bursts(rng, n), day.skewed(rng, orders, day.SYMBOLS)[order]
    return {
        "ts": ts,
        "px": day.middle(ts, sym) * 10**4,
        "qty": day.sizes(rng, n) * 10**8,
        "exec": ids(EXEC_PREFIX, np.arange(n)),
        "ref": ref,
        "order": ids(ORDER_PREFIX, order),
        "client": ids("DESK-", order),
        "prior": np.zeros(n, "S40"),
        "account": 1 + day.skewed(rng, orders, ACCOUNTS)[order],
        "sym": 1 + sym,
        "session": np.ones(n, "u4"),
        "day": np.full(n, 20261012, "u4"),
        "flags": flags,
        "kind": np.where(event < orders, NEW, EXECUTE).astype("u1"),
        "side": rng.integers(0, 2, orders).astype("u1")[order],
    }


def progress(n: int, open_share: float = 0) -> Table:
    """Return the events of orders with about three fills each, and the totals after each.

    A quarter of the orders stay open, unless open_share gives another share.
    """
    rng = np.random.default_rng(13)
    orders = n // 4
    filled = rng.integers(0, orders, n - orders)
    if open_share:
        filled[:orders] = np.arange(orders)
    event = np.argsort(np.concatenate([np.arange(orders), filled + 1 + rng.exponential(1000, len(filled))]))
    order = np.concatenate([np.arange(orders), filled])[event]
    last = np.where(event < orders, 0, day.sizes(rng, n))
    traded = np.bincount(order, last, orders).astype("i8")
    by_order, total = np.argsort(order, kind="stable"), np.zeros(n, "i8")
    total[by_order] = np.cumsum(last[by_order]) - (np.cumsum(traded) - traded)[order[by_order]]
    rest = np.where((traded == 0) | (rng.random(orders) < (open_share or 0.21)), day.sizes(rng, orders), 0)
    ts, sym = day.bursts(rng, n), day.skewed(rng, orders, day.SYMBOLS)[order]
    return {
        "ts": ts,
        "order": order,
        "px": day.middle(ts, sym),
        "last": last,
        "total": total,
        "size": (traded + rest)[order],
        "account": 1 + day.skewed(rng, orders, ACCOUNTS)[order],
        "sym": 1 + sym,
        "side": rng.integers(0, 2, orders).astype("u1")[order],
    }


def program_reports(n: int, open_share: float = 0) -> Table:
    """Return the reports of a program that embeds Ledger: each has the state of its order, and its last fill."""
    p = progress(n, open_share)
    return {
        "ts": p["ts"],
        "order_id": ids(ORDER_PREFIX, p["order"]).astype("S24"),
        "order_px": 10_000 * p["sym"].astype("i8"),
        "order_qty": p["size"],
        "cum_qty": p["total"],
        "last_px": np.where(p["last"] > 0, p["px"], 0),
        "last_qty": p["last"],
        "sym": p["sym"],
        "side": p["side"],
        "status": (p["total"] > 0).astype("u1") + (p["total"] == p["size"]),
    }


def drop_copy(n: int, open_share: float = 0) -> Table:
    """Return executions as a FIX import stores them, with CumQty and LeavesQty in the field ref."""
    p = progress(n, open_share)
    total, leaves = p["total"].astype("S12"), (p["size"] - p["total"]).astype("S12")
    return {
        "ts": p["ts"],
        "px": p["px"] * 10**4,
        "qty": np.where(p["last"] > 0, p["last"], p["size"]) * 10**8,
        "exec": ids(EXEC_PREFIX, np.arange(n)),
        "ref": np.char.add(np.char.add(b"CumQty: ", total), np.char.add(b" 151=", leaves)).astype("S40"),
        "order": ids(ORDER_PREFIX, p["order"]),
        "client": ids("DESK-", p["order"]),
        "prior": np.zeros(n, "S40"),
        "account": p["account"],
        "sym": p["sym"],
        "session": 1 + p["account"] % SESSIONS,
        "day": np.full(n, 20261012, "u4"),
        "flags": np.zeros(n, "u4"),
        "kind": np.where(p["last"] > 0, EXECUTE, NEW).astype("u1"),
        "side": p["side"],
    }


def own_fills(n: int) -> Table:
    """Return one party's fills, whose trade IDs are text in no order."""
    own = day.trades(n)
    trade = ids("T", np.random.default_rng(14).permutation(n)).astype("S16")
    return {"ts": own["ts"], "px": own["px"], "qty": own["qty"], "trade": trade, "sym": own["sym"], "side": own["side"]}


def statement(n: int) -> Table:
    """Return the fills by account, with IDs in a narrower field. It misses the amendments, and one fill in 10,000."""
    rng = np.random.default_rng(11)
    own = executions(n)
    kept = np.flatnonzero((own["kind"] == EXECUTE) & (own["flags"] == 0) & (rng.integers(0, 10_000, n) > 0))
    kept = kept[np.argsort(own["account"][kept], kind="stable")]
    return {"ts": own["ts"][: len(kept)], "qty": own["qty"][kept], "exec": own["exec"][kept].astype("S24")}


def tickets(n: int) -> Table:
    """Return fills of mostly round lots, with the names of traders. Each desk deals in a few of the contracts."""
    rng = np.random.default_rng(12)
    desk = day.skewed(rng, n, DESKS)
    lots = rng.choice([100, 200, 500, 1000], n, p=[0.5, 0.2, 0.2, 0.1])
    return {
        "ts": day.bursts(rng, n),
        "qty": np.where(rng.random(n) < 0.85, lots, day.sizes(rng, n)) * 10**6,
        "desk": desk,
        "contract": ((desk * 7919 + rng.integers(0, 40, n) * 131) % CONTRACTS).astype("u4"),
        "trader": ids("TRADER-", day.skewed(rng, n, ACCOUNTS)),
    }
