"""Uses what the Python package gained in 4aa0460, and prints what it sees."""

import importlib.util
import sys
import uuid
from datetime import datetime, timezone
from decimal import Decimal
from pathlib import Path

import ledger_client

client = ledger_client.connect(sys.argv[1], token=Path("token").read_text())
noon = datetime(2026, 10, 12, 12, tzinfo=timezone.utc)

fields = "id:uuid client_order_id:char24 account:u16 px:i64:2"
orders = client.create("py-orders", fields, capacity=16, learn=["account"])
print("exists", client.create("py-orders", fields, exist_ok=True).schema)
print("created set", client.create("py-set", shape="quote", capacity=16, partitions=2, key="sym").partition_count())

orders.append([(noon, uuid.UUID(int=7), "DESK-1", "A1", Decimal("1.25")), (noon, None, "DESK-2", "A2", 2)])
print("IDs", list(orders.read(where='client_order_id in ["DESK-1", "DESK-2"]')))
print("by ID", list(orders.query(select="max(px) as high", by="client_order_id")))
with orders.tail(last=2) as tail:
    next(tail)
    cursor = tail.cursor
with orders.tail(resume=cursor) as tail:
    print("resumed", next(tail))

print("structs", list(client.stream("go-orders").read()))
print("executions", list(client.stream("executions").read()))
state = client.stream("state")
print("compacted", list(state.read()))
cache = state.consumer("python")
for step in range(2):
    with cache.tail() as tail:
        cache.commit(next(tail)["seq"] + 1)
    print("consumer of a base file", step, cache.position())

if importlib.util.find_spec("pyarrow"):
    from pyarrow import compute

    print("portable", orders.read().to_arrow(portable=True).to_pylist())
    print("dataset", orders.dataset().to_table().to_pylist())
    selected = orders.dataset().to_table(columns=["client_order_id", "px"], filter=compute.field("account") == "A2")
    print("columns", selected.to_pylist())
    print("rows of a set", client.stream("set").dataset().count_rows())
client.close()
