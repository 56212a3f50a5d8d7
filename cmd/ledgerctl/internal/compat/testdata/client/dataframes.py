"""Uses what the Python package gained in 6968b905, and prints what it sees."""

import importlib.util
import sys
from datetime import date
from pathlib import Path

import ledger_client

client = ledger_client.connect(sys.argv[1], token=Path("token").read_text())
charged = client.stream("charged")
print("newest", list(charged.read(since=date(2026, 10, 13), reverse=True, limit=1)))

named = client.create("py-named", charged.schema, capacity=16, learn=["account", "sym"])
named.declare("account", ["alice"])
named.declare("sym", ["ACME"])
with named.producer("gateway") as producer:
    sale = {"ts": "2026-10-13T15:00:00Z", "account": "alice", "sym": "ACME", "side": "sell"}
    producer.append([{**sale, "px": 10, "qty": 3, "fee": 1}])
    print("last record", producer.last_record())

if all(importlib.util.find_spec(module) for module in ("pyarrow", "pandas", "polars")):
    columns = ["account", "side", "px", "qty"]
    print("pandas", charged.read().to_pandas(floats=True)[columns].to_dict("records"))
    print("Polars", charged.read().to_polars(floats=True).select(columns).to_dicts())
client.close()
