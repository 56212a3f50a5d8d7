"""The benchmark must notice wrong results and missed targets."""

import tempfile
import unittest
from pathlib import Path
from unittest.mock import patch

from catalog import QUERIES
from compare import compare
from measure import Cost
from run import call, differences
from summary import TARGETS, ratios, verdict


class Checks(unittest.TestCase):
    def test_compare(self) -> None:
        for want, got, equal in [
            ("9007199254740992", "9007199254740993", False),
            ("1\n2", "2\n1", False),
            ("1\n2", "1", False),
            ("0.33333333", "0.3333", True),
            ("0.33333333", "0.3334", False),
            ("1.5\n2.5", "\n2.5", False),
            ("2026-10-12 13:30:00.5", "2026-10-12T13:30:00.500000000Z", True),
            ("2026-10-12 13:30:00.5", "2026-10-12T13:30:00.500000001Z", False),
        ]:
            with self.subTest(want=want, got=got), tempfile.TemporaryDirectory() as scratch:
                a, b = Path(scratch, "a.csv"), Path(scratch, "b.csv")
                a.write_text(f"ts\n{want}\n")
                b.write_text(f"ts\n{got}\n")
                self.assertEqual(compare([(a, ()), (b, ())]) == [""], equal)

    @patch("run.isolated", call)  # or each comparison would start a process and import Polars
    def test_every_wrong_variant_is_reported(self) -> None:
        for new, warm in [(1, 1), (1, 2), (2, 1), (2, 2)]:
            with self.subTest(new=new, warm=warm), tempfile.TemporaryDirectory() as scratch:
                values = {"duckdb": 1, "columns-new": new, "columns-warm": warm}
                files = {s: Path(scratch, f"{s}.csv") for s in values}
                for s, value in values.items():
                    files[s].write_text(f"n\n{value}\n")
                self.assertEqual(set(differences(QUERIES[0], files)), {s for s in values if values[s] != 1})

    def test_only_a_variant_turns_a_check_off(self) -> None:
        for query in QUERIES:
            has_option = any(arg.startswith(("--amendments=ignore", "--role", "--holds")) for arg in query.args)
            self.assertEqual(has_option, query.kind == "variant", query.name)

    def test_target_uses_the_faster_peer(self) -> None:
        for own, want in [(Cost(20, 1), "met"), (Cost(21, 1), "MISSED"), (None, "MISSED")]:
            results = {QUERIES[0]: {"duckdb": Cost(90, 1), "polars": Cost(30, 1), "columns": own}}
            self.assertEqual(verdict(TARGETS[0], ratios(TARGETS[0], "columns", results))[0], want)

    def test_a_process_is_compared_with_a_process(self) -> None:
        times = {"duckdb": 10, "duckdb-new": 80, "columns-new": 40, "columns-warm": 2}
        costs: dict[str, Cost | None] = {store: Cost(ms, 1) for store, ms in times.items()}
        for variant, want in [("columns-new", 2), ("columns-warm", 5)]:
            self.assertEqual(ratios(TARGETS[1], variant, {QUERIES[0]: costs}), {QUERIES[0].name: want})
