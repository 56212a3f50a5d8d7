"""Addresses, credentials, TLS and the identity of a server."""

import socket
from unittest import mock

import ledger_client as lc
from harness import ServerTest, free_address


class ConnectTest(ServerTest):
    def test_addresses(self) -> None:
        name = self.create().name
        self.assertIn(name, self.connect(f"ledger://{self.addresses()}").streams())
        with self.assertRaisesRegex(lc.UnavailableError, "runs standalone"):
            self.connect(f"ledger://{free_address()},{self.addresses()}", timeout=1)
        self.assertRaises(lc.UnavailableError, self.connect, free_address())
        self.assertRaises(lc.LedgerError, self.connect, self.servers[0].http)
        for address in ("http://127.0.0.1:1", "127.0.0.1:x", "127.0.0.1:1/fills", " "):
            self.assertRaises(ValueError, self.connect, address)

    def test_another_machine_needs_tls(self) -> None:
        name, connect = self.create().name, socket.create_connection
        host, port = self.addresses().split(":")
        with mock.patch("socket.create_connection", lambda _, timeout: connect((host, int(port)), timeout)):
            self.assertRaises(lc.LedgerError, self.connect, "ledger.invalid", timeout=1)  # the server has no TLS
            self.assertIn(name, self.connect("ledger.invalid", tls=False).streams())

    def test_errors(self) -> None:
        self.assertRaises(lc.AccessError, self.connect, token="wrong")
        client, name = self.connect(), self.create().name
        self.assertRaises(lc.NotFoundError, client.stream, "absent")
        self.assertRaises(ValueError, client.stream, name, schema="ns id:u64:2")
        tail = client.stream(name).tail()
        client.close()
        self.assertRaisesRegex(lc.LedgerError, "closed", next, tail)

    def test_client_certificate(self) -> None:
        self.certificate("server")
        self.certificate("client", "URI:ledger:gateway")
        server = self.add_server()
        self.servers.remove(server)
        self.ctl("create", str(server.dir / "secret"), "--field=id:u64")
        server.flags = ["--cert=server.pem", "--key=server.key", "--client-ca=client.pem"]
        server.start()
        files = {"ca": self.home / "server.pem", "cert": self.home / "client.pem", "key": self.home / "client.key"}
        stream = self.connect(server.wire, token="", **files).stream("secret")
        self.assertRaises(lc.AccessError, stream.append, [(1, 1)])
        self.connect(server.wire, ca=files["ca"]).stream("secret").append([(1, 1)] * 50000, raw=True)
        self.assertEqual(sum(r["id"] for r in stream.read(raw=True)), 50000)
        self.assertRaisesRegex(lc.UnavailableError, "certificate", self.connect, server.wire, tls=True)
        self.assertRaises(lc.LedgerError, self.connect, server.wire)
