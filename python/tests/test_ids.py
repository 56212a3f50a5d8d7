"""Fields of the kinds uuid and charN."""

import json
import random
import uuid

import pyarrow

from harness import ServerTest

FIELDS = "flag:u8 id:uuid client_order_id:char24 sym:char8"
ID = uuid.UUID("123e4567-e89b-12d3-a456-426614174000")


class IDTest(ServerTest):
    def test_round_trip(self) -> None:
        s = self.create(FIELDS)
        s.append([(1, 1, ID, "0001", "0"), (2, 2, None, "", "e\u0301"), (3, 3, f"{{{ID}}}".upper(), "x" * 24, None)])
        s.append([(4, 4, ID.urn, " a,b", "(code 7)")], raw=True)
        want = [(str(ID), "0001", "0"), (None, None, "\xe9"), (str(ID), "x" * 24, None), (str(ID), " a,b", "(code 7)")]
        printed = [json.loads(line) for line in self.ctl("dump", self.url(s.name), "--format=jsonl").splitlines()]
        for records in s.read(), s.read(raw=True), s.tail(0, idle_timeout=0.1), printed:
            self.assertEqual([(r["id"], r["client_order_id"], r["sym"]) for r in records], want)

    def test_missing_string_of_pandas_is_no_id(self) -> None:
        s = self.create(FIELDS)
        s.append([(1, 1, float("nan"), float("nan"), "A")])
        self.assertEqual([(r["id"], r["client_order_id"]) for r in s.read()], [(None, None)])
        with self.assertRaisesRegex(TypeError, "got float"):
            s.append([(1, 1, None, 1.0, "A")])

    def test_refusals(self) -> None:
        s = self.create(FIELDS)
        for raw in False, True:
            for record, error, text in (
                ((1, 1, None, "", "\xe9" * 5), ValueError, "record 1, field sym: .* has 10 bytes"),
                ((1, 1, None, ID, ""), ValueError, "field client_order_id: .* has 36 bytes"),
                ((1, 1, None, "", "a\0b"), ValueError, "control character"),
                ((1, 1, None, "", True), TypeError, "field sym: expected a string"),
                ((1, 1, "-" + ID.hex, "", ""), ValueError, "field id: .* is not a UUID"),
            ):
                with self.assertRaisesRegex(error, text):
                    s.append([(1, 1, ID, "A", "B"), record], raw=raw)
        self.assertEqual(list(s.read()), [])
        with self.assertRaisesRegex(ValueError, "is an ID"):
            self.connect().stream(s.name, learn=["sym"])
        with self.assertRaisesRegex(ValueError, "is an ID"):
            s.read(nulls={"id": 0})

    def test_any_bytes_read_as_on_the_server(self) -> None:
        s, r = self.create(FIELDS), random.Random(1)
        alphabet = b"\0\0\0\1\x7fAB\xc3\xa9\xe8\xa8\x82\xed\xa0\xf0\x9f\xff"
        rows = [(0, 1, 1, r.randbytes(16), bytes(r.choices(alphabet, k=r.randrange(25))), b"") for _ in range(300)]
        records = b"".join(s.schema.record.pack(*row) for row in rows)
        self.ctl("append", self.url(s.name), "--raw", stdin=records.decode(errors="surrogateescape"))
        served = self.servers[0].get(f"/api/v1/streams/{s.name}/records?format=arrow")
        self.assertTrue(s.read().to_arrow().equals(pyarrow.ipc.open_stream(served).read_all(), check_metadata=True))

    def test_later_version_of_a_set(self) -> None:
        old = self.create(FIELDS, "--partitions=2", "--key=flag")
        old.append_by_key([(1, 1, ID, "A", "B")])
        self.ctl("alter", self.url(old.name), "--rename=id=a_long_name_of_an_id", "--drop=sym", "--add=exec:char64")
        new = self.connect().stream(old.name, schema=str(self.connect().stream(old.name).versions[-1]))
        new.append_by_key([(2, 1, None, "C", "D")])
        self.assertEqual([(r["a_long_name_of_an_id"], r["exec"]) for r in new.read()], [(str(ID), None), (None, "D")])
        self.assertEqual([r["sym"] for r in old.read()], ["B", None])
