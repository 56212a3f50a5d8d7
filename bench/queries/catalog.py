"""The queries as ledgerctl arguments and DuckDB SQL. frames.py has their Polars versions."""

import json
from dataclasses import dataclass, replace
from urllib.parse import quote

OPEN = 1_791_811_800 * 10**9  # 2026-10-12T13:30:00Z
SECOND = 10**9
MINUTE = 60 * SECOND
DAY = 390 * MINUTE
SPREAD = 0x9E3779B97F4A7C15  # scatters consecutive ids over 64 bits

DENSE_IDS = [i * i * 7919 % 999_983 for i in range(1000)]
SPARSE_IDS = [i * SPREAD % 2**64 >> 1 for i in DENSE_IDS]
FEW_SYMBOLS = [3, 17, 42, 99, 150]
SINCE, UNTIL = OPEN + 60 * MINUTE, OPEN + 120 * MINUTE
BOOK_TIME = OPEN + 380 * MINUTE
WANTED_ID = "GW04-20261012-0000007777"
WANTED_UUID = "123e4567-e89b-12d3-a456-426614174000"

NEW, EXECUTE = 14, 12  # shapes.Kind
ALL_KINDS = f"kind in [{EXECUTE}, {NEW}]"  # a sum would otherwise take only the fills
CORRECT, BUST = 256, 512
EXEC_PREFIX, ORDER_PREFIX = "E20261012-", "O20261012-"
LAST_HALF_HOUR = OPEN + 360 * MINUTE
RECENT = f"sym == 40 && ts >= {LAST_HALF_HOUR}"
CHEAP_PRICE = 1_000_000
BUSY_SHARES = 5000
BUSY_QUANTITY = BUSY_SHARES * 10**8  # as stored
BLOCK_SHARES = 3000
BLOCK_QUANTITY = BLOCK_SHARES * 10**8
MANY_FILLS = 10
WANTED_ORDER = f"{ORDER_PREFIX}000001234"
WANTED_EXECS = [f"{EXEC_PREFIX}{i:09}" for i in DENSE_IDS]


@dataclass(frozen=True)
class Query:
    name: str
    kind: str  # selects the targets in summary.py
    args: tuple[str, ...]  # {data} is the directory of streams, {out} the output file
    sql: str
    tables: tuple[str, ...] = ("trades",)
    compared: tuple[str, ...] = ()  # Ledger's columns that the peers compute, if not all
    suffix: str = "csv"
    status: int = 0  # ledgerctl's exit code
    url: str = ""  # if set, a warm Ledger is a server, which answers this path over HTTP
    # A further row has an option, with which the peers do less. See with_variants.
    option: str = ""
    option_sql: str = ""


def aggregate(
    name: str, select: str, by: str = "", where: str = "", *, sql: str = "", every: int = 0, table: str = "trades"
) -> Query:
    """Describe a sorted aggregate. sql replaces select where SQL spells it differently."""
    args = ["query", "{data}/" + table, "--raw-values", "-s", select]
    keys = []
    if every:
        args += ["--every", f"{every // SECOND}s"]
        keys.append(f"ts // {every} * {every}")
    if by:
        args += ["--by", by]
        keys += by.split(",")
    text = f"SELECT {', '.join([*keys, sql or select])} FROM {table}"
    if where:
        args += ["--where", where]
        text += " WHERE " + where.replace("&&", "AND").replace("||", "OR").replace("[", "(").replace("]", ")")
    if keys:
        text += f" GROUP BY {', '.join(keys)} ORDER BY {', '.join(keys)}"
    return Query(name, "aggregate", tuple(args), text, (table,))


def extend(query: Query, *args: str, sql: str) -> Query:
    return replace(query, args=query.args + args, sql=sql)


def by_symbol(query: Query) -> Query:
    """Describe an aggregate of prices that Ledger groups by the symbol too, unless it is told to mix them."""
    select, _, grouping = query.sql.partition(" GROUP BY ")
    keys = [*filter(None, grouping.partition(" ORDER BY ")[0].split(", ")), "sym"]
    columns = select.removeprefix("SELECT ").split(", ", len(keys) - 1)[-1]
    sql = f"SELECT {', '.join(keys)}, {columns} GROUP BY {', '.join(keys)} ORDER BY {', '.join(keys)}"
    return replace(query, sql=sql, option="--role=symbol=", option_sql=query.sql)


def with_variants(queries: list[Query]) -> list[Query]:
    """Add a row for each option. Its name says what differs, and no target counts it."""
    suffixes = {"--role=symbol=": "-mixed", "--amendments=ignore": "-stored"}
    rows = []
    for q in queries:
        rows.append(q)
        if q.option:
            variant = extend(q, q.option, sql=q.option_sql)
            rows.append(replace(variant, name=q.name + suffixes[q.option], kind="variant"))
    return rows


def find(name: str, field: str, value: str) -> Query:
    """Describe the search for the one record that has an ID."""
    args = ("dump", "{data}/reports", "--raw-values", "--columns=seq,qty", "--where", f'{field} == "{value}"')
    return Query(name, "find", args, f"SELECT seq, qty FROM reports WHERE {field} = '{value}'", ("reports",))


def by_id(name: str, field: str) -> Query:
    return replace(aggregate(name, TOTALS, field, table="reports"), kind="by-id")


def on_day(name: str, select: str, by: str = "", where: str = "", *, sql: str = "") -> Query:
    return replace(aggregate(name, select, by, where, sql=sql, table="day"), kind="day")


def rounded(name: str, quotient: str) -> Query:
    """Describe the average of a rounded quotient by symbol. --raw-values would print it without its point."""
    query = on_day(name, f"avg(round({quotient}, 4))", "sym")
    return replace(query, args=tuple(arg for arg in query.args if arg != "--raw-values"))


def largest(name: str, n: int, select: str, by: str, where: str = "", *, sql: str) -> Query:
    """Describe the n records with the largest first value of sql. The peers need no grouping for it."""
    order = f"ORDER BY {len(by.split(',')) + 1} DESC, {by} LIMIT {n}"
    text = f"SELECT {by}, {sql} FROM day WHERE {where or 'true'} {order}"
    return extend(on_day(name, select, by, where), f"--top={n}", sql=text)


def listed(name: str, table: str, columns: str, where: str) -> Query:
    args = ("dump", "{data}/" + table, "--raw-values", f"--columns={columns}", "--where", where)
    return Query(name, "day", args, f"SELECT {columns} FROM {table} WHERE {where.replace('&&', 'AND')}", (table,))


def joined(name: str, where: str, both: str = "true") -> Query:
    """Describe the slippage of the trades that where selects. both is its consequence for the quotes."""
    query = on_day(name, "count(), sum(px - q.bid)", where=where)
    trades = f"(FROM day WHERE {where.replace('&&', 'AND')})"
    quotes = f"(FROM day_quotes WHERE {both})"
    sql = f"SELECT count(), sum(px - bid) FROM {trades} ASOF LEFT JOIN {quotes} USING (sym, ts)"
    return replace(extend(query, "--asof=q={data}/day_quotes", "--on=sym", sql=sql), tables=("day", "day_quotes"))


def reconciled(name: str, copy: str) -> Query:
    args = ("reconcile", "{data}/day", "{data}/" + copy, "--key=trade", "--raw-values", "-q")
    sql = f"""
SELECT trade, l.seq, r.seq FROM day l FULL JOIN {copy} r USING (trade)
WHERE l.seq IS NULL OR r.seq IS NULL OR l.px != r.px OR l.qty != r.qty OR l.sym != r.sym OR l.side != r.side
ORDER BY l.seq NULLS LAST, r.seq"""
    return Query(name, "day", args, sql, ("day", copy), ("trade", "left_seq", "right_seq"), status=4)


def on_executions(name: str, select: str, by: str = "", where: str = "", *, sql: str = "") -> Query:
    return replace(aggregate(name, select, by, where, sql=sql, table="executions"), kind="broker")


def on_net(name: str, select: str, by: str = "", where: str = "", *, sql: str = "") -> Query:
    return net(on_executions(name, select, by, where, sql=sql))


def net(query: Query) -> Query:
    """Make the SQL of a query of executions apply the busts and corrections, as Ledger does."""
    return replace(query, sql=NET_EXECUTIONS + query.sql, option="--amendments=ignore", option_sql=query.sql)


def with_orders(name: str, where: str, new: str = f"kind == {NEW}") -> Query:
    """Describe the slippage of fills against their orders. An order is new once, so the peers use a plain join."""
    query = on_executions(name, "count(), sum(px - o.px)", where=where)
    fills = f"(FROM executions WHERE {where.replace('&&', 'AND')})"
    orders = f"(FROM executions WHERE {new.replace('&&', 'AND')})"
    sql = f'SELECT count(), sum(f.px - o.px) FROM {fills} f JOIN {orders} o USING ("order")'
    return net(extend(query, "--asof=o={data}/executions", "--on=order", f"--asof-where={new}", sql=sql))


def on_table(name: str, kind: str, table: str, command: str, *args: str, compared: str, sql: str) -> Query:
    args = (command, "{data}/" + table, "--raw-values", "-q", *args)
    return Query(name, kind, args, sql, (table,), tuple(compared.split(",")))


def report(name: str, command: str, *args: str, compared: str, sql: str) -> Query:
    return on_table(name, "broker", "executions", command, *args, compared=compared, sql=sql)


def amended(where: str, *fields: str) -> str:
    """Return SQL for the fills after amendments. It relies on this day's never changing a symbol or an account."""
    values = (f"coalesce(a.{f}, f.{f}) AS {f}" if f in ("px", "qty") else f"f.{f}" for f in fields)
    return f"""(
SELECT {", ".join(values)} FROM (FROM executions WHERE kind = {EXECUTE} AND flags = 0 AND {where}) f
LEFT JOIN (FROM executions WHERE flags != 0 AND {where}) a ON f.exec = a.ref WHERE a.flags IS DISTINCT FROM {BUST})"""


def candles(name: str, where: str) -> Query:
    fills = amended(where.replace("&&", "AND"), "ts", "px", "qty")
    sql = f"""
SELECT arg_min(px, ts), max(px), min(px), arg_max(px, ts), sum(qty)
FROM {fills} GROUP BY ts // {MINUTE} ORDER BY ts // {MINUTE}"""
    return report(name, "candles", "--every=1m", f"--where={where}", compared="open,high,low,close,volume", sql=sql)


def net_fills(name: str, where: str) -> Query:
    args = ("--amendments=apply", "--columns=seq,px,qty", f"--where=kind == {EXECUTE} && {where}")
    fills = amended(where.replace("&&", "AND"), "seq", "px", "qty")
    return report(name, "dump", *args, compared="seq,px,qty", sql=f"SELECT seq, px, qty FROM {fills} ORDER BY seq")


def last_reports(name: str, account: int) -> Query:
    args = ("--by=order", "--columns=seq,px,qty", f"--where=account == {account}")
    sql = f"""
SELECT max(seq), arg_max(px, seq), arg_max(qty, seq) FROM executions WHERE account = {account}
GROUP BY "order" ORDER BY 1"""
    return net(report(name, "latest", *args, compared="seq,px,qty", sql=sql))


def busy_intervals(name: str, by: str, every: int) -> Query:
    """Describe a search for the few intervals in which an account has traded much."""
    query = aggregate(name, "sum(qty)", by, f"kind == {EXECUTE}", every=every, table="executions")
    sql = query.sql.replace(" ORDER BY", f" HAVING sum(qty) > {BUSY_QUANTITY} ORDER BY")
    return net(replace(extend(query, f"--having=sum(qty) > {BUSY_SHARES}", sql=sql), kind="broker"))


def odd_orders(name: str) -> Query:
    """Describe a search for the few orders that have many fills, or a large quantity."""
    query = on_executions(name, TOTALS, "client", f"kind == {EXECUTE}")
    sql = query.sql.replace(" ORDER BY", f" HAVING count() > {MANY_FILLS} OR sum(qty) > {BUSY_QUANTITY} ORDER BY")
    return net(extend(query, f"--having=count() > {MANY_FILLS} || sum(qty) > {BUSY_SHARES}", sql=sql))


def on_tickets(query: Query) -> Query:
    return replace(query, kind="broker", tables=("tickets",))


def net_slippage(name: str) -> Query:
    """Describe the slippage of one symbol's fills after amendments, by account and weighted with the quantity."""
    query = on_executions(name, "sum((px - o.px) * qty) / sum(qty)", "account", f"kind == {EXECUTE} && sym == 40")
    fills = amended("sym = 40", "client", "account", "px", "qty")
    orders = f"(FROM executions WHERE kind = {NEW})"
    sql = f"""
SELECT f.account, sum((f.px - o.px)::HUGEINT * f.qty) / sum(f.qty)
FROM {fills} f JOIN {orders} o USING (client) GROUP BY 1 ORDER BY 1"""
    join = ("--asof=o={data}/executions", "--on=client", f"--asof-where=kind == {NEW}")
    return extend(query, *join, sql=sql)


def order_states(name: str, where: str, *args: str) -> Query:
    """The SQL groups by the sender's ID alone, and follows no replacements."""
    sql = f"""
SELECT "order", client, account, sym, side, px, qty, filled, greatest(qty - filled, 0), value / nullif(filled, 0),
  CASE WHEN filled >= qty THEN 'filled' WHEN filled > 0 THEN 'partial' ELSE 'open' END, entry, first_fill, latest
FROM (
  SELECT "order", any_value(client) client, max(account) account, max(sym) sym, max(side) side, min(seq) seq,
    max(if(kind = {NEW}, px, 0)) px, max(if(kind = {NEW}, qty, 0)) qty, sum(net) filled, sum(px::DOUBLE * net) AS value,
    min(ts) entry, min(if(net > 0, ts, NULL)) first_fill, max(changed) latest
  FROM (
    SELECT f.* REPLACE (coalesce(a.px, f.px) AS px), coalesce(a.ts, f.ts) changed,
      if(f.kind = {NEW} OR a.flags = {BUST}, 0, coalesce(a.qty, f.qty)) net
    FROM (FROM executions WHERE flags = 0) f LEFT JOIN (FROM executions WHERE flags != 0) a ON f.exec = a.ref)
  GROUP BY "order")
WHERE {where} ORDER BY seq"""
    compared = "order,client,account,sym,side,px,qty,filled,open,avg_px,status,entry_ts,first_fill_ts,last_ts"
    return replace(report(name, "orders", *args, compared=compared, sql=sql), kind="orders")


def reported_orders(name: str, kind: str, having: str, *args: str) -> Query:
    """Describe the list of a program's orders. The SQL takes each order's last report, and looks for no repeats."""
    sql = f"""
SELECT order_id, max(sym), max(side), arg_max(order_px, seq), arg_max(order_qty, seq) qty, max(cum_qty) filled,
  qty - filled, sum(last_px::DOUBLE * last_qty) / nullif(filled, 0),
  CASE WHEN filled >= qty THEN 'filled' WHEN filled > 0 THEN 'partial' ELSE 'open' END,
  min(ts), min(if(last_qty > 0, ts, NULL)), max(ts)
FROM program_reports GROUP BY order_id HAVING {having} ORDER BY min(seq)"""
    compared = "order,sym,side,px,qty,filled,open,avg_px,status,entry_ts,first_fill_ts,last_ts"
    return on_table(name, kind, "program_reports", "orders", *args, compared=compared, sql=sql)


def logged_orders(name: str, kind: str, where: str, having: str, *args: str) -> Query:
    """Describe the list of a FIX log's orders. The SQL groups by the sender's ID alone, and reads no totals."""
    sql = f"""
SELECT "order", any_value(client), max(account), max(sym), max(side), max(if(kind = {NEW}, px, 0)),
  max(if(kind = {NEW}, qty, 0)) size, sum(if(kind = {NEW}, 0, qty)) filled, size - filled,
  sum(if(kind = {NEW}, 0, px::DOUBLE * qty)) / nullif(filled, 0),
  CASE WHEN filled >= size THEN 'filled' WHEN filled > 0 THEN 'partial' ELSE 'open' END,
  min(ts), min(if(kind = {NEW}, NULL, ts)), max(ts)
FROM drop_copy WHERE {where} GROUP BY "order" HAVING {having} ORDER BY min(seq)"""
    compared = "order,client,account,sym,side,px,qty,filled,open,avg_px,status,entry_ts,first_fill_ts,last_ts"
    return on_table(name, kind, "drop_copy", "orders", *args, compared=compared, sql=sql)


def closing_turnover(name: str) -> Query:
    """Describe a search for the accounts and symbols that have most of their turnover in the last half hour."""
    late, whole = f"sum(if(ts >= {LAST_HALF_HOUR}, px * qty, 0))", "sum(px * qty)"
    query = on_executions(name, f"{late}, {whole}", "account,sym", f"kind == {EXECUTE}")
    having = f"{late} / {whole} > 0.5"
    sql = query.sql.replace(" ORDER BY", f" HAVING {having} ORDER BY").replace("px * qty", "px::HUGEINT * qty")
    return net(extend(query, f"--having={having}", sql=sql))


def fill_delays(name: str) -> Query:
    """Describe the time from an order to each of its fills, by session."""
    select = "count(), median(ts - o.ts), max(ts - o.ts)"
    query = aggregate(name, select, "session", f"kind == {EXECUTE}", table="drop_copy")
    sql = f"""
SELECT f.session, count(), median(f.ts - o.ts), max(f.ts - o.ts)
FROM (FROM drop_copy WHERE kind = {EXECUTE}) f JOIN (FROM drop_copy WHERE kind = {NEW}) o USING ("order")
GROUP BY 1 ORDER BY 1"""
    join = ("--asof=o={data}/drop_copy", "--on=order", f"--asof-where=kind == {NEW}")
    return replace(extend(query, *join, sql=sql), kind="broker")


def typed(name: str, table: str, select: str, by: str, where: str, *, sql: str, sql_where: str) -> Query:
    """Describe an aggregate as users type it, so that its time includes the checks of meanings."""
    text = aggregate(name, sql, by, sql_where, table=table).sql
    args = ("query", "{data}/" + table, "-s", select, "--by", by, "--where", where)
    return Query(name, "typed", args, text, (table,))


def typed_on_fills(name: str, select: str, by: str, where: str, *, sql: str) -> Query:
    in_words, in_codes = f'kind == "execute" && {where}', f"kind == {EXECUTE} && {where}"
    return net(typed(name, "executions", select, by, in_words, sql=sql, sql_where=in_codes))


TOTALS = "count(), sum(qty)"
NET_EXECUTIONS = f"""
WITH stored AS NOT MATERIALIZED (FROM executions), executions AS NOT MATERIALIZED (
  SELECT f.* REPLACE (coalesce(a.px, f.px) AS px, coalesce(a.qty, f.qty) AS qty)
  FROM (FROM stored WHERE kind = {EXECUTE} AND flags = 0) f LEFT JOIN (FROM stored WHERE flags != 0) a ON f.exec = a.ref
  WHERE a.flags IS DISTINCT FROM {BUST}
  UNION ALL FROM stored WHERE kind = {NEW})
"""
LATENCIES = "quantile(ts - venue_ts, 0.5), quantile(ts - venue_ts, 0.99), quantile(ts - venue_ts, 0.999)"
LATENCIES_SQL = """
SELECT venue, q[1], q[2], q[3]
FROM (SELECT venue, quantile_cont(ts - venue_ts, [0.5, 0.99, 0.999]) AS q FROM day GROUP BY venue) ORDER BY venue"""
LOT_QUANTILE = "quantile_cont(qty, 0.75)"
CHEAP = f"paid < {CHEAP_PRICE}"
VWAP = "sum(px*qty)/sum(qty)"

TWAP_SQL = """
SELECT sym, sum(px::DOUBLE * held) / sum(held)
FROM (SELECT sym, px, lead(ts) OVER (PARTITION BY sym ORDER BY ts) - ts AS held FROM trades)
GROUP BY sym ORDER BY sym"""

POSITIONS_SQL = """
SELECT account, sym, sum(bought) FROM (
    SELECT taker_acct AS account, sym, if(side = 0, qty, -qty) AS bought FROM trades
    UNION ALL SELECT maker_acct, sym, if(side = 0, -qty, qty) FROM trades)
GROUP BY account, sym ORDER BY account, sym"""

BOOK_SQL = f"""
WITH levels AS (
    SELECT sym, side, px, sum(qty) AS size,
        row_number() OVER (PARTITION BY sym, side ORDER BY if(side = 0, -px, px)) AS level
    FROM orders ANTI JOIN (SELECT "order" FROM orders WHERE kind = 3 AND ts < {BOOK_TIME}) USING ("order")
    WHERE kind = 1 AND ts < {BOOK_TIME} GROUP BY sym, side, px QUALIFY level <= 10)
SELECT sym, level, max(size) FILTER (side = 0), max(px) FILTER (side = 0),
    max(px) FILTER (side = 1), max(size) FILTER (side = 1)
FROM levels GROUP BY sym, level ORDER BY sym, level"""

# A program may store a report twice, so the SQL too takes one fill for each total of an order.
REPORTED_FILLS = """(
SELECT DISTINCT ON (order_id, cum_qty) ts, sym, side, last_px, last_qty FROM program_reports WHERE last_qty > 0)"""

FILLS_SQL = "SELECT seq, ts, px, qty, taker, maker, sym, side, flags FROM fills"

WITH_DEFAULTS = [
    by_symbol(aggregate("total", "sum(qty), min(px), max(px)")),
    aggregate("by-2-u8", TOTALS, "side"),
    aggregate("by-200-u16", TOTALS, "sym", table="fills"),
    aggregate("by-100k-u32", TOTALS, "contract"),
    aggregate("by-1m-u32", TOTALS, "taker", table="fills"),
    aggregate("by-1m-u64", TOTALS, "dense"),
    aggregate("by-1m-sparse", TOTALS, "sparse"),
    aggregate("by-skewed", TOTALS, "skewed"),
    aggregate("by-account-sym", TOTALS, "taker_acct,sym"),
    aggregate("by-three-keys", TOTALS, "sym,venue,side"),
    extend(
        aggregate("top-of-4m", "sum(qty)", "parent"),
        "--top=10",
        sql="SELECT parent, sum(qty) FROM trades GROUP BY 1 ORDER BY 2 DESC, 1 LIMIT 10",
    ),
    aggregate("four-by-sym", "sum(qty), min(px), max(px), avg(px)", "sym"),
    aggregate("vwap-by-sym", "vwap(px,qty)", "sym", sql=VWAP),
    aggregate("latest-by-sym", "latest(px)", "sym", sql="arg_max(px, ts)"),
    aggregate("stddev-by-sym", "stddev(px)", "sym"),
    aggregate("distinct-1m", "distinct(dense)", sql="count(DISTINCT dense)"),
    aggregate("distinct-sparse", "distinct(sparse)", sql="count(DISTINCT sparse)"),
    aggregate("distinct-by-sym", "distinct(taker_acct)", "sym", sql="count(DISTINCT taker_acct)"),
    aggregate("where-0.1pct", TOTALS, where="taker_acct == 7"),
    aggregate("where-50pct", TOTALS, where="qty > 5000"),
    aggregate("where-99pct-by-sym", TOTALS, "sym", "qty > 100"),
    aggregate("where-and-or", TOTALS, where="(side == 0 && px > 1500000) || qty < 500"),
    aggregate("where-hour-by-sym", TOTALS, "sym", f"ts >= {SINCE} && ts < {UNTIL}"),
    aggregate("in-5", TOTALS, where=f"sym in {FEW_SYMBOLS}"),
    aggregate("in-1000-dense", TOTALS, where=f"dense in {DENSE_IDS}"),
    aggregate("in-1000-sparse", TOTALS, where=f"sparse in {SPARSE_IDS}"),
    aggregate("every-second", TOTALS, every=SECOND),
    aggregate("every-minute-by-sym", "first(px), max(px), min(px), last(px)", "sym", every=MINUTE),
    aggregate("sum-difference", "sum(px - qty)"),
    aggregate("latency-by-venue", "avg(ts - venue_ts), max(ts - venue_ts)", "venue"),
    aggregate("ratio-by-sym", VWAP, "sym"),
    aggregate("where-fields", TOTALS, where="taker_acct == maker_acct"),
    aggregate("where-bits", TOTALS, where="flags & 4 != 0"),
    extend(
        aggregate("having", TOTALS, "dense"),
        "--having=count() > 10",
        sql=f"SELECT dense, {TOTALS} FROM trades GROUP BY 1 HAVING count() > 10 ORDER BY 1",
    ),
    by_symbol(aggregate("median", "median(px)")),
    aggregate("quantile-by-sym", "quantile(px, 0.99)", "sym", sql="quantile_cont(px, 0.99)"),
    extend(aggregate("twap-by-sym", "twap(px)", "sym"), sql=TWAP_SQL),
    by_symbol(aggregate("latest-price", "latest(px)", sql="arg_max(px, ts)")),
    by_symbol(aggregate("first-last-by-1m", "first(px), last(px)", "dense")),
    by_symbol(
        aggregate("times-by-100k", "earliest(px), latest(qty)", "contract", sql="arg_min(px, ts), arg_max(qty, ts)")
    ),
    by_symbol(aggregate("median-by-100k", "median(px)", "contract")),
    aggregate("distinct-by-1m", "distinct(sym)", "dense", sql="count(DISTINCT sym)"),
    aggregate("buys-by-sym", "sum(if(side == 0, qty, 0))", "sym"),
    aggregate("sum-absolute", "sum(abs(px - 1500000))"),
    aggregate("where-product", TOTALS, where="px * qty > 10000000000"),
    Query(
        "latest-record-100k",
        "latest",
        ("dump", "{data}/trades", "--raw-values", "--latest-by=contract", "--columns=seq,ts,contract,px,qty"),
        "SELECT seq, ts, contract, px, qty FROM trades"
        " WHERE seq IN (SELECT max(seq) FROM trades GROUP BY contract) ORDER BY seq",
    ),
    Query(
        "asof",
        "asof",
        ("query", "{data}/trades", "--raw-values", "--asof", "q={data}/quotes", "--on=sym", "-s", "sum(px - q.bid)"),
        "SELECT sum(px - bid) FROM trades ASOF JOIN quotes USING (sym, ts)",
        ("trades", "quotes"),
    ),
    Query("dump-csv", "export", ("dump", "{data}/fills"), FILLS_SQL, ("fills",)),
    Query(
        "dump-integers",
        "export",
        ("dump", "{data}/orders", "--raw-values"),
        'SELECT seq, ts, px, qty, account, client, "order", sym, kind, side FROM orders',
        ("orders",),
    ),
    Query("parquet", "export", ("export", "{data}/fills", "-o", "{out}"), FILLS_SQL, ("fills",), suffix="parquet"),
    Query(
        "positions",
        "replay",
        ("positions", "{data}/trades", "--raw-values"),
        POSITIONS_SQL,
        compared=("account", "sym", "quantity"),
    ),
    Query(
        "book",
        "replay",
        ("book", "{data}/orders", "--raw-values", f"--until={BOOK_TIME}ns"),
        BOOK_SQL,
        ("orders",),
        compared=("sym", "level", "bid_qty", "bid_px", "ask_px", "ask_qty"),
    ),
    find("id-find-char24", "exec_id", WANTED_ID),
    find("id-find-uuid", "exec_uuid", WANTED_UUID),
    by_id("id-by-char24", "order_id"),
    by_id("id-by-uuid", "order_uuid"),
    largest("day-largest", 10, "max(qty)", "seq", sql="qty"),
    largest("day-largest-value", 100, "first(px * qty), first(px)", "ts,seq,sym", "side == 0", sql="px * qty, px"),
    largest("day-largest-by-id", 1000, "max(ts - venue_ts)", "trade", sql="ts - venue_ts"),
    joined("day-asof-account", "taker_acct == 400"),
    joined("day-asof-symbol", "sym == 40", "sym == 40"),
    joined("day-asof-large", "qty > 1000"),
    joined("day-asof-minutes", f"ts >= {BOOK_TIME}"),
    listed("day-list-account", "day", "seq,ts,px,qty,sym,side", "taker_acct == 400"),
    listed("day-list-large", "day", "seq,ts,px,qty,trade,taker_acct,maker_acct,sym,venue,side", "qty > 5000"),
    listed("day-list-symbol", "day", "ts,px,qty", "sym == 40 && qty >= 300"),
    on_day("day-self-trades", TOTALS, where="taker_acct == maker_acct"),
    on_day("day-late", TOTALS, "venue", "ts - venue_ts > 5000000"),
    listed("day-crossed", "day_quotes", "ts,sym,bid,ask", "bid >= ask"),
    rounded("day-fee-per-share", "fee / qty"),
    rounded("day-fee-rate", "10000 * fee / (px * qty)"),
    reconciled("day-reconcile", "same_copy"),
    reconciled("day-reconcile-late", "late_copy"),
    reconciled("day-reconcile-shuffled", "shuffled_copy"),
    extend(on_day("day-latencies", LATENCIES, "venue"), sql=LATENCIES_SQL),
    on_day("day-median-latency", "median(ts - venue_ts)", "venue"),
    on_day("day-round-lots", TOTALS, where="qty % 100 == 0"),
    with_orders("broker-join-account", f"kind == {EXECUTE} && account == 40"),
    with_orders("broker-join-all", f"kind == {EXECUTE}"),
    with_orders("broker-join-one-symbol", f"kind == {EXECUTE} && sym == 40", f"kind == {NEW} && sym == 40"),
    candles("broker-candles", "sym == 40"),
    candles("broker-last-candles", RECENT),
    report(
        "broker-positions",
        "positions",
        "--where=account == 40",
        compared="sym,quantity",
        sql="SELECT sym, sum(if(side = 0, qty, -qty))"
        f" FROM {amended('account = 40', 'sym', 'side', 'qty')} GROUP BY sym ORDER BY sym",
    ),
    order_states("orders", "true"),
    replace(order_states("orders-open", "filled < qty", "--open"), kind="open"),
    reported_orders("program-orders", "orders", "true"),
    reported_orders("program-open", "open", "filled < qty", "--open"),
    on_table(
        "program-positions",
        "netting",
        "program_reports",
        "positions",
        compared="sym,quantity",
        sql=f"SELECT sym, sum(if(side = 0, last_qty, -last_qty)) FROM {REPORTED_FILLS} GROUP BY sym ORDER BY sym",
    ),
    on_table(
        "program-candles",
        "candles",
        "program_reports",
        "candles",
        "--every=1m",
        "--by=sym",
        compared="sym,open,high,low,close,volume",
        sql="SELECT sym, arg_min(last_px, ts), max(last_px), min(last_px), arg_max(last_px, ts), sum(last_qty)"
        f" FROM {REPORTED_FILLS} GROUP BY ts // {MINUTE}, sym ORDER BY ts // {MINUTE}, sym",
    ),
    logged_orders("fix-orders", "orders", "true", "true"),
    logged_orders("fix-open", "open", "true", "filled < size", "--open"),
    logged_orders("fix-account", "orders", "account = 40", "true", "--where=account == 40"),
    on_table(
        "fix-positions",
        "replay",
        "drop_copy",
        "positions",
        compared="account,sym,quantity",
        sql="SELECT account, sym, sum(if(side = 0, qty, -qty))"
        f" FROM drop_copy WHERE kind = {EXECUTE} GROUP BY ALL ORDER BY ALL",
    ),
    on_table(
        "broker-logged-positions",
        "broker",
        "drop_copy",
        "positions",
        "--where=account == 40",
        compared="sym,quantity",
        sql="SELECT sym, sum(if(side = 0, qty, -qty))"
        f" FROM drop_copy WHERE kind = {EXECUTE} AND account = 40 GROUP BY sym ORDER BY sym",
    ),
    closing_turnover("broker-closing-turnover"),
    fill_delays("broker-fill-delays"),
    net_fills("broker-net-fills", "account == 40"),
    net_fills("broker-last-fills", RECENT),
    on_net(
        "broker-bought-sold",
        "sum(if(side == 0, qty, 0)), sum(if(side == 1, qty, 0))",
        "account,sym",
        f"kind == {EXECUTE}",
    ),
    extend(
        on_executions("broker-net-median", "median(qty)", where=f"kind == {EXECUTE}"),
        sql=f"SELECT median(qty) FROM {amended('true', 'qty')}",
    ),
    extend(
        on_executions("broker-net-medians", "median(qty)", "sym", f"kind == {EXECUTE}"),
        sql=f"SELECT sym, median(qty) FROM {amended('true', 'sym', 'qty')} GROUP BY sym ORDER BY sym",
    ),
    on_net(
        "broker-notionals",
        "sum(if(side == 0, px * qty, 0)), sum(px * qty)",
        "account,sym",
        f"kind == {EXECUTE}",
        sql="sum(if(side = 0, px::HUGEINT * qty, 0)), sum(px::HUGEINT * qty)",
    ),
    busy_intervals("broker-busy-minutes", "account,sym", MINUTE),
    busy_intervals("broker-busy-seconds", "account,side", 5 * SECOND),
    odd_orders("broker-odd-orders"),
    with_orders("broker-join-desk", f"kind == {EXECUTE} && account in [5, 6, 7]"),
    on_net(
        "broker-morning-value",
        f"sum(if(ts < {UNTIL}, px * qty, 0))",
        "sym",
        f"kind == {EXECUTE}",
        sql=f"sum(if(ts < {UNTIL}, px::HUGEINT * qty, 0))",
    ),
    report(
        "broker-blocks",
        "dump",
        "--columns=seq,exec,account,px,qty",
        f"--where=qty > {BLOCK_SHARES}",
        compared="seq,exec,account,px,qty",
        sql=f"SELECT seq, exec, account, px, qty FROM executions WHERE qty > {BLOCK_QUANTITY}",
    ),
    on_tickets(aggregate("broker-lot-quantiles", "quantile(qty, 0.75)", "desk", sql=LOT_QUANTILE, table="tickets")),
    on_tickets(aggregate("broker-desk-pairs", TOTALS, "desk,contract", table="tickets")),
    on_tickets(
        Query(
            "broker-named-list",
            "broker",
            ("dump", "{data}/tickets", "--columns=seq,trader,qty", "--where=contract < 100"),
            "SELECT seq, trader, qty FROM tickets WHERE contract < 100",
        )
    ),
    net_slippage("broker-net-slippage"),
    last_reports("broker-last-reports", 40),
    last_reports("broker-busy-reports", 2),
    replace(
        report(
            "broker-http-fills",
            "dump",
            "--amendments=apply",
            "--columns=seq,exec,px,qty",
            f"--where=kind == {EXECUTE} && side == 0",
            compared="seq,exec,px,qty",
            sql=f"SELECT seq, exec, px, qty FROM {amended('side = 0', 'seq', 'exec', 'px', 'qty')} ORDER BY seq",
        ),
        url="executions/records?format=csv&raw=true&amendments=apply&columns=seq,exec,px,qty&where="
        + quote(f"kind == {EXECUTE} && side == 0"),
    ),
    net(
        extend(
            on_executions("broker-join-symbol", "count(), sum(px - o.px)", where=f"kind == {EXECUTE}"),
            "--asof=o={data}/executions",
            "--on=sym",
            f"--asof-where=kind == {NEW}",
            sql=f"SELECT count(), sum(f.px - o.px) FROM (FROM executions WHERE kind = {EXECUTE}) f"
            f" ASOF LEFT JOIN (FROM executions WHERE kind = {NEW}) o USING (sym, ts)",
        )
    ),
    report(
        "broker-lifecycle",
        "lifecycle",
        WANTED_ORDER,
        compared="seq,px,qty",
        sql=f"""SELECT seq, px, qty FROM executions WHERE "order" = '{WANTED_ORDER}' OR client = '{WANTED_ORDER}'""",
    ),
    report(
        "broker-1000-ids",
        "dump",
        "--columns=seq,qty",
        f"--where=exec in {json.dumps(WANTED_EXECS)}",
        compared="seq,qty",
        sql=f"SELECT seq, qty FROM executions WHERE exec IN {tuple(WANTED_EXECS)} ORDER BY seq",
    ),
    Query(
        "broker-reconcile",
        "broker",
        ("reconcile", "{data}/executions", "{data}/statement", "--raw-values", "-q"),
        f"SELECT exec, l.seq, r.seq FROM {amended('true', 'seq', 'exec', 'qty')} l FULL JOIN statement r USING (exec)"
        " WHERE l.qty IS DISTINCT FROM r.qty ORDER BY l.seq NULLS LAST, r.seq",
        ("executions", "statement"),
        ("exec", "left_seq", "right_seq"),
        status=4,
    ),
    on_net("broker-by-order", TOTALS, "client", ALL_KINDS),
    net(
        extend(
            on_executions("broker-top-orders", "sum(qty)", "client", ALL_KINDS),
            "--top=10",
            sql="SELECT client, sum(qty) FROM executions GROUP BY 1 ORDER BY 2 DESC, 1 LIMIT 10",
        )
    ),
    on_net("broker-distinct", "distinct(exec)", sql="count(DISTINCT exec)"),
    on_net("broker-account-orders", "distinct(client)", "account", sql="count(DISTINCT client)"),
    typed_on_fills("typed-volume", "sum(qty)", "sym", "flags == 0", sql="sum(qty) / 1e8"),
    typed_on_fills("typed-account", "count(), sum(qty)", "sym", "account == 40", sql="count(), sum(qty) / 1e8"),
    typed_on_fills("typed-highs", "max(px)", "sym", "flags == 0", sql="max(px) / 1e8"),
    typed_on_fills("typed-average", "avg(px)", "account", "sym == 40", sql="avg(px) / 1e8"),
    typed("typed-trades", "own_fills", "sum(qty)", "sym", "qty > 0", sql="sum(qty)", sql_where="qty > 0"),
    typed("typed-words", "stated", "sum(size)", "ticker", "way == buy", sql="sum(size)", sql_where="way == 1"),
    typed("typed-nulls", "stated", "avg(paid)", "ticker", CHEAP, sql="avg(paid)", sql_where=f"paid != 0 && {CHEAP}"),
    typed("typed-absent", "stated", "count()", "ticker", "paid is null", sql="count()", sql_where="paid == 0"),
]

QUERIES = with_variants(WITH_DEFAULTS)
