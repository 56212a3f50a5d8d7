"""Compares append_table with appending rows, by the client's CPU time. It needs what ratios.py needs."""

import tempfile
import time
from pathlib import Path

import numpy as np
import pyarrow
from ratios import CLOSE, TOKEN, ledger_client, serve

ROWS = 2_000_000
SAMPLE = 100_000  # of these are appended as rows


def generate() -> pyarrow.Table:
    rng = np.random.default_rng(1)
    return pyarrow.table(
        {
            "ts": pyarrow.array(CLOSE * 10**6 + np.arange(ROWS), pyarrow.timestamp("us", "UTC")),
            "id": pyarrow.array(rng.integers(0, 10**15, ROWS)).cast(pyarrow.string()),
            "sym": pyarrow.array([f"S{i}" for i in range(500)]).take(rng.integers(0, 500, ROWS)),
            "px": pyarrow.array(rng.integers(1, 10**6, ROWS) / 100).cast(pyarrow.decimal128(19, 4)),
            "qty": rng.integers(1, 1000, ROWS),
            "side": rng.integers(0, 2, ROWS),
        }
    )


def main() -> None:
    table = generate()
    rows = table[:SAMPLE].to_pylist()
    ledgerctl = Path(__file__).resolve().parents[2] / "bin" / "ledgerctl"
    with tempfile.TemporaryDirectory() as home:
        (Path(home) / "data").mkdir()
        with serve(str(ledgerctl), Path(home)) as (address, _), ledger_client.connect(address, token=TOKEN) as client:
            stream = client.create("fills", "id:char24 sym:u16 px:i64:4 qty:u32 side:u8", durability="os")
            start = time.process_time()
            for first in range(0, SAMPLE, 1000):
                stream.append(rows[first : first + 1000])
            by_rows = SAMPLE / (time.process_time() - start)
            start = time.process_time()
            by_table = stream.append_table(table) / (time.process_time() - start)
    print(f"per CPU second: append {by_rows:,.0f}, append_table {by_table:,.0f}, ratio {by_table / by_rows:.1f}")


if __name__ == "__main__":
    main()
