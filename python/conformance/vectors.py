"""The shared vectors and the golden frames, without a server. TestPythonVectors of the conformance suite runs this."""

import socket
import struct
import unittest
from pathlib import Path

from ledger_client import Field, GapError, NotLeaderError, Schema, UnsupportedError, _call
from ledger_client._address import Address
from ledger_client._connection import Connection
from ledger_client._errors import from_frame
from ledger_client._target import open_handle
from ledger_client._versions import tag
from ledger_client._wire import CHECKSUMMED, HEADER, TAKEOVER, Type, encode
from ledger_client._writer import partition_of

ROOT = Path(__file__).parents[2]


def vectors(name: str) -> list[list[str]]:
    lines = (ROOT / "internal/testkit/clients/testdata" / name).read_text(encoding="utf-8").splitlines()
    found = [line.split("\t") for line in lines if not line.startswith("#")]
    assert found
    return found


def golden_frames() -> dict[str, bytes]:
    files = (ROOT / "internal/remote/protocol/testdata").glob("*.golden")
    lines = [line for path in files for line in path.read_text().splitlines()]
    return {name: bytes.fromhex(digits) for name, _, digits in (line.rpartition(" ") for line in lines)}


FRAMES = golden_frames()


class VectorsTest(unittest.TestCase):
    def test_tags(self) -> None:
        for stream_id, text, size, want in vectors("tags.tsv"):
            unit, *fields = (word.split(":") for word in text.split())
            schema = Schema(unit[0], (Field(name, kind, *map(int, scale)) for name, kind, *scale in fields))
            self.assertEqual((schema.record.size, tag(schema, bytes.fromhex(stream_id))), (int(size), int(want, 16)))

    def test_partitions(self) -> None:
        for key, *want in vectors("partitions.tsv"):
            self.assertEqual([str(partition_of(int(key), count)) for count in (2, 7, 256)], want)


class FramesTest(unittest.TestCase):
    def connect(self) -> tuple[Connection, socket.socket]:
        with socket.create_server(("127.0.0.1", 0)) as listener:
            connection = Connection(Address("127.0.0.1", listener.getsockname()[1]), None, 60)
            server, _ = listener.accept()
        self.addCleanup(connection.close)
        self.addCleanup(server.close)
        return connection, server

    def assert_sent(self, server: socket.socket, name: str) -> None:
        self.assertEqual(server.recv(len(FRAMES[name]), socket.MSG_WAITALL), FRAMES[name])

    def test_headers_and_checksums(self) -> None:
        known = {name: frame for name, frame in FRAMES.items() if frame[4] in set(Type)}
        self.assertGreater(len(known), 25)
        for name, frame in known.items():
            _, kind, _, _, request = HEADER.unpack_from(frame)
            body = frame[HEADER.size + (4 if kind in CHECKSUMMED else 0) :]
            self.assertEqual(encode(kind, request, body), frame, name)

    def test_errors(self) -> None:
        gap, leader = (from_frame(FRAMES[name][HEADER.size :]) for name in ("error", "error leader"))
        self.assertEqual((type(gap), gap.a, gap.b, gap.text), (GapError, 1, 2, "retention"))
        self.assertEqual((gap.unknown, gap.retry), (True, True))
        self.assertEqual((type(leader), leader.text, leader.unknown), (NotLeaderError, "10.0.0.2:7481", False))

    def test_welcome(self) -> None:
        connection, server = self.connect()
        server.sendall(FRAMES["welcome all"])
        connection.hello(b"secret")
        self.assert_sent(server, "hello 2")

    def test_welcome_of_an_old_server(self) -> None:
        connection, server = self.connect()
        server.sendall(FRAMES["welcome moves"])
        self.assertRaisesRegex(UnsupportedError, "upgrade", connection.hello, b"secret")

    def test_open(self) -> None:
        connection, server = self.connect()
        server.sendall(FRAMES["ping"] + FRAMES["opened"])
        producer = b"0123456789abcdefABCDEFGHIJKLMNOP"
        id_fields = 64  # the recorded frame has this flag, which servers ignore
        opened = open_handle(connection, "fills", float("inf"), producer=producer, flags=TAKEOVER | id_fields)
        self.assert_sent(server, "open id fields")
        self.assert_sent(server, "pong")
        self.assertEqual(opened[1:], (1, 2, 3, 4, 6, 2))
        self.assertEqual((opened.target.id, opened.target.batch_max), (b"0123456789abcdef", 7))

    def test_result(self) -> None:
        connection, server = self.connect()
        (request,) = struct.unpack_from("<Q", FRAMES["result"], 8)
        for _ in range(request - 1):
            connection.start(Type.STATS, bytes(4))
        server.sendall(FRAMES["result"])
        self.assertEqual(_call.value(connection, {"op": "producer"}), 7)


if __name__ == "__main__":
    unittest.main()
