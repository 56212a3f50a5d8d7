"""The server's notes as Python warnings."""

import inspect
import re
import warnings

from ._errors import LedgerWarning

_FLAG = re.compile(r"(?<= )--([a-z][a-z-]*)|^--([a-z][a-z-]*)")
_ARGUMENTS = {"from": "from_", "raw-values": "raw"}
_SUMMARY = re.compile(r"\d+ equal, \d+ differing, |busts and corrections: \d+ applied \(")


def qualifies(note: str) -> bool:
    """Reports whether a note is a warning. All are, but for those that count what a query was asked to do."""
    return not _SUMMARY.match(note)


def warn(stream: str, note: str) -> None:
    """Warns at the caller's own line, with arguments in place of the flags that the note names."""
    note = re.sub(r"--(amendments|order) (apply|ignore|time|seq)", r'\1="\2"', note)
    note = _FLAG.sub(_argument, note)
    level, frame = 1, inspect.currentframe()
    while frame and frame.f_globals.get("__package__") == __package__:
        level, frame = level + 1, frame.f_back
    warnings.warn(f"{stream}: {note}", LedgerWarning, stacklevel=level)


def _argument(flag: re.Match[str]) -> str:
    name = flag[1] or flag[2]
    return _ARGUMENTS.get(name, name.replace("-", "_"))
