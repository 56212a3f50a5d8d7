"""Uses what the Python package gained in 1c7f03e6, and prints what it sees."""

import importlib.util
import sys
from pathlib import Path

import ledger_client

client = ledger_client.connect(sys.argv[1], token_file=Path("token"))
charged = client.stream("charged")
print("batches", [record for batch in charged.read().batches() for record in batch])

if all(importlib.util.find_spec(module) for module in ("pyarrow", "pandas", "duckdb")):
    print("names", charged.read().to_pandas(names=True)["side"].tolist())
    totals = client.sql("select sym, sum(qty) as qty from charged where qty > ? group by sym order by sym", [0])
    print("SQL", totals.to_arrow().to_pylist())
client.close()
