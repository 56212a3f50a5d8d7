"""Uses what the Python package gained in 14d280ed, and prints what it sees."""

import importlib.util
import sys
from pathlib import Path

import ledger_client

client = ledger_client.connect(sys.argv[1], token_file=Path("token"))
coded = client.stream("coded")
coded.append([(4_000_000_000, "AAA", None, 0, "sell")])
print("stored", [(record["paid"], record["way"]) for record in coded.read(raw=True)])

if all(importlib.util.find_spec(module) for module in ("pyarrow", "duckdb")):
    print("nulls", coded.read().to_arrow()["paid"].to_pylist())
    print("words", client.sql("select way, count(paid) from coded group by way order by way").rows)
client.close()
