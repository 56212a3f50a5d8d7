"""What qualifies a result is a warning."""

import contextlib
import warnings
from collections.abc import Iterator

import pyarrow

from harness import ServerTest
from ledger_client import LedgerWarning

NOW = 1_791_815_400


@contextlib.contextmanager
def no_warning() -> Iterator[None]:
    with warnings.catch_warnings():
        warnings.simplefilter("error", LedgerWarning)
        yield


class WarningsTest(ServerTest):
    def test_notes_of_queries(self) -> None:
        s = self.create("sym:u16 px:i64 qty:i64 side:u8 taker_acct:u32", "--values=side:{0=buy,1=sell}")
        s.append([(NOW, "ESH7", 5, 1, "buy", 1)])
        with self.assertWarnsRegex(LedgerWarning, "marks has no price") as caught:
            s.query("positions", marks="symbol,price\nESZ6,50\n", partial=True)
        self.assertEqual(caught.filename, __file__)
        with no_warning():
            s.query("positions")
        statement = "account;symbol;quantity;cost\n1;Ü;2;1.200 €\n".encode("cp1252")
        with self.assertWarnsRegex(LedgerWarning, 'no record has: 1, such as "Ü"'):
            s.query("positions", opening=statement, decimal=",")
        self.assertRaisesRegex(ValueError, "opening is a workbook", s.query, "positions", opening=b"PK\x03\x04")

    def test_truth_value_as_side(self) -> None:
        s = self.create("side:u8 kind:u8", "--values=side:{0=buy,1=sell}")
        self.assertRaisesRegex(TypeError, "True may be either", s.append, [(NOW, True, False)])
        table = pyarrow.table({"ts": [NOW], "side": [False], "kind": [True]})
        self.assertRaisesRegex(TypeError, "False may be either", s.append_table, table)
        s.append([(NOW, 1, False), (NOW, 0, True)])
        self.assertEqual([r["seq"] for r in s.find("kind", True)], [1])

    def test_missing_time(self) -> None:
        s = self.create("venue_ts:i64 n:u8")
        s.append([(NOW, NOW, 1), (NOW, None, 1)])
        with no_warning():
            for portable in s.read().to_arrow(portable=True), next(s.read().arrow_batches(portable=True)):
                self.assertEqual(portable["venue_ts"].is_null().to_pylist(), [False, True])
                self.assertEqual(portable["venue_ts_ns"][1].as_py(), 0)
            self.assertEqual(s.dataset().to_table()["venue_ts"].null_count, 1)
            for table in s.read().to_arrow(), next(s.read().arrow_batches()):
                self.assertEqual(table["venue_ts"].null_count, 1)
            self.assertEqual(s.dataset(nulls={"venue_ts": 0}).to_table()["venue_ts"].null_count, 1)
            self.assertEqual(s.read(nulls={"venue_ts": 0}).to_arrow()["venue_ts"].null_count, 1)
            self.assertEqual(s.query("latest", by="n").to_arrow()["venue_ts"].null_count, 1)
            s.read(end=1).to_arrow()
