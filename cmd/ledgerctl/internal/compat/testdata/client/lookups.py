"""Uses what the Python package gained in c68f28e3, and prints what it sees."""

import importlib.util
import sys
from datetime import datetime, timezone
from pathlib import Path

import ledger_client

client = ledger_client.connect(sys.argv[1], token=Path("token").read_text())
noon = datetime(2026, 10, 12, 12, tzinfo=timezone.utc)

orders = client.create("py-declared", "id:char16 account:u16 qty:i32", capacity=16, learn=["account"])
print("declared", list(orders.read(where='account == "A1"')))
orders.append([(noon, "DESK-1", "A1", 1), (noon, "it's \"2\"", "", 2), (noon, "DESK-3", None, 3)])
print("found", orders.find("id", ["DESK-3", *(f"OTHER-{i}" for i in range(1000))]))
print("parameters", list(orders.read(where="id == ? && qty > ?", params=["it's \"2\"", 1])))
print("no string", list(orders.read(where='account == ""')))

executions = client.stream("ruled")
print("net fills", list(executions.read(amendments="apply")))
print("net query", list(executions.query(select="sum(qty) as volume", by="sym", amendments="apply")))
print("in money", list(executions.query("positions", instruments=Path("instruments.csv"))))

if importlib.util.find_spec("pyarrow"):
    copy = client.create("py-copy", orders.schema, capacity=16)
    print("table", copy.append_table(orders.dataset()), list(copy.read()))
    net = executions.dataset(where="sym == ?", params=["ESZ6"], amendments="apply", decimals="duckdb")
    print("net dataset", net.to_table(columns=["exec", "px", "qty"]).to_pylist())
client.close()
