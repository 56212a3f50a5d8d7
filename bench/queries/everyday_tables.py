"""Generate the journals of a trader's everyday questions.

Few orders stay open, and a few records are odd. Some orders are replaced, and some cancellations come too late.
"""

import broker
import day
import numpy as np
from catalog import BUST, EXECUTE, NEW
from day import Table
from generate import CANCEL, LIMIT

OPEN_SHARE = 0.002
RECORDS_PER_ODD_ONE = 50_000
ACCOUNTS = 200
ORDERS_PER_REPLACED, ORDERS_PER_LATE_CANCEL = 10, 50
IOC, REPLACE, PENDING = 4, 9, 17  # shapes.Kind
FILLED = 2  # the status of a program


def select(table: Table, rows: np.ndarray) -> Table:
    return {field: values[rows] for field, values in table.items()}


def with_next(table: Table, at: np.ndarray, *changes: Table) -> Table:
    """Insert copies of some records directly after them, one copy for each of the changes."""
    copies = [select(table, at) | changed for changed in changes]
    places = np.tile(at + 1, len(changes))
    return {
        field: np.insert(values, places, np.concatenate([np.resize(copy[field], len(at)) for copy in copies]))
        for field, values in table.items()
    }


def every(step: int, is_wanted: np.ndarray) -> np.ndarray:
    return np.flatnonzero(is_wanted)[::step]


def exchange_trades(n: int) -> Table:
    """Return trades that name both parties."""
    rng = np.random.default_rng(20)
    own = day.trades(n)
    parties = {party: 1 + day.skewed(rng, n, ACCOUNTS) for party in ("taker_acct", "maker_acct")}
    return {field: own[field] for field in ("ts", "px", "qty", "trade", "sym", "side")} | parties


def struct_trades(n: int) -> Table:
    """Return the fills of a firm's accounts, whose trade IDs are text in no order."""
    return broker.own_fills(n) | {"account": 1 + day.skewed(np.random.default_rng(21), n, ACCOUNTS)}


def requests(n: int) -> Table:
    """Return limit orders that do not cross. Most are cancelled, and one in twelve is taken by the next request."""
    rng = np.random.default_rng(22)
    orders = n * 51 // 100
    fate, side = rng.random(orders), rng.integers(0, 2, orders)
    is_taken, ended = fate > 11 / 12, np.flatnonzero(fate > OPEN_SHARE)
    end_time = ended + np.where(is_taken[ended], 0, 1 + rng.exponential(1000, len(ended)))
    event = np.argsort(np.concatenate([np.arange(orders), end_time]), kind="stable")[:n]
    order = np.concatenate([np.arange(orders), ended])[event]
    kind = np.where(event < orders, LIMIT, np.where(is_taken[order], IOC, CANCEL))
    px = 100_000 + (2 * side - 1) * np.where(is_taken, 0, rng.integers(1, 200, orders))
    table = {
        "ts": day.bursts(rng, n),
        "px": (px[order] * (kind != CANCEL)).astype("i4"),
        "qty": (day.sizes(rng, orders)[order] * (kind != CANCEL)).astype("i4"),
        "account": np.where(kind == IOC, 1, 1 + day.skewed(rng, orders, ACCOUNTS)[order]).astype("u4"),
        "client": np.zeros(n, "u4"),
        "order": (1 + order + orders * (kind == IOC)).astype("u4"),
        "sym": day.skewed(rng, orders, day.SYMBOLS)[order].astype("u2"),
        "kind": kind.astype("u1"),
        "side": (side[order] ^ (kind == IOC)).astype("u1"),
    }
    # A replacement keeps the terms, so that the peers' SQL needs no rule for it.
    table = with_next(table, every(ORDERS_PER_REPLACED, (kind == LIMIT) & ~is_taken[order]), {"kind": REPLACE})
    takers = every(ORDERS_PER_LATE_CANCEL // 12, table["kind"] == IOC)
    makers = {field: table[field][takers - 1] for field in ("order", "account", "side")}
    return with_next(table, takers, makers | {"kind": CANCEL, "px": 0, "qty": 0})


def matches(n: int) -> Table:
    """Return the fills of requests, which name their orders by sequence number."""
    asked = requests(n)
    takers = np.flatnonzero(asked["kind"] == IOC)
    taken = select(asked, takers)
    parties = {"taker": takers.astype("u4"), "maker": (takers - 1).astype("u4")}
    amounts = {field: taken[field] for field in ("ts", "px", "qty")}
    return amounts | parties | {"sym": taken["sym"], "side": taken["side"], "flags": np.zeros(len(takers), "u1")}


def odd_fills(is_fill: np.ndarray) -> np.ndarray:
    """Return some fills of the first nine tenths of a table."""
    fills = np.flatnonzero(is_fill[: len(is_fill) * 9 // 10])
    return fills[:: len(fills) // (1 + len(is_fill) // RECORDS_PER_ODD_ONE)]


def with_later(table: Table, at: np.ndarray, *odd: Table) -> Table:
    """Insert some records a little later than others. The column odd marks them, and the peers do not get those."""
    places = np.tile(at + 500, len(odd))
    rows = {f: np.insert(v, places, np.concatenate([part[f] for part in odd])) for f, v in table.items()}
    rows["ts"] = np.maximum.accumulate(rows["ts"])
    return rows | {"odd": np.insert(np.zeros(len(table["ts"]), bool), places, True)}


def reports(n: int) -> Table:
    """Return a program's reports, of which a few are repeated."""
    table = broker.program_reports(n, OPEN_SHARE)
    pending = {"last_px": 0, "last_qty": 0}  # the answer to a request repeats the state
    replaced = every(ORDERS_PER_REPLACED, table["cum_qty"] == 0)
    table = with_next(table, replaced, pending, {"order_px": table["order_px"][replaced] + 1})
    table = with_next(table, every(ORDERS_PER_LATE_CANCEL, table["status"] == FILLED), pending)
    repeated = odd_fills((table["last_qty"] > 0) & (table["status"] == 1))
    return with_later(table, repeated, select(table, repeated))


def with_requests(table: Table) -> Table:
    """Replace some orders of a drop copy directly after their entry, and cancel some after their last fill."""
    entries = every(ORDERS_PER_REPLACED, table["kind"] == NEW)
    first_ids = table["client"]
    is_replaced = np.isin(table["order"], table["order"][entries])
    later_ids = np.where(is_replaced, np.char.replace(first_ids, b"DESK", b"NEXT"), first_ids).astype("S40")
    table = table | {"client": np.where(table["kind"] == NEW, first_ids, later_ids)}
    request = {"client": later_ids[entries], "prior": first_ids[entries]}
    pending = request | {"kind": PENDING, "exec": broker.ids("ASKED-", entries), "ref": b"CumQty: 0"}
    table = with_next(table, entries, pending, request | {"kind": REPLACE, "exec": broker.ids("DONE-", entries)})
    ends = every(ORDERS_PER_LATE_CANCEL, np.char.endswith(table["ref"], b" 151=0"))
    request = {"client": broker.ids("STOP-", ends), "prior": table["client"][ends], "exec": broker.ids("LATE-", ends)}
    totals = np.char.replace(table["ref"][ends], b" 151=0", b"")
    return with_next(table, ends, request | {"kind": PENDING, "ref": totals})


def log(n: int) -> Table:
    """Return executions, and a few further orders that have a fill, its bust and a cancellation."""
    table = with_requests(broker.drop_copy(n, OPEN_SHARE))
    at = odd_fills(table["kind"] == EXECUTE)
    numbers, fill = np.arange(len(at)), select(table, at)
    fill |= {"order": broker.ids("ODD-", numbers), "client": broker.ids("DESK-ODD-", numbers)}
    total = np.char.add(b"CumQty: ", (fill["qty"] // 10**8).astype("S12")).astype("S40")
    fill |= {"ts": table["ts"][at + 499], "exec": broker.ids("FILL-", numbers), "ref": total}
    bust = fill | {"exec": broker.ids("BUST-", numbers), "ref": fill["exec"], "flags": fill["flags"] + BUST}
    cancel = fill | {"exec": broker.ids("END-", numbers), "ref": fill["prior"], "kind": np.full(len(at), CANCEL, "u1")}
    return with_later(table, at, fill, bust, cancel)
