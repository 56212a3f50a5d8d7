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
        if "kind" in holds.undecided and not self._fields_read.intersection(holds.spare):
            raise UnsupportedError(
                f"in {self._stream.name}, {' or '.join(holds.spare)} may be the kind of record; if so, name the "
                "field, as in ledgerctl alter DIR --role kind=FIELD; if not, declare that with --holds fills"
            )
        if needs_all_fills and (holds.last_fills or self._stream._target.holds_executions):
            for where in self._conditions():
                self._total(where)
        elif needs_all_fills:
            self._check_events()

    def _check_events(self) -> None:
        """Lets the query sum(qty) refuse kinds that it does not know."""
        holds, field_of = self._meanings.holds, self._meanings.field_of
        lacks_kind = "kind" in holds.undecided and not self._fields_read.intersection(holds.spare)
        if self._tells_events or (holds.form != "events" and not lacks_kind):
            return
        for where in self._conditions():
            self._rows(where, select=f"sum({field_of('qty')})", partial="true")

    def check_one_side(self, only_fills: bool) -> None:
        """Lets a query by side refuse a venue's events whose sides have two meanings."""
        holds, side = self._meanings.holds, self._meanings.field_of("side")
        if self._tells_events or holds.form != "events" or side not in self._fields_read:
            return
        fills = f"({holds.fills})" if only_fills and holds.fills else ""
        for where in self._conditions():
            self._rows(" && ".join(filter(None, [where, fills])), select="count()", by=side, partial="true")

    def check_once(self) -> None:
        """Refuses a sum that takes the reports to both parties of a trade, because nothing tells them apart."""
        names, field_of = self._stream.schema.names, self._meanings.field_of
        shared = {"seq", "ts", "venue", "flags", *map(field_of, ("qty", "px", "sym", "kind", "day", "trade"))}
        reads_party = bool(self._fields_read.intersection(names) - shared)
        names_trades = field_of("trade") in names or self._stream._target.holds_executions
        if reads_party or not names_trades or field_of("side") not in names:
            return
        total = f"sum({field_of('qty')})"
        for where in self._conditions():
            if self._has_kinds_of_trade():
                where = " && ".join(filter(None, [where, f"({self._meanings.holds.fills})"]))
            # Only the sum of a quantity makes count() take such a trade once.
            [once] = self._rows(where, select=f"count(), {total}", partial="true")
            by_side = self._rows(where, select=f"count(), {total}", by=self._side_keys(), partial="true")
            counts = [row["count"] for row in (once, *by_side)]
            if None not in counts and counts[0] < sum(counts[1:]):
                raise UnsupportedError(
                    f"{self._stream.name} has trades that are reported to both parties, so the sum counts them "
                    f"twice; select or group by {field_of('side')} or the account, or use the query sum"
                )

    def check_stored(self) -> None:
        """Refuses a sum of stored records that includes an order event, a repeat or a bust, unless it asks for them."""
        holds = self._meanings.holds
        if holds.warning and not holds.last_fills and not self._tells_events:
            raise self._unknown_records()
        if holds.last_fills and self._tells_events:
            return
        self._check_events()
        for where in self._conditions():
            # A statement that groups by flags or tests a bit is about the amendments. flags = 0 keeps busted fills.
            asks_for_flags = "flags" in self._fields_read and "flags >=" not in where
            if holds.fills and not self._tells_events and self._has_order_events(where):
                raise self._no_net_fills("order events", f"select or group by {holds.fields[0]}")
            if holds.last_fills and self._is_amended(where):
                raise self._no_net_fills("repeats or busts", f"select or group by {holds.fields[0]}")
            if "flags" in self._stream.schema.names and not asks_for_flags and self._is_amended(where):
                raise self._no_net_fills("busts or corrections", "group by flags")

    def _no_net_fills(self, records: str, otherwise: str) -> UnsupportedError:
        name = self._stream.name
        return UnsupportedError(
            f"{name} has {records}, so the sum is no traded quantity; select from net_fills.{name}, or {otherwise}"
        )

    def _unknown_records(self) -> UnsupportedError:
        return UnsupportedError(
            f"{self._stream.name} may hold the states of orders, so a sum would count an order several times; select "
            "or group by its status, or state that each record is a fill: ledgerctl alter DIR --holds fills"
        )

    def _has_order_events(self, where: str) -> bool:
        has_quantity = f"!({self._meanings.holds.fills}) && {self._meanings.field_of('qty')} != 0"
        where = " && ".join(filter(None, [where, has_quantity]))
        return bool(list(self._stream.read(where=where, limit=1, amendments="ignore", on_gap=lambda _: None)))

    def _is_amended(self, where: str) -> bool:
        if fills := self._meanings.holds.fills:
            where = " && ".join(filter(None, [where, f"({fills})"]))
        return self._total(where, partial="true") != self._total(where, partial="true", amendments="ignore")

    def _total(self, where: str, **arguments: str) -> list[Any]:
        amounts = [field for field in map(self._meanings.field_of, ("qty", "px")) if field in self._fields_read]
        arguments["select"] = ", ".join(f"sum({field})" for field in amounts)
        if self._meanings.field_of("side") in self._stream.schema.names:
            arguments["by"] = self._side_keys()  # or a trade that is reported to both parties would count once
        return self._rows(where, **arguments)

    def _has_kinds_of_trade(self) -> bool:
        return self._meanings.holds.form == "events" and bool(self._meanings.holds.fills)

    def _side_keys(self) -> str:
        """Returns the keys that tell the sides apart. In a venue's events, the kind says whose side a record has."""
        return ",".join(map(self._meanings.field_of, ("side", "kind") if self._has_kinds_of_trade() else ("side",)))

    def _rows(self, where: str, **arguments: str) -> list[Any]:
        if where:
            arguments["where"] = where
        if self._end is not None:
            arguments["to"] = str(self._end)
        result = self._stream._run_query("query", arguments, raw=False)
        if result._undecided:
            raise result._undecided
        return list(result)

    def _conditions(self) -> Iterator[str]:
        """Yields a condition for each scan, which selects at least its records."""
        for ranges in self._scans:
            filters = ranges.filters()
            terms = [filters.get("where"), *ranges.equalities()]
            terms += [f"ts {op} {filters[key]}" for key, op in (("since", ">="), ("until", "<")) if filters.get(key)]
            if not ranges.is_empty:
                yield " && ".join(filter(None, terms))
