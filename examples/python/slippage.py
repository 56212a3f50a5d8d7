"""Plots what the takers of the demo's day paid, and how the price moved after their fills.

    make demo
    bin/ledgerctl serve data/demo &           # names the file that has its token
    pip install './python[sql]' matplotlib
    LEDGER_TOKEN=$(cat FILE) python examples/python/slippage.py   # writes slippage.png

Each "# %%" starts a cell, for editors and notebooks that run them.
"""

# %% Both streams are pinned, so that the two charts describe the same fills.
import os

import duckdb
import ledger_client
from matplotlib.figure import Figure

client = ledger_client.connect(os.environ.get("LEDGER_NODES", "127.0.0.1:7481"), token=os.environ["LEDGER_TOKEN"])
db = duckdb.connect()
db.sql("set asof_loop_join_threshold = 0")  # or DuckDB takes a dataset for tiny, and compares all pairs
db.register("fills", client.stream("fills").dataset().snapshot())
db.register("quotes", client.stream("quotes").dataset().snapshot())

# Times are joined in nanoseconds, and of quotes with one time the last counts. An empty side has the price 0.
db.sql("""
    create view mids as
    select sym, ts_ns, (bid_px + ask_px) / 2 as mid from quotes where bid_px > 0 and ask_px > 0
    qualify seq = max(seq) over (partition by sym, ts_ns)
""")
db.sql("create view taken as select sym, ts, ts_ns, px, qty, if(side = 'buy', 1, -1) as direction from fills")

# %% Slippage is the distance from the mid to the fill's price. It is positive when the taker pays.
slippage = db.sql("""
    select strftime(time_bucket(interval 30 minute, ts) at time zone 'America/New_York', '%H:%M') as period,
           100 * sum(direction * (px - mid) * qty) / sum(qty) as cents
    from taken asof join mids using (sym, ts_ns)
    group by period order by period
""").fetchall()

# %% A markout is the taker's gain if the position is valued at a later mid.
markouts = db.sql("""
    select seconds, 100 * sum(direction * (mid - px) * qty) / sum(qty) as cents
    from (select *, ts_ns + seconds * 1_000_000_000::bigint as later
          from taken, unnest([0, 1, 2, 5, 10, 30, 60]) as horizons(seconds)) as shifted
    asof join mids on mids.sym = shifted.sym and mids.ts_ns <= later
    group by seconds order by seconds
""").fetchall()

# %% The charts.
figure = Figure(figsize=(11, 4), layout="constrained")
left, right = figure.subplots(1, 2)
left.bar([period for period, _ in slippage], [cents for _, cents in slippage])
left.set(title="Slippage from the mid", xlabel="New York time", ylabel="cents per share")
left.tick_params(axis="x", rotation=60)
right.plot([seconds for seconds, _ in markouts], [cents for _, cents in markouts], marker="o")
right.axhline(0, color="gray", linewidth=0.5)
right.set(title="The taker's markout", xlabel="seconds after the fill", ylabel="cents per share")
figure.savefig("slippage.png")
client.close()
