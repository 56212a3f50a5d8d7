"""The server's notes as Python warnings."""

import inspect
import warnings
from typing import Any, NamedTuple

from ._errors import LedgerWarning
from ._wording import worded


class Note(NamedTuple):
    text: str
    kind: str
    severity: str

    @classmethod
    def of(cls, event: dict[str, Any], op: str) -> Note:
        return cls(worded(event["note"], event.get("parts", ()), op), event.get("kind", ""), event["severity"])

    def give(self, stream: str) -> None:
        if self.severity != "info":
            warn(stream, self.text, self.kind)


def warn(stream: str, note: str, kind: str = "") -> None:
    """Warns at the caller's own line."""
    level, frame = 1, inspect.currentframe()
    while frame and frame.f_globals.get("__name__", "").partition(".")[0] in (__package__, "contextlib"):
        level, frame = level + 1, frame.f_back
    warning = LedgerWarning(f"{stream}: {note}")
    warning.kind = kind
    warnings.warn(warning, stacklevel=level)
