"""Uses what the Python package gained in 745f641c, and prints what it sees."""

import importlib.util
import sys
from datetime import date
from pathlib import Path

import ledger_client

client = ledger_client.connect(sys.argv[1], token=Path("token").read_text())

# An ISO time, a date and integer IDs, without the fields that have defaults.
executions = client.create("py-executions", shape="execution", capacity=16)
fill = {"ts": "2026-10-13T15:00:00Z", "day": date(2026, 10, 13), "kind": "execute", "exec": 1, "order": 7}
executions.append([{**fill, "sym": "ACME", "side": "buy", "px": 10, "qty": 3}])
print("short forms", list(executions.read()))
print("batch_max", executions.batch_max)

print("net find", client.stream("ruled").find("exec", ["V4", "V5"], amendments="apply"))
lots = client.stream("charged").query("positions", fees="fee", lots=True)
print("lots", [list(row.items())[:12] for row in lots])  # a release may add columns

if importlib.util.find_spec("pyarrow"):
    copy = client.create("py-streamed", executions.schema, capacity=16)
    print("Arrow stream", copy.append_table(executions.dataset().scanner().to_reader(), exported=True))
    print("streamed", list(copy.read()))
client.close()
