"""Generate a broker's day: execution reports with text IDs and eight decimals, and a statement of its fills."""

from typing import Any

import day
import numpy as np
from catalog import BUST, CORRECT, EXEC_PREFIX, EXECUTE, NEW, ORDER_PREFIX
from day import Table
from numpy.typing import NDArray

ACCOUNTS = 2000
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
