"""The server's notes as Python warnings."""

import inspect
import re
import warnings

from ._errors import LedgerWarning


def warn(stream: str, note: str) -> None:
    """Warns at the caller's own line, with arguments in place of the flags that the note names."""
    note = re.sub(r"--amendments (apply|ignore)", r'amendments="\1"', note)
    level, frame = 1, inspect.currentframe()
    while frame and frame.f_globals.get("__package__") == __package__:
        level, frame = level + 1, frame.f_back
    warnings.warn(f"{stream}: {note.replace(' --', ' ')}", LedgerWarning, stacklevel=level)
