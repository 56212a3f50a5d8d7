"""Lookups of IDs, and parameters of conditions."""

import warnings
from decimal import Decimal
from typing import Any

import pandas
import polars
import pyarrow.dataset

from harness import ServerTest
from ledger_client import LedgerError, LedgerWarning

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

    def test_lists_from_frames(self) -> None:
        ids, frame = [70012, 70013], {"id": ["70012", "70013"]}
        floats = pandas.Series(ids, dtype=float)
        found: list[Any] = [ids, floats, floats.to_numpy(), floats.astype("Int64"), [Decimal("70012.0"), 70013]]
        found += [polars.Series(ids), pyarrow.array(ids), pyarrow.table(frame)["id"], pandas.Index(frame["id"])]
        refused: list[Any] = [pandas.DataFrame(frame), polars.DataFrame(frame), pyarrow.table(frame), frame, [ids]]
        refused += [floats.astype("float32"), [2.0**53], [7.5], [True], [float("nan")], [pandas.NA], bytearray(b"7")]
        for field in ("id:char24", "id:u64"):
            s = self.create(field)
            s.append([(1, n) for n in (*ids, 5)])
            for form in found:
                with self.subTest(field=field, form=form):
                    self.assertEqual(len(s.find("id", form)), 2)
                    self.assertEqual(len(list(s.read(where="id in ?", params=[form]))), 2)
            for form in refused:
                with self.subTest(field=field, form=form):
                    self.assertRaises((TypeError, ValueError), s.find, "id", form)

    def test_ids_that_a_file_has_changed(self) -> None:
        s = self.create("client:char24")
        s.append([(1, "0070012")])
        self.assertWarnsRegex(LedgerWarning, "leading zeros", s.find, "client", 70012)
        self.assertWarnsRegex(LedgerWarning, "space", s.find, "client", "0070012 ")

    def test_amendments(self) -> None:
        s = self.connect().create("amended", shape="execution")
        fill = {"ts": 1, "px": 5, "qty": 1, "exec": "E1", "order": "O1", "sym": "A", "day": 1, "kind": 12, "side": 0}
        s.append([fill, fill | {"exec": "E2", "ref": "E1", "flags": 256, "px": 6}])
        self.assertWarnsRegex(LedgerWarning, 'amendments="apply"', s.find, "order", "O1")
        with warnings.catch_warnings():
            warnings.simplefilter("error")
            self.assertEqual([r["px"] for r in s.find("order", "O1", amendments="apply")], [6])
            self.assertEqual([r["px"] for r in s.find("order", "O1", amendments="ignore")], [5, 6])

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
