"""Streams whose schema changes."""

from decimal import Decimal

import ledger_client as lc
from harness import ServerTest

NEWEST = "ns ticker:u16 qty:i64 fee:i64:2"


class VersionsTest(ServerTest):
    def altered(self, *flags: str) -> tuple[lc.Stream, lc.Stream]:
        """Returns a stream that was opened before a change, and the same one in the new version."""
        old = self.create("sym:u16 qty:i32 note:u8", *flags)
        (old.append_by_key if flags else old.append)([(1, "A", 10, 7)])
        changes = "--rename=sym=ticker", "--change=qty:i64", "--drop=note", "--add=fee:i64:2=0.25"
        self.ctl("alter", self.url(old.name), *changes)
        return old, self.connect().stream(old.name, schema=NEWEST)

    def test_each_handle_keeps_its_version(self) -> None:
        old, new = self.altered()
        old.append([(2, "B", 20, 8)])
        new.append([(3, "C", 30, "1.50")])
        fees = Decimal("0.25"), Decimal("0.25"), Decimal("1.50")
        self.assertEqual(
            [(r["ticker"], r["qty"], r["fee"]) for r in new.read()], list(zip("ABC", (10, 20, 30), fees, strict=True))
        )
        unnamed = self.connect().stream(old.name)
        self.assertEqual([str(v) for v in unnamed.versions], [str(old.schema), NEWEST])
        self.assertEqual([(r["sym"], r["note"]) for r in old.read()], [("A", 7), ("B", 8), ("C", 0)])
        self.assertEqual(str(unnamed.schema), NEWEST)
        self.assertEqual([r["fee"] for r in unnamed.read()], list(fees))

    def test_value_that_does_not_fit(self) -> None:
        old, new = self.altered()
        new.append([(2, "A", 2**40, 0)])
        with self.assertRaisesRegex(lc.ServerError, "does not fit"):
            list(old.read())

    def test_unknown_version(self) -> None:
        old, _ = self.altered()
        with self.assertRaisesRegex(ValueError, "ticker"):
            self.connect().stream(old.name, schema="ns ticker:u16")

    def test_set_with_a_renamed_key(self) -> None:
        old, new = self.altered("--partitions=3", "--key=sym")
        new.append_by_key([(2 + i, name, i, 0) for i, name in enumerate("ABCD")])
        self.assertEqual(new.partition_count(), 3)
        self.assertEqual([r["ticker"] for r in new.read()], list("AABCD"))
        self.assertEqual(sum(len(list(new.partition(i).read())) for i in range(3)), 5)
        self.assertEqual([r["sym"] for r in old.read()], list("AABCD"))

    def test_tick_of_renamed_fields(self) -> None:
        old = self.create("sym:u16 px:i64:2")
        mapping = ["--preset=csv", "--time-column=t", "--map=sym=s:text", "--map=px=p", "--tick=A=0.05"]
        self.ctl("import", self.url(old.name), "-", *mapping, stdin="t,s,p\n2026-10-12T12:00:00Z,A,1.05\n")
        self.ctl("alter", self.url(old.name), "--rename=sym=ticker", "--rename=px=price")
        for s in old, self.connect().stream(old.name, schema="ns ticker:u16 price:i64:2"):
            self.assertRaisesRegex(ValueError, "tick", s.append, [(1, "A", "1.07")])
            self.assertEqual(len(s.append([(1, "A", "1.10")])), 1)

    def test_code_that_does_not_fit(self) -> None:
        old = self.create("sym:u8")
        self.ctl("alter", self.url(old.name), "--change=sym:u16")
        self.connect().stream(old.name, schema="ns sym:u16").append([(1, f"S{i}") for i in range(256)])
        self.assertRaisesRegex(ValueError, "code 256", old.append, [(2, "S255")])
        self.assertEqual(old.append([(2, "S254")]), range(256, 257))
