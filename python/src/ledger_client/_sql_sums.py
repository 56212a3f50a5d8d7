"""Checks that a statement of SQL has added up the same quantities as Ledger's own queries would."""

from collections.abc import Iterator
from typing import Any

from ._errors import UnsupportedError
from ._pruning import Ranges
from ._stream import Stream


class Sums:
    """The scans of one table. end is that of its snapshot, or None for a set."""

    def __init__(self, stream: Stream, end: int | None, fields_read: set[str], scans: list[Ranges]) -> None:
        self._stream, self._end, self._fields_read, self._scans = stream, end, fields_read, scans
        self._meanings = stream._target.meanings
        self._tells_events = bool(fields_read.intersection(self._meanings.holds.fields))

    def check_net(self, needs_all_fills: bool) -> None:
        """Raises IncompleteError if an order's fills disagree with its total, as the query sum(qty) does."""
        holds = self._meanings.holds
        if holds.warning and not holds.last_fills and not self._tells_events:
            raise self._unknown_records()
        if needs_all_fills and (holds.last_fills or self._stream._target.holds_executions):
            for where in self._conditions():
                self._total(where)

    def check_stored(self) -> None:
        """Refuses a sum of stored records that includes an order event, a repeat or a bust, unless it asks for them."""
        holds = self._meanings.holds
        if holds.warning and not holds.last_fills and not self._tells_events:
            raise self._unknown_records()
        if "flags" in self._fields_read or (holds.last_fills and self._tells_events):
            return
        if not (holds.fills or holds.last_fills or "flags" in self._stream.schema.names):
            return
        for where in self._conditions():
            if self._differs(where):
                name = self._stream.name
                fields = " or ".join([*holds.fields, *{"flags"}.intersection(self._stream.schema.names)])
                raise UnsupportedError(
                    f"{name} has records that are no net fills, so their sum is no traded quantity; "
                    f"select from net_fills.{name}, or use {fields} in the statement"
                )

    def _unknown_records(self) -> UnsupportedError:
        return UnsupportedError(
            f"{self._stream.name} may hold the states of orders, so a sum would count an order several times; select "
            "or group by its status, or state that each record is a fill: ledgerctl alter DIR --holds fills"
        )

    def _differs(self, where: str) -> bool:
        holds = self._meanings.holds
        fills = f"({holds.fills})" if holds.fills else ""
        of_fills = " && ".join(filter(None, [where, fills]))
        if fills and not self._tells_events and self._has_quantity(" && ".join(filter(None, [where, f"!{fills}"]))):
            return True
        stored = self._total(of_fills, partial="true", amendments="ignore")
        return self._total(of_fills, partial="true") != stored

    def _has_quantity(self, where: str) -> bool:
        where = f"{where} && {self._meanings.field_of('qty')} != 0"
        return bool(list(self._stream.read(where=where, limit=1, amendments="ignore", on_gap=lambda _: None)))

    def _total(self, where: str, **arguments: str) -> list[Any]:
        amounts = [field for field in map(self._meanings.field_of, ("qty", "px")) if field in self._fields_read]
        arguments["select"] = ", ".join(f"sum({field})" for field in amounts)
        if where:
            arguments["where"] = where
        if self._end is not None:
            arguments["to"] = str(self._end)
        result = self._stream._run_query("query", arguments, raw=False)
        if result._undecided:
            raise result._undecided
        return list(result.rows)

    def _conditions(self) -> Iterator[str]:
        """Yields a condition for each scan, which selects at least its records."""
        for ranges in self._scans:
            filters = ranges.filters()
            terms = [filters.get("where"), *ranges.equalities()]
            terms += [f"ts {op} {filters[key]}" for key, op in (("since", ">="), ("until", "<")) if filters.get(key)]
            if not ranges.is_empty:
                yield " && ".join(filter(None, terms))
