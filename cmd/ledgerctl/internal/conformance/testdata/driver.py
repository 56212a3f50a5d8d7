"""Runs the Python cells of the conformance suite. The arguments are the nodes and the token.

Each line of input is a JSON string with an expression, whose value is an iterable of records. Each line of output
is a JSON object with the records as the CLI would print them, the gaps, and the error or the reason to skip.
"""

import csv
import importlib.util
import json
import sys
from collections.abc import Callable, Iterable, Iterator
from datetime import UTC, datetime, timedelta
from decimal import Decimal
from itertools import islice
from typing import Any

import ledger_client
from ledger_client import GapError, Reader, Stream

Record = dict[str, Any]

NODES, TOKEN = sys.argv[1:]
client = ledger_client.connect(NODES, token=TOKEN)
gaps: list[GapError] = []
gap = gaps.append


def stream(name: str = "s") -> Stream:
    """Opens a stream in its newest version, as the other front ends do."""
    return client.stream(name, schema=str(client.stream(name).versions[-1]))


def partitions(s: Stream) -> list[Stream]:
    return [s.partition(i) for i in range(s.partition_count())] or [s]


def second(n: int) -> datetime:
    return datetime(2020, 1, 6, 10, tzinfo=UTC) + timedelta(seconds=n)


def pages(s: Stream, size: int) -> Iterator[Record]:
    """Reads each page with a new reader, from the cursor of the one before."""
    cursor = None
    while True:
        with s.read(resume=cursor, on_gap=gap) as reader:
            page = list(islice(reader, size))
            cursor = reader.cursor
        yield from page
        if len(page) < size:
            return


def arrow(reader: Reader, batches: bool = False) -> list[Record]:
    if not importlib.util.find_spec("pyarrow"):
        raise NotImplementedError("pyarrow is not installed")
    tables = reader.arrow_batches(names=False) if batches else [reader.to_arrow(names=False)]
    return [record for table in tables for record in table.to_pylist()]


def book_from_opening(s: Stream) -> Iterable[Record]:
    state = s.query("book", records="events", partial=True, levels=1, save=True).state
    return s.query("book", records="events", partial=True, opening=state, on_gap=gap)


def orders_from_opening(s: Stream) -> Iterable[Record]:
    state = s.query("orders", partial=True, limit=1, save=True).state
    return s.query("orders", partial=True, open=True, opening=state, on_gap=gap)


def append(s: Stream, records: list[Record], raw: bool) -> list[Record]:
    if s.partition_count():
        s.append_by_key(records, raw=raw)
    else:
        s.append(records, raw=raw)
    return []


def append_csv(text: str) -> list[Record]:
    records: list[Record] = []
    for row in csv.DictReader(text.splitlines()):
        ts, sym = datetime.fromisoformat(row.pop("ts")), row.pop("sym")
        ids = {field: row.pop(field) or None for field in ("uid", "client_order_id") if field in row}
        records.append({"ts": ts, "sym": sym} | ids | {field: Decimal(value) for field, value in row.items()})
    return append(stream(), records, raw=False)


def refused(action: Callable[[], object]) -> list[Record]:
    """Reports the ValueError of a bad value as an error of the client."""
    try:
        action()
    except ValueError as e:
        raise ledger_client.LedgerError(str(e)) from e
    return []


def append_raw(schema: str, text: str) -> list[Record]:
    records = [{name: int(value) for name, value in row.items()} for row in csv.DictReader(text.splitlines())]
    return append(client.stream("s", schema=schema), records, raw=True)


def consume(s: Stream, name: str, limit: int | None = None, commit: bool = True, **options: Any) -> list[Record]:
    """Reads up to limit records of each partition, and merges them by time."""
    records: list[Record] = []
    for index, part in enumerate(partitions(s)):
        consumer = part.consumer(name)
        with consumer.tail(idle_timeout=0, on_gap=gap, **options) as tail:
            own = list(islice(tail, limit))
        if own and commit:
            consumer.commit(own[-1]["seq"] + 1)
        records += own if part is s else [{"partition": index} | record for record in own]
    return sorted(records, key=lambda record: record["ts"])


def consume_twice(s: Stream) -> list[Record]:
    """Stops in the middle, and must continue without a loss or a duplicate."""
    return sorted(consume(s, "python", 7) + consume(s, "python"), key=lambda record: record["ts"])


def text(value: object) -> str:
    if isinstance(value, datetime):
        return value.strftime("%Y-%m-%dT%H:%M:%S.%f")[:-3] + "Z"
    if isinstance(value, Decimal):
        return format(value, "f")
    return "" if value is None else str(value)


def main() -> None:
    names = dict(globals())  # keeps what an expression assigns
    for line in sys.stdin:
        gaps.clear()
        response: dict[str, Any] = {}
        try:
            records = eval(json.loads(line), names)
            response["rows"] = [{name: text(value) for name, value in record.items()} for record in records]
        except NotImplementedError as e:
            response["skip"] = str(e)
        except ledger_client.LedgerError as e:
            response["error"] = f"{type(e).__name__}: {e}"
        response["gaps"] = [[g.a, g.b] for g in gaps]
        print(json.dumps(response), flush=True)


main()
