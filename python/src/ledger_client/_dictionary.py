"""The strings, such as symbols, that the codes in a stream's fields stand for."""

import re
from typing import Any

from . import _call
from ._connection import Connection
from ._errors import ProtocolError
from ._session import Nodes
from ._target import Target

SPELLING = re.compile(r"0|\(code -?[0-9]+\)|\(string .+\)")  # what listed returns for other than a plain string
_KEPT_MAX = 256  # dictionaries of one client


class StringCode(int):
    """A code that remembers its string, because a restore can give the string another."""

    text: str

    @classmethod
    def of(cls, text: str, code: int) -> StringCode:
        result = cls(code)
        result.text = text
        return result


class Dictionary:
    """An immutable snapshot. Code n of a field is texts[field][n - 1]. A declared field may have no texts."""

    def __init__(self, tag: str = "", fields: dict[str, list[dict[str, Any]]] | None = None, sym: str = "sym") -> None:
        self.tag = tag
        fields = fields or {}
        self.texts = {name: [e["text"] for e in entries] for name, entries in fields.items()}
        self.ticks: dict[int, str] = {i + 1: e["tick"] for i, e in enumerate(fields.get(sym) or ()) if e.get("tick")}

    def decode(self, field: str, code: int) -> str | int | None:
        """Returns None for 0, and the code itself if it has no string or only reserves the code."""
        return _string(self.texts[field], code) or code or None


def _string(texts: list[str], code: int) -> str | None:
    if 0 < code <= len(texts) and texts[code - 1].rstrip("'") != f"(reserved code {code})":
        return texts[code - 1]
    return None


def listed(texts: list[str], code: int) -> str:
    """Spells a code as Ledger's exports do, so that it cannot be confused with a string of digits."""
    text = _string(texts, code)
    if text is None:
        return f"(code {code})" if code else "0"
    return f"(string {text})" if SPELLING.fullmatch(text) else text


def fetch(
    nodes: Nodes, c: Connection, target: Target, known: Dictionary, max_staleness: float | None, deadline: float
) -> Dictionary:
    """Returns the node's dictionary, which is the same object as before if nothing has changed.

    The node is always asked. A tag is a hash of the content, so it also tells a restore or another node's state.
    """
    key = target.id, str(target.schema)
    known = nodes.dictionaries.get(key, known)
    got = _call.value(c, target.call("dictionary", max_staleness, tag=known.tag), deadline)
    if got["tag"] == known.tag:
        return known
    fields = {target.name_of(name): texts for name, texts in (got.get("fields") or {}).items()}
    fields |= {target.name_of(name): [] for name in got.get("declared") or ()}
    if key not in nodes.dictionaries and len(nodes.dictionaries) >= _KEPT_MAX:
        nodes.dictionaries.clear()
    nodes.dictionaries[key] = received = Dictionary(got["tag"], fields, target.name_of("sym"))
    return received


def intern(c: Connection, target: Target, field: str, texts: list[str], deadline: float) -> dict[str, int]:
    """Returns the codes of strings, and durably assigns codes to new ones. Without any, it declares the field."""
    codes = _call.value(c, target.call("intern", field=field, entries=[{"text": t} for t in texts]), deadline)
    if len(codes) != len(texts):
        raise ProtocolError(f"{c.address} returned {len(codes)} codes for {len(texts)} strings")
    return dict(zip(texts, codes, strict=True))
