"""Lookups of IDs, and parameters of conditions."""

from decimal import Decimal

import pyarrow.dataset

from harness import ServerTest
from ledger_client import LedgerError

IDS = ["a\\b", 'it\'s "x"', '" || client != "', "?", "0001", "1"]


class FindTest(ServerTest):
    def test_find(self) -> None:
        s = self.create("client:char24 qty:i64")
        for i, client in enumerate(IDS):
            s.append([(1, client, i)])
            self.assertEqual([r["qty"] for r in s.find("client", client)], [i])
        many = {f"OMS1-20261012-{i:09}" for i in range(10_000)} | set(IDS[1:])
        self.assertEqual([r["client"] for r in s.find("client", many)], IDS[1:])
        self.assertEqual(s.find("client", []), [])
        self.assertRaises(ValueError, s.find, "client", "")
        self.assertRaises(ValueError, s.find, "qty > 0 || client", "1")
        self.assertRaises(TypeError, s.find, "client", None)

    def test_parameters(self) -> None:
        s = self.create("client:char24 qty:i64")
        s.append([(1, client, i) for i, client in enumerate(IDS)])
        where, params = "client in ? || client == '?' || qty >= ?", [IDS[:2], Decimal(5)]
        self.assertEqual([r["qty"] for r in s.read(where=where, params=params)], [0, 1, 3, 5])
        self.assertEqual(s.query(select="sum(qty)", where=where, params=params).rows[0][0], 9)
        dataset = s.dataset(where=where, params=params)
        self.assertEqual(dataset.count_rows(), 4)
        self.assertEqual(dataset.to_table(filter=pyarrow.dataset.field("qty") > 0)["qty"].to_pylist(), [1, 3, 5])
        self.assertRaises(ValueError, s.read, where=where, params=[1])
        self.assertRaises(LedgerError, s.dataset, where="nothing == 1")
