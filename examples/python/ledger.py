#!/usr/bin/env python3
"""A minimal client of one ledger server. For clusters, TLS, queries and Arrow, see docs/python.md.

    LEDGER_TOKEN=... ledger.py HOST:PORT STREAM append < values   # ts and fields, a line each
    LEDGER_TOKEN=... ledger.py HOST:PORT STREAM dump [FROM [TO]]
    LEDGER_TOKEN=... ledger.py HOST:PORT STREAM tail [FROM]

    with ledger.Stream("127.0.0.1", 7481, token, "fills", schema="ns px:i32:2 qty:i32") as s:
        s.append([(ts, px, qty)])
        for seq, ts, px, qty in s.read(0):
            ...

A Stream reconnects when its connection breaks. Appends are idempotent, and reads resume.
It never continues on a different stream or cluster: that is Refused with code 15.
It is for one thread. Fields with a scale are whole numbers, as they are stored.

This file runs in place in a clone of the repository. A copy of it needs the package
ledger_client: pip install PATH_TO_CLONE/python
"""

import os
import struct
import sys

_source = os.path.normpath(os.path.join(os.path.realpath(__file__), "..", "..", "..", "python", "src"))
if os.path.isfile(os.path.join(_source, "ledger_client", "legacy.py")):
    sys.path.insert(0, _source)

try:
    from ledger_client.legacy import ANY, Lost, Refused, Stream, main  # noqa: F401
except ModuleNotFoundError as e:
    _advice = (
        "ledger.py needs the package ledger_client. Install it from a clone of the Ledger repository: "
        "pip install PATH_TO_CLONE/python"
    )
    if __name__ == "__main__":
        sys.exit(_advice)
    raise ModuleNotFoundError(_advice, name=e.name) from e

# Values of Refused.code.
SHUTDOWN, ABORTED, REWOUND, CHANGED, DROPPED, WINDOW, CLOSED = 7, 8, 14, 15, 32, 46, 49

# Deprecated: constants of the protocol (docs/spec/wire.md), kept for programs that import them.
HELLO, WELCOME, OPEN, OPENED, APPEND, APPENDED = 1, 2, 3, 4, 5, 6
READ, TAIL, RECORDS, END, CANCEL, GRANT, PING, PONG, GOAWAY, ERROR = range(8, 18)
HEADER = struct.Struct("<IBBHQ")
CREDIT, UNANSWERED, DEAD = 1 << 20, 256, 15
KINDS = {"i8": "b", "u8": "B", "i16": "h", "u16": "H", "i32": "i", "u32": "I", "i64": "q", "u64": "Q"}

if __name__ == "__main__":
    if len(sys.argv) < 4 or sys.argv[3] not in ("append", "dump", "tail"):
        sys.exit(__doc__)
    main(*sys.argv[1:])
