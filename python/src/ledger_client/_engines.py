"""Guards against faults that DuckDB and Polars have with any pyarrow dataset.

An engine trusts a dataset to apply the filter that it passes, and some of these filters differ from the query. What
the query meant cannot be told from them, so they are refused.
"""

import atexit
import os
import re
import sys
import threading
import time
from collections.abc import Generator
from typing import Any

import pyarrow

from ._errors import LedgerError, UnsupportedError

# A test for null that is neither negated nor one of several alternatives.
_ONLY_NULLS = re.compile(r"(?<!invert\()(?<! or )is_null\((\w+), \{[^}]*\}\)(?! or )")
# What can turn a false is_in into true: a negation other than "is not null", a test for null, or a comparison.
_NEGATION = re.compile(r"invert\((?!is_null\(\w+,)|is_null\(is_in|\}\) [=!<>]|[=<>] is_in")


def check_duckdb_filter(expression: Any) -> None:
    """For ORDER BY x NULLS FIRST LIMIT n, DuckDB 1.5 passes only the first half of "x is null, or small enough".

    It applies a query's own IS NULL itself, so such a filter has no other source.
    """
    version = getattr(sys.modules.get("duckdb"), "__version__", "")
    if version.startswith("1.5.") and (found := _ONLY_NULLS.search(str(expression))):
        raise UnsupportedError(
            f"DuckDB {version} loses rows in ORDER BY {found[1]} NULLS FIRST with LIMIT: write NULLS LAST, or run "
            "SET disabled_optimizers = 'top_n'. Outside DuckDB, give is_null() to the dataset's filter()"
        )


def check_polars_filter(expression: Any, schema: Any) -> None:
    """Polars shifts a time by its zone's offset. Before 2.2, it passes an is_in that is false for null, not null."""
    for zone in _zones(_literal_types(expression)):
        if zone != "UTC":
            raise UnsupportedError(
                f"Polars shifts a time in {zone} when it filters a dataset: convert it with astimezone(timezone.utc)"
            )
    text = str(expression)
    version = re.findall(r"\d+", getattr(sys.modules.get("polars"), "__version__", ""))
    keeps_nulls = [int(number) for number in version[:2]] < [2, 2]
    if not keeps_nulls or not _NEGATION.search(text):
        return
    for field in schema:
        if field.nullable and f"is_in({field.name}," in text and f"is_null({field.name}," not in text:
            raise UnsupportedError(
                "Polars keeps nulls in a negated is_in when it filters a dataset: "
                f"add & col({field.name!r}).is_not_null(), or | col({field.name!r}).is_null() to keep them"
            )


def _literal_types(expression: Any) -> list[Any]:
    """The text of an expression has no types. Its pickled form is an Arrow file with a column for each literal."""
    _, (serialized,) = expression.__reduce__()
    return list(pyarrow.ipc.open_file(serialized).schema.types)


def _zones(types: list[Any]) -> Generator[str]:
    for kind in types:
        if pyarrow.types.is_timestamp(kind) and kind.tz:
            yield kind.tz
        yield from _zones([kind.field(i).type for i in range(kind.num_fields)])


# After fetchone(), DuckDB's threads keep reading. Python freezes a thread that runs it during its shutdown, and
# DuckDB then waits for that thread for ever. So readers fail just before the shutdown, which ends their queries.
_readers: set[threading.Lock] = set()  # one for each unfinished reader, held while it fetches
_exiting = threading.Event()
_EXIT_SECONDS = 1.0  # a reader that is not read for so long counts as idle
_UNWIND_SECONDS = 0.1  # for the other threads of a query that has failed


def until_exit(batches: Generator[Any]) -> Generator[Any]:
    """Yields the batches, and fails if Python exits first."""
    fetching = threading.Lock()
    _readers.add(fetching)
    try:
        while not _exiting.is_set():
            with fetching:
                batch = next(batches, None)
            if batch is None:
                return
            yield batch
        raise LedgerError("the scan was stopped because Python is exiting")
    finally:
        batches.close()
        _readers.discard(fetching)


@atexit.register
def _stop_readers() -> None:
    if not _readers:
        return
    _exiting.set()
    for fetching in list(_readers):
        with fetching:
            pass
    deadline = time.monotonic() + _EXIT_SECONDS
    while _readers and time.monotonic() < deadline:
        time.sleep(0.01)
    time.sleep(_UNWIND_SECONDS)
    _exiting.clear()  # other exit handlers may run queries


if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_readers.clear)
