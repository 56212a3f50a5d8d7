"""What a stream's values mean, as the server has resolved it: see "Meanings" in docs/spec/wire.md."""

import json
from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any

from ._named_codes import NAMED_CODES, name_of, parse_code
from ._schema import Schema


@dataclass(frozen=True)
class Codes:
    """The words for the values of a side, a kind or a status. The defaults describe Ledger's own codes."""

    role: str
    stated: bool = False
    standard: bool = True
    strings: bool = False
    words: Mapping[str, str] = field(default_factory=dict)  # by value: a decimal integer, or a string
    warning: str = ""

    @property
    def are_own(self) -> bool:
        """Whether the stream states other values than Ledger's codes."""
        return self.stated and not self.standard

    @property
    def are_known(self) -> bool:
        """Whether the words are more than a guess. The server warns of unstated sides outside its own shapes."""
        return self.stated or (self.role == "side" and bool(self.words) and self.standard and not self.warning)

    @property
    def share_words(self) -> bool:
        """Whether two values have the same word."""
        return self.are_own and len(set(self.words.values())) < len(self.words)

    def name_of(self, value: int | str) -> str:
        """Returns the word of a stored value, or else the value as text."""
        if isinstance(value, int) and not self.are_own:
            return name_of(self.role, value)
        return self.words.get(str(value), str(value))

    def stored(self, text: str) -> int | str:
        """Returns the stream's own value for a word. A field of strings takes any other text as it is."""
        word = text if self.strings else self._word(text)
        values = sorted(value for value, meaning in self.words.items() if meaning == word)
        if self.strings and (text in self.words or not values):
            return text
        if not values:
            raise ValueError(f"{text!r:.80} has no code; use one of {', '.join(sorted(set(self.words.values())))}")
        if len(values) > 1:
            raise ValueError(f"{word} may be {' or '.join(values)}: write the value, or read with names=False")
        return values[0] if self.strings else int(values[0])

    def _word(self, text: str) -> str:
        code = parse_code(self.role, text) if self.role in NAMED_CODES else None
        return text.lower().replace("canceled", "cancelled") if code is None else name_of(self.role, code)


@dataclass(frozen=True)
class Holds:
    """What the records are."""

    form: str = ""
    what: str = ""
    stated: bool = False
    fields: tuple[str, ...] = ()  # by which a filter can select the fills
    fills: str = ""  # a filter that does
    warning: str = ""
    last_fills: str = ""  # a filter that selects a program's reports of fills, once amendments are applied
    spare: tuple[str, ...] = ()  # the fields that nothing explains
    undecided: tuple[str, ...] = ()  # the roles that those may have


def words_in(metadata: Mapping[bytes, bytes]) -> dict[str, dict[str, str]]:
    """Returns the words of each column's values, by the metadata of an Arrow table."""
    stated = json.loads(metadata.get(b"ledger.meanings", b"{}")).get("values", {})
    return {**json.loads(metadata.get(b"ledger.words", b"{}")), **stated}


class Meanings:
    """Is immutable, and belongs to one version of the schema."""

    def __init__(self, schema: Schema, summary: Mapping[str, Any]) -> None:
        self._schema, self._roles = schema, summary.get("roles", {})
        self.nulls = {name: int(text) for name, text in summary.get("nulls", {}).items()}
        holds = summary.get("holds", {})
        self.holds = Holds(
            holds.get("form", ""),
            holds.get("what", ""),
            holds.get("stated", False),
            tuple(holds.get("fields", ())),
            holds.get("fills", ""),
            holds.get("warning", ""),
            holds.get("last_fills", ""),
            tuple(holds.get("spare", ())),
            tuple(holds.get("undecided", ())),
        )
        # A field that only has a usual name, such as direction, keeps its numbers: programs compute with them.
        self.codes = {
            name: Codes(c["role"], c["stated"], c["standard"], c["strings"], c["words"] or {}, c.get("warning", ""))
            for name, c in summary.get("codes", {}).items()
            if c["stated"] or (name in NAMED_CODES and name == c["role"])
        }
        self._shown = dict(self.codes)
        self._spelled = {
            name: Codes(c["role"], strings=True, words=c["words"] or {})
            for name, c in summary.get("codes", {}).items()
            if c["strings"] and not c["stated"]
        }
        for role in NAMED_CODES:  # an append takes the standard words in any field of such a name
            if role in schema.names and not self._roles.get(role, {}).get("stated"):
                self.codes.setdefault(role, Codes(role))

    def declared_nulls(self) -> dict[str, int]:
        """Leaves out the 0 of a time. With a null in a column such as venue_ts_ns, pandas would round all of it."""
        times = {f.name for f in self._schema.fields if f.is_time}
        return {name: null for name, null in self.nulls.items() if null or name not in times}

    def metadata(self) -> dict[str, str]:
        """Returns what the stream states, as an Arrow table carries it. Without it, an import would misread sides."""
        stated_roles = {role: r["field"] for role, r in self._roles.items() if r.get("stated") and r["field"] != role}
        parts = {
            "roles": stated_roles,
            "values": {name: dict(codes.words) for name, codes in self.codes.items() if codes.stated},
            "null": {name: null - 2**64 if null >= 2**63 else null for name, null in self.declared_nulls().items()},
            "holds": self.holds.what if self.holds.stated and self.holds.what != "events" else "",
        }
        stated = {key: part for key, part in parts.items() if part}
        metadata = {"ledger.meanings": json.dumps(stated, separators=(",", ":"))} if stated else {}
        standard = {name: dict(c.words) for name, c in self.codes.items() if c.are_known and not c.stated}
        if standard:
            metadata["ledger.words"] = json.dumps(standard, separators=(",", ":"))
        return metadata

    def lacks_sides(self) -> bool:
        """Reports whether the side is an integer whose meaning is not declared."""
        return any(codes.warning for codes in self.codes.values())

    def field_of(self, role: str) -> str:
        return str(self._roles.get(role, {}).get("field", role))

    def named(self) -> dict[str, Codes]:
        """Returns the fields that frames, tables and SQL show as words."""
        integers = {f.name for f in self._schema.fields if not f.scale and not f.is_id}
        return {name: c for name, c in self._shown.items() if c.stated or name in integers}

    def spelled(self) -> dict[str, Codes]:
        """Returns the fields whose strings are plain words in the program's own spelling, such as BUY."""
        return self._spelled


def unstated_sides(field: str) -> str:
    return f"the meaning of {field} is not stated; state it: ledgerctl alter DIR --values '{field}:{{0=buy,1=sell}}'"
