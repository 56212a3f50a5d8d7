"""The Polars version of each query in catalog.py, except those that replay fills or orders."""

from collections.abc import Callable
from typing import Literal

import catalog
import polars as pl
from catalog import BOOK_TIME, DENSE_IDS, FEW_SYMBOLS, MINUTE, SECOND, SINCE, SPARSE_IDS, UNTIL, WANTED_ID, WANTED_UUID
from polars import col

Plan = Callable[..., pl.LazyFrame]
ts, px, qty = col.ts, col.px, col.qty
TOTALS = pl.len(), qty.sum()
VWAP = (px * qty).sum() / qty.sum()
HELD = ts.shift(-1) - ts
LATENCY = ts - col.venue_ts
NOTIONAL = px.cast(pl.Int128) * qty
BOUGHT = pl.when(col.side == 0).then(qty).otherwise(-qty).sum()
FILL = col.kind == catalog.EXECUTE
RECENT = ts >= catalog.LAST_HALF_HOUR


def aggregate(*values: pl.Expr, by: str = "", where: pl.Expr | None = None, every: int = 0) -> Plan:
    """Plan a sorted aggregate whose values are named v0, v1 and so on."""

    def plan(rows: pl.LazyFrame) -> pl.LazyFrame:
        named = {f"v{i}": value for i, value in enumerate(values)}
        keys = by.split(",") if by else []
        if where is not None:
            rows = rows.filter(where)
        if every:
            rows, keys = rows.with_columns(ts // every * every), ["ts", *keys]
        return rows.group_by(keys).agg(**named).sort(keys) if keys else rows.select(**named)

    return plan


def top(rows: pl.LazyFrame, key: str = "parent") -> pl.LazyFrame:
    return rows.group_by(key).agg(qty.sum()).sort("qty", key, descending=[True, False]).head(10)


def latest(rows: pl.LazyFrame) -> pl.LazyFrame:
    return rows.group_by("contract").last().select("seq", "ts", "contract", "px", "qty").sort("seq")


def asof(trades: pl.LazyFrame, quotes: pl.LazyFrame) -> pl.LazyFrame:
    return trades.join_asof(quotes, on="ts", by="sym", check_sortedness=False).select((px - col.bid).sum())


def largest(n: int, keys: str, *values: pl.Expr, where: pl.Expr | None = None) -> Plan:
    def plan(rows: pl.LazyFrame) -> pl.LazyFrame:
        if where is not None:
            rows = rows.filter(where)
        by = keys.split(",")
        rows = rows.select(*by, **{f"v{i}": value for i, value in enumerate(values)})
        return rows.sort("v0", *by, descending=[True] + [False] * len(by)).head(n)

    return plan


def listed(columns: str, where: pl.Expr) -> Plan:
    return lambda rows: rows.filter(where).select(columns.split(","))


def joined(where: pl.Expr, *, both: bool = False) -> Plan:
    def plan(trades: pl.LazyFrame, quotes: pl.LazyFrame) -> pl.LazyFrame:
        if both:
            quotes = quotes.filter(where)
        pairs = trades.filter(where).join_asof(quotes, on="ts", by="sym", check_sortedness=False)
        return pairs.select(pl.len(), (px - col.bid).sum())

    return plan


def reconciled(left: pl.LazyFrame, right: pl.LazyFrame) -> pl.LazyFrame:
    differs = pl.any_horizontal(col(f).ne_missing(col(f + "_right")) for f in ("px", "qty", "sym", "side"))
    pairs = left.join(right, on="trade", how="full", coalesce=True).filter(differs)
    return pairs.select("trade", "seq", "seq_right").sort("seq", "seq_right", nulls_last=True)


def with_orders(where: pl.Expr) -> Plan:
    def plan(rows: pl.LazyFrame) -> pl.LazyFrame:
        pairs = rows.filter(where).join(rows.filter(col.kind == catalog.NEW), on="order")
        return pairs.select(pl.len(), (px - col.px_right).sum())

    return plan


def amended(rows: pl.LazyFrame, *corrected: str, order: Literal["none", "left"] = "none") -> pl.LazyFrame:
    fills, amendments = rows.filter(FILL & (col.flags == 0)), rows.filter(col.flags != 0)
    pairs = fills.join(amendments, left_on="exec", right_on="ref", how="left", maintain_order=order)
    kept = pairs.filter(col.flags_right.ne_missing(catalog.BUST))
    return kept.with_columns(pl.coalesce(f + "_right", f).alias(f) for f in corrected)


def on_net(plan: Plan) -> Plan:
    """Give a plan of executions the orders, and the fills after their amendments. Each kind stays in order."""

    def net_plan(rows: pl.LazyFrame) -> pl.LazyFrame:
        fields = rows.collect_schema().names()
        fills = amended(rows, "px", "qty", order="left").select(fields)
        return plan(pl.concat([fills, rows.filter(col.kind == catalog.NEW)]))

    return net_plan


def candles(rows: pl.LazyFrame) -> pl.LazyFrame:
    plan = aggregate(px.min_by("time"), px.max(), px.min(), px.max_by("time"), qty.sum(), every=MINUTE)
    return plan(amended(rows.filter(col.sym == 40), "px", "qty").with_columns(time=ts)).drop("ts")


def positions(rows: pl.LazyFrame) -> pl.LazyFrame:
    return aggregate(BOUGHT, by="sym")(amended(rows.filter(col.account == 40), "qty"))


def quantity_of(side: int) -> pl.Expr:
    return pl.when(col.side == side).then(qty).otherwise(0).sum()


def net_fills(where: pl.Expr) -> Plan:
    return lambda rows: amended(rows.filter(where), "px", "qty").select("seq", "px", "qty").sort("seq")


def net_purchases(rows: pl.LazyFrame) -> pl.LazyFrame:
    return amended(rows.filter(col.side == 0), "px", "qty").select("seq", "exec", "px", "qty").sort("seq")


def last_reports(where: pl.Expr) -> Plan:
    return lambda rows: (
        rows.filter(where).sort("seq").unique("order", keep="last").select("seq", "px", "qty").sort("seq")
    )


def busy_intervals(every: int, *keys: str) -> Plan:
    def plan(rows: pl.LazyFrame) -> pl.LazyFrame:
        sums = rows.filter(FILL).group_by(ts // every * every, *keys).agg(qty.sum())
        return sums.filter(qty > catalog.BUSY_QUANTITY).sort("ts", *keys)

    return plan


def odd_orders(rows: pl.LazyFrame) -> pl.LazyFrame:
    totals = rows.filter(FILL).group_by("client").agg(*TOTALS)
    return totals.filter((col("len") > catalog.MANY_FILLS) | (qty > catalog.BUSY_QUANTITY)).sort("client")


def net_slippage(rows: pl.LazyFrame) -> pl.LazyFrame:
    orders = rows.filter(col.kind == catalog.NEW).select("client", limit=px)
    pairs = amended(rows.filter(col.sym == 40), "px", "qty").join(orders, on="client")
    return aggregate(((px - col.limit).cast(pl.Int128) * qty).sum() / qty.sum(), by="account")(pairs)


def with_last_order(rows: pl.LazyFrame) -> pl.LazyFrame:
    orders = rows.filter(col.kind == catalog.NEW)
    pairs = rows.filter(FILL).join_asof(orders, on="ts", by="sym", check_sortedness=False)
    return pairs.select(pl.len(), (px - col.px_right).sum())


def closing_turnover(rows: pl.LazyFrame) -> pl.LazyFrame:
    plan = aggregate((NOTIONAL * RECENT).sum(), NOTIONAL.sum(), by="account,sym", where=FILL)
    return plan(rows).filter(col.v0 / col.v1 > 0.5)


def fill_delays(rows: pl.LazyFrame) -> pl.LazyFrame:
    pairs = rows.filter(FILL).join(rows.filter(col.kind == catalog.NEW), on="order")
    return aggregate(pl.len(), (ts - col.ts_right).median(), (ts - col.ts_right).max(), by="session")(pairs)


def logged_positions(rows: pl.LazyFrame) -> pl.LazyFrame:
    return aggregate(BOUGHT, by="sym", where=FILL & (col.account == 40))(rows)


def against_statement(rows: pl.LazyFrame, statement: pl.LazyFrame) -> pl.LazyFrame:
    fills = amended(rows, "qty").select("seq", "exec", "qty")
    pairs = fills.join(statement, on="exec", how="full", coalesce=True).filter(qty.ne_missing(col.qty_right))
    return pairs.select("exec", "seq", "seq_right").sort("seq", "seq_right", nulls_last=True)


PLANS: dict[str, Plan] = {
    "total": aggregate(qty.sum(), px.min(), px.max(), by="sym"),
    "total-mixed": aggregate(qty.sum(), px.min(), px.max()),
    "by-2-u8": aggregate(*TOTALS, by="side"),
    "by-200-u16": aggregate(*TOTALS, by="sym"),
    "by-100k-u32": aggregate(*TOTALS, by="contract"),
    "by-1m-u32": aggregate(*TOTALS, by="taker"),
    "by-1m-u64": aggregate(*TOTALS, by="dense"),
    "by-1m-sparse": aggregate(*TOTALS, by="sparse"),
    "by-skewed": aggregate(*TOTALS, by="skewed"),
    "by-account-sym": aggregate(*TOTALS, by="taker_acct,sym"),
    "by-three-keys": aggregate(*TOTALS, by="sym,venue,side"),
    "top-of-4m": top,
    "four-by-sym": aggregate(qty.sum(), px.min(), px.max(), px.mean(), by="sym"),
    "vwap-by-sym": aggregate(VWAP, by="sym"),
    "latest-by-sym": aggregate(px.max_by(ts), by="sym"),
    "stddev-by-sym": aggregate(px.std(), by="sym"),
    "distinct-1m": aggregate(col.dense.n_unique()),
    "distinct-sparse": aggregate(col.sparse.n_unique()),
    "distinct-by-sym": aggregate(col.taker_acct.n_unique(), by="sym"),
    "where-0.1pct": aggregate(*TOTALS, where=col.taker_acct == 7),
    "where-50pct": aggregate(*TOTALS, where=qty > 5000),
    "where-99pct-by-sym": aggregate(*TOTALS, by="sym", where=qty > 100),
    "where-and-or": aggregate(*TOTALS, where=((col.side == 0) & (px > 1_500_000)) | (qty < 500)),
    "where-hour-by-sym": aggregate(*TOTALS, by="sym", where=ts.is_between(SINCE, UNTIL, closed="left")),
    "in-5": aggregate(*TOTALS, where=col.sym.is_in(pl.Series(FEW_SYMBOLS, dtype=pl.UInt32).implode())),
    "in-1000-dense": aggregate(*TOTALS, where=col.dense.is_in(pl.Series(DENSE_IDS, dtype=pl.UInt64).implode())),
    "in-1000-sparse": aggregate(*TOTALS, where=col.sparse.is_in(pl.Series(SPARSE_IDS, dtype=pl.UInt64).implode())),
    "every-second": aggregate(*TOTALS, every=SECOND),
    "every-minute-by-sym": aggregate(px.first(), px.max(), px.min(), px.last(), by="sym", every=MINUTE),
    "sum-difference": aggregate((px - qty).sum()),
    "latency-by-venue": aggregate((ts - col.venue_ts).mean(), (ts - col.venue_ts).max(), by="venue"),
    "ratio-by-sym": aggregate(VWAP, by="sym"),
    "where-fields": aggregate(*TOTALS, where=col.taker_acct == col.maker_acct),
    "where-bits": aggregate(*TOTALS, where=(col.flags & 4) != 0),
    "having": lambda rows: rows.group_by("dense").agg(TOTALS).filter(col("len") > 10).sort("dense"),
    "median": aggregate(px.median(), by="sym"),
    "median-mixed": aggregate(px.median()),
    "quantile-by-sym": aggregate(px.quantile(0.99, "linear"), by="sym"),
    "twap-by-sym": aggregate((px.cast(pl.Float64) * HELD).sum() / (ts.last() - ts.first()), by="sym"),
    "latest-price": aggregate(px.max_by(ts), by="sym"),
    "latest-price-mixed": aggregate(px.max_by(ts)),
    "first-last-by-1m": aggregate(px.first(), px.last(), by="dense,sym"),
    "first-last-by-1m-mixed": aggregate(px.first(), px.last(), by="dense"),
    "times-by-100k": aggregate(px.min_by(ts), qty.max_by(ts), by="contract,sym"),
    "times-by-100k-mixed": aggregate(px.min_by(ts), qty.max_by(ts), by="contract"),
    "median-by-100k": aggregate(px.median(), by="contract,sym"),
    "median-by-100k-mixed": aggregate(px.median(), by="contract"),
    "distinct-by-1m": aggregate(col.sym.n_unique(), by="dense"),
    "buys-by-sym": aggregate(quantity_of(0), by="sym"),
    "sum-absolute": aggregate((px - 1_500_000).abs().sum()),
    "where-product": aggregate(*TOTALS, where=px * qty > 10_000_000_000),
    "latest-record-100k": latest,
    "asof": asof,
    "dump-csv": lambda rows: rows,
    "dump-integers": lambda rows: rows,
    "parquet": lambda rows: rows,
    "id-find-char24": lambda rows: rows.filter(col.exec_id == WANTED_ID).select("seq", "qty"),
    "id-find-uuid": lambda rows: rows.filter(col.exec_uuid == WANTED_UUID).select("seq", "qty"),
    "id-by-char24": aggregate(*TOTALS, by="order_id"),
    "id-by-uuid": aggregate(*TOTALS, by="order_uuid"),
    "day-largest": largest(10, "seq", qty),
    "day-largest-value": largest(100, "ts,seq,sym", px * qty, px, where=col.side == 0),
    "day-largest-by-id": largest(1000, "trade", LATENCY),
    "day-asof-account": joined(col.taker_acct == 400),
    "day-asof-symbol": joined(col.sym == 40, both=True),
    "day-asof-large": joined(qty > 1000),
    "day-asof-minutes": joined(ts >= BOOK_TIME),
    "day-list-account": listed("seq,ts,px,qty,sym,side", col.taker_acct == 400),
    "day-list-large": listed("seq,ts,px,qty,trade,taker_acct,maker_acct,sym,venue,side", qty > 5000),
    "day-list-symbol": listed("ts,px,qty", (col.sym == 40) & (qty >= 300)),
    "day-self-trades": aggregate(*TOTALS, where=col.taker_acct == col.maker_acct),
    "day-late": aggregate(*TOTALS, by="venue", where=LATENCY > 5_000_000),
    "day-crossed": listed("ts,sym,bid,ask", col.bid >= col.ask),
    "day-fee-per-share": aggregate((col.fee / qty).round(4).mean(), by="sym"),
    "day-fee-rate": aggregate((10_000 * col.fee / (px * qty)).round(4).mean(), by="sym"),
    "day-reconcile": reconciled,
    "day-reconcile-late": reconciled,
    "day-reconcile-shuffled": reconciled,
    "day-latencies": aggregate(*(LATENCY.quantile(q, "linear") for q in (0.5, 0.99, 0.999)), by="venue"),
    "day-median-latency": aggregate(LATENCY.median(), by="venue"),
    "day-round-lots": aggregate(*TOTALS, where=qty % 100 == 0),
    "broker-join-account": with_orders(FILL & (col.account == 40)),
    "broker-join-all": with_orders(FILL),
    "broker-join-one-symbol": lambda rows: with_orders(FILL)(rows.filter(col.sym == 40)),
    "broker-candles": candles,
    "broker-last-candles": lambda rows: candles(rows.filter(RECENT)),
    "broker-positions": positions,
    "broker-logged-positions": logged_positions,
    "broker-closing-turnover": closing_turnover,
    "broker-fill-delays": fill_delays,
    "broker-net-fills": net_fills(col.account == 40),
    "broker-last-fills": net_fills(RECENT & (col.sym == 40)),
    "broker-bought-sold": aggregate(quantity_of(0), quantity_of(1), by="account,sym", where=FILL),
    "broker-http-fills": net_purchases,
    "broker-last-reports": last_reports(col.account == 40),
    "broker-busy-reports": last_reports(col.account == 2),
    "broker-busy-minutes": busy_intervals(MINUTE, "account", "sym"),
    "broker-busy-seconds": busy_intervals(5 * SECOND, "account", "side"),
    "broker-odd-orders": odd_orders,
    "broker-join-desk": with_orders(FILL & col.account.is_in([5, 6, 7])),
    "broker-morning-value": aggregate((NOTIONAL * (ts < UNTIL)).sum(), by="sym", where=FILL),
    "broker-blocks": listed("seq,exec,account,px,qty", qty > catalog.BLOCK_QUANTITY),
    "broker-lot-quantiles": aggregate(qty.quantile(0.75, "linear"), by="desk"),
    "broker-desk-pairs": aggregate(*TOTALS, by="desk,contract"),
    "broker-named-list": listed("seq,trader,qty", col.contract < 100),
    "broker-notionals": aggregate((NOTIONAL * (col.side == 0)).sum(), NOTIONAL.sum(), by="account,sym", where=FILL),
    "broker-net-slippage": net_slippage,
    "broker-net-medians": lambda rows: aggregate(qty.median(), by="sym")(amended(rows, "qty")),
    "broker-join-symbol": with_last_order,
    "broker-net-median": lambda rows: amended(rows, "qty").select(qty.median()),
    "broker-lifecycle": listed("seq,px,qty", pl.any_horizontal(col("order", "client") == catalog.WANTED_ORDER)),
    "broker-1000-ids": listed("seq,qty", col.exec.is_in(catalog.WANTED_EXECS)),
    "broker-reconcile": against_statement,
    "broker-by-order": aggregate(*TOTALS, by="client"),
    "broker-top-orders": lambda rows: top(rows, "client"),
    "broker-distinct": aggregate(col.exec.n_unique()),
    "broker-account-orders": aggregate(col.client.n_unique(), by="account"),
    "typed-volume": aggregate(qty.sum() / 1e8, by="sym", where=FILL & (col.flags == 0)),
    "typed-account": aggregate(pl.len(), qty.sum() / 1e8, by="sym", where=FILL & (col.account == 40)),
    "typed-highs": aggregate(px.max() / 1e8, by="sym", where=FILL & (col.flags == 0)),
    "typed-average": aggregate(px.mean() / 1e8, by="account", where=FILL & (col.sym == 40)),
    "typed-trades": aggregate(qty.sum(), by="sym", where=qty > 0),
    "typed-words": aggregate(col.size.sum(), by="ticker", where=col.way == 1),
    "typed-nulls": aggregate(col.paid.mean(), by="ticker", where=(col.paid != 0) & (col.paid < catalog.CHEAP_PRICE)),
    "typed-absent": aggregate(pl.len(), by="ticker", where=col.paid == 0),
}

for query in catalog.WITH_DEFAULTS:
    if query.option == "--amendments=ignore":
        PLANS[query.name + "-stored"] = PLANS[query.name]
        PLANS[query.name] = on_net(PLANS[query.name])
