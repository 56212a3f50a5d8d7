"""Generate a realistic trading day: skewed symbols, bursts of records, and prices that walk."""

from typing import Any

import numpy as np
from catalog import DAY, OPEN
from numpy.typing import NDArray

Table = dict[str, NDArray[Any]]
SYMBOLS = 500
TICK = 100


def skewed(rng: np.random.Generator, n: int, keys: int) -> NDArray[np.uint32]:
    """Return keys from 0 on, of which key k has a share in proportion to 1/(k+1)."""
    weights = 1 / np.arange(1, keys + 1)
    return rng.choice(keys, n, p=weights / weights.sum()).astype("u4")


def bursts(rng: np.random.Generator, n: int) -> NDArray[np.int64]:
    """Return strictly increasing times of one day, in bursts of about twenty records."""
    gaps = rng.exponential(1, n) * np.where(rng.random(n) < 0.05, 1000, 1)
    times: NDArray[np.int64] = OPEN + np.cumsum(1 + (gaps * DAY / gaps.sum()).astype("i8"))
    return times


def middle(ts: NDArray[np.int64], sym: NDArray[np.uint32]) -> NDArray[np.int64]:
    """Return the price of each symbol at a time. Every table sees the same walks."""
    rng = np.random.default_rng(6)
    steps = 4000
    walks = rng.integers(2000, 50_000, (SYMBOLS, 1)) + np.cumsum(rng.integers(-2, 3, (SYMBOLS, steps + 1)), axis=1)
    prices: NDArray[np.int64] = TICK * walks[sym, (ts - OPEN) // (DAY // steps)]
    return prices


def sizes(rng: np.random.Generator, n: int) -> NDArray[np.int64]:
    return 1 + rng.lognormal(4, 1.3, n).astype("i8")


def trades(n: int) -> Table:
    rng = np.random.default_rng(7)
    ts, sym = bursts(rng, n), skewed(rng, n, SYMBOLS)
    side, venue = rng.integers(0, 2, n), skewed(rng, n, 12)
    px, qty = middle(ts, sym) + TICK * (1 - 2 * side), sizes(rng, n)
    return {
        "ts": ts,
        "px": px,
        "qty": qty,
        "fee": px * qty // rng.integers(3000, 10_000, n),
        "trade": np.arange(1, n + 1, dtype="u8"),
        "venue_ts": ts - (rng.lognormal(12, 1, n) * (1 + venue / 4)).astype("i8"),
        "taker_acct": skewed(rng, n, 5000),
        "maker_acct": rng.integers(0, 5000, n).astype("u4"),
        "sym": sym,
        "venue": venue.astype("u2"),
        "side": side.astype("u1"),
    }


def stated(n: int) -> Table:
    """Return the trades with a firm's own names and sides. One price in a hundred is absent."""
    own = trades(n)
    paid = np.where(own["trade"] % 100 == 0, 0, own["px"])
    way = (1 - 2 * own["side"].astype("i8")).astype("i1")
    return {"ts": own["ts"], "paid": paid, "size": own["qty"], "ticker": own["sym"], "way": way}


def quotes(n: int) -> Table:
    rng = np.random.default_rng(8)
    ts, sym = bursts(rng, n), skewed(rng, n, SYMBOLS)
    mid = middle(ts, sym)
    crossed = rng.random(n) < 0.0003
    return {
        "ts": ts,
        "bid": mid - TICK * np.where(crossed, -3, rng.integers(1, 3, n)),
        "ask": mid + TICK * rng.integers(1, 3, n),
        "sym": sym,
    }


def copy(n: int, delay: int) -> Table:
    """Return another party's record of the trades, in which each is up to delay places late.

    Of 10,000 trades, one is missing, one has another quantity and one is unknown.
    """
    rng = np.random.default_rng(9)
    own = trades(n)
    fault = rng.integers(0, 10_000, n)
    own["qty"] += fault == 1
    own["trade"] += np.where(fault == 2, n, 0).astype("u8")
    arrival = np.argsort(np.arange(n) + rng.integers(0, delay + 1, n), kind="stable")
    arrival = arrival[fault[arrival] != 0]
    table = {field: own[field][arrival] for field in ("px", "qty", "trade", "sym", "side")}
    return {"ts": own["ts"][: len(arrival)], **table}
