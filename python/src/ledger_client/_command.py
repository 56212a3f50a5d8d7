"""The program ledger-sql."""

import argparse
import io
import os
import signal
import sys
import warnings
from typing import Any

from . import _listing
from ._errors import GapError, IncompleteError, LedgerError, LedgerWarning
from ._location import open_location
from ._sql_result import load_duckdb

_EXAMPLE = """example:
  ledger-sql data 'select sym, sum(px * qty) / sum(qty) as vwap from fills group by sym'

Each stream is a table. So are net_fills.STREAM, orders.STREAM and positions.STREAM.
A server's credentials are found as ledgerctl finds them. A directory needs ledgerctl on the PATH."""
_BATCH_ROWS = 1000  # a table sets its widths by so many


def _arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(
        prog="ledger-sql",
        description="Run SQL on Ledger's streams, in DuckDB.",
        epilog=_EXAMPLE,
        formatter_class=argparse.RawDescriptionHelpFormatter,
    )
    parser.add_argument("location", help="the directory that has the streams, or ledger://HOST:PORT")
    parser.add_argument("statement")
    parser.add_argument("-f", "--format", choices=_listing.FORMATS, help="the default is table on a terminal, else csv")
    parser.add_argument("--no-escape", action="store_true", help="in CSV, do not escape formulas such as =1+1")
    parser.add_argument("--partial", action="store_true", help="accept tables that lack records or have empty cells")
    args = parser.parse_args()
    args.format = args.format or ("table" if sys.stdout.isatty() else "csv")
    if args.no_escape and args.format != "csv":
        parser.error("--no-escape applies only to CSV")
    return args


def _say(message: object, *_: Any, **__: Any) -> None:
    print("ledger-sql:", _listing.printable_lines(str(message)), file=sys.stderr)


def _run(args: argparse.Namespace) -> None:
    with (
        open_location(args.location) as client,
        client._execute(args.statement, None, args.partial) as (names, relation),
    ):
        batches = relation.to_arrow_reader(_BATCH_ROWS)
        for line in _listing.lines(args.format, names, batches, not args.no_escape):
            print(_listing.printable_lines(line) if sys.stdout.isatty() else line)
        sys.stdout.flush()


def main() -> int:
    """Exits as ledgerctl does: with 1 for a failure, 2 for a mistake in the command, and 5 for an incomplete table."""
    args = _arguments()
    if isinstance(sys.stdout, io.TextIOWrapper):
        sys.stdout.reconfigure(encoding="utf-8", newline="\n")
    warnings.simplefilter("always", LedgerWarning)
    warnings.showwarning = _say
    try:
        duckdb = load_duckdb()
    except ImportError as e:
        _say(e)
        return 1
    try:
        _run(args)
    except BrokenPipeError:  # as after head
        os.dup2(os.open(os.devnull, os.O_WRONLY), sys.stdout.fileno())  # or Python reports it again when it exits
    except KeyboardInterrupt:
        return 128 + signal.SIGINT
    except (ValueError, duckdb.ProgrammingError) as e:
        _say(e)
        return 2
    except (GapError, IncompleteError) as e:
        _say(f"{e}; ledger-sql --partial gives the result all the same")
        return 5
    except (LedgerError, OSError, duckdb.Error) as e:
        _say(e)
        return 1
    return 0
