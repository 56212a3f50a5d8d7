"""Uses the streams of the compatibility tests through the Python package, and prints what it sees."""

import sys
import uuid
from decimal import Decimal
from pathlib import Path

import ledger_client

client = ledger_client.connect(sys.argv[1], token=Path("token").read_text())

altered = client.stream("altered", schema="ns sym:u16 qty:i32")
print("versions", len(altered.versions))
print("append", altered.append([(9, "PY", 4)]))
with altered.producer(uuid.UUID(int=1), takeover=True) as producer:
    pending = producer.submit([(10, "AAA", 5)])
print("producer", pending.result(), producer.last_batch)
print("newest version", list(client.stream("altered", schema="ns sym:u16 size:i64 fee:u8").read(where="size > 1")))

risk = altered.consumer("python")
with risk.tail() as tail:
    risk.commit(next(tail)["seq"] + 1)
print("consumer", risk.position())

parts = client.stream("set")
parts.append_by_key([(20 + i, name, Decimal("1.25"), i) for i, name in enumerate(["AAA", "BBB", "PY"])])
print("partitions", list(parts.read()))
print("query", list(parts.query(select="sum(qty) as volume, max(px) as high", by="sym")))
print("candles", list(client.stream("trades").query("candles", every="1m")))
print("signed", list(client.stream("signed").read()))
client.close()
