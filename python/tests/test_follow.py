"""A following query yields all rows, and then the changed ones."""

import contextlib
from decimal import Decimal

from harness import ServerTest


class FollowTest(ServerTest):
    def test_positions(self) -> None:
        fields = "--field account:u32 --field sym:u32 --field side:u8 --field px:i64:2 --field qty:i64"
        self.ctl("create", self.url("followed"), *fields.split(), "--values", "side:{0=buy,1=sell}")
        fills = self.connect().stream("followed")
        fill = {"account": 7, "sym": 1, "side": "buy", "px": Decimal("1.50"), "qty": 10}
        fills.append([{**fill, "ts": 10**18}, {**fill, "ts": 10**18 + 1, "account": 8}])
        with contextlib.closing(fills.follow("positions")) as rounds:
            self.assertEqual([(7, 10), (8, 10)], [(row["account"], row["quantity"]) for row in next(rounds)])
            fills.append([{**fill, "ts": 10**18 + 2, "account": 8}])
            self.assertEqual([(8, Decimal(30))], [(row["account"], row["cost"]) for row in next(rounds)])
        self.assertEqual([20], [row["quantity"] for row in fills.query("positions", account=8, symbol=1)])
