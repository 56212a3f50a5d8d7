"""Reading a directory through a private server."""

import gc
import json
import os
import re
import signal
import stat
import subprocess
import sys
import unittest
from pathlib import Path
from unittest import mock

import ledger_client
from harness import ServerTest, free_address, until


def socket_dir(client: ledger_client.Client | ledger_client.Stream) -> Path:
    return Path(client._nodes.addresses[0].host).parent


class OpenTest(ServerTest):
    def test_beside_a_writer(self) -> None:
        written = self.create("sym:u16")
        settings = {"LEDGER_ACCESS": "missing", "LEDGER_CONFIG": "missing", "TMPDIR": "/" + "x" * 100}
        with mock.patch.dict(os.environ, settings), ledger_client.open(self.servers[0].dir) as client:
            read = client.stream(written.name)
            self.assertEqual(list(read.read()), [])
            written.append([(1, "ACME")])
            self.assertEqual([r["sym"] for r in read.read()], ["ACME"])
            self.assertRaisesRegex(ledger_client.LedgerError, "read.only", read.append, [(2, "ACME")])
            self.assertEqual(stat.S_IMODE(socket_dir(client).stat().st_mode), 0o700)
            self.assertRaises(ledger_client.AccessError, ledger_client.connect, str(client._nodes.addresses[0]))
        self.assertFalse(socket_dir(client).exists())

    def test_server_lives_as_long_as_a_stream(self) -> None:
        stream = ledger_client.open(self.servers[0].dir).stream(self.create().name)
        gc.collect()
        self.assertEqual(list(stream.read()), [])
        directory = socket_dir(stream)
        del stream
        until(lambda: gc.collect() >= 0 and not directory.exists())

    def test_server_ends_after_a_kill(self) -> None:
        program = """import ledger_client, os, sys
client = ledger_client.open(sys.argv[1])
if os.fork():  # the child outlives the kill
    print(client._nodes.addresses[0].host, flush=True)
sys.stdin.read()"""
        command = [sys.executable, "-c", program, str(self.servers[0].dir)]
        with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as python:
            assert python.stdout is not None
            socket = Path(python.stdout.readline().strip())
            self.assertTrue(socket.is_socket())
            python.kill()
            until(lambda: not socket.parent.exists())

    def wrapper(self, line: str) -> Path:
        """Returns a program that runs a line of the shell, and then becomes ledgerctl."""
        path = self.home / "wrapper"
        path.write_text(f'#!/bin/sh\n{line}\nexec "{os.environ["LEDGERCTL"]}" "$@"\n')
        path.chmod(0o700)
        return path

    def test_environment(self) -> None:
        program = self.wrapper(f'env > "{self.home}/env"')
        settings = {"NOTIFY_SOCKET": str(self.home / "none"), "AWS_SESSION_TOKEN": "made-up", "TZ": "UTC"}
        with mock.patch.dict(os.environ, settings):
            ledger_client.open(self.servers[0].dir, ledgerctl=program).close()
        passed = {line.partition("=")[0] for line in (self.home / "env").read_text().splitlines()}
        self.assertEqual(passed & settings.keys(), {"TZ"})

    def test_environment_for_a_bucket(self) -> None:
        program = self.wrapper(f'env > "{self.home}/env"')
        needed = {"AWS_ACCESS_KEY_ID": "made-up", "AWS_SECRET_ACCESS_KEY": "made-up", "no_proxy": "127.0.0.1"}
        for flags in ([], ["--partitions=2", "--key=id"]):
            root = self.home / f"tiered{len(flags)}"
            self.ctl("create", str(root / "fills"), "--field=id:u32", *flags)
            file = max(root.rglob("stream.json"))
            tier = {"url": "s3://archive/fills", "endpoint": f"http://{free_address()}"}
            file.write_text(json.dumps(json.loads(file.read_text()) | {"tier": tier}))  # tier set needs a bucket
            with mock.patch.dict(os.environ, needed, APP_PASSWORD="made-up"):
                ledger_client.open(root, ledgerctl=program).close()
            passed = {line.partition("=")[0] for line in (self.home / "env").read_text().splitlines()}
            self.assertEqual(passed & {*needed, "APP_PASSWORD"}, {*needed})

    def test_server_dies(self) -> None:
        name = self.create().name
        with ledger_client.open(self.servers[0].dir, ledgerctl=self.wrapper(f'echo $$ > "{self.home}/pid"')) as client:
            stream = client.stream(name)
            tail = stream.tail()
            os.kill(int((self.home / "pid").read_text()), signal.SIGKILL)
            for call in (lambda: next(tail), stream.read, client.streams):
                self.assertRaisesRegex(ledger_client.UnavailableError, "^the server .* signal 9: call open", call)
        self.assertFalse(socket_dir(client).exists())

    def test_parent_directory(self) -> None:
        root = self.home / "project"
        self.ctl("create", str(root / "data" / "fills"), "--field=qty:u32")
        advice = re.escape(f"ledger_client.open({str(root / 'data')!r}).stream('fills')")
        with self.assertWarnsRegex(ledger_client.LedgerWarning, advice):
            client = ledger_client.open(root)
        self.ctl("create", str(root / "other"), "--field=qty:u32")
        with client:
            self.assertEqual(list(client.stream("other").read()), [])
            for name in ("fills", "data/fills"):
                self.assertRaisesRegex(ledger_client.ServerError, advice, client.stream, name)

    @unittest.skipIf(os.geteuid() == 0, "root can read everything")
    def test_permission(self) -> None:
        root = self.home / "above" / "data"
        self.ctl("create", str(root / "fills"), "--field=qty:u32")
        for path in (root.parent, root, root / "fills", root / "fills" / "stream.json"):
            mode = path.stat().st_mode
            path.chmod(0)
            try:
                with self.assertRaisesRegex((PermissionError, ledger_client.ServerError), "no permission to read"):
                    ledger_client.open(root).stream("fills")
            finally:
                path.chmod(mode)

    def test_errors(self) -> None:
        root = self.servers[0].dir
        self.assertRaisesRegex(FileNotFoundError, "go build", ledger_client.open, root, ledgerctl=root / "none")
        self.assertRaisesRegex(FileNotFoundError, "not a directory", ledger_client.open, root / "none")
        self.assertRaisesRegex(ledger_client.LedgerError, "query-memory", ledger_client.open, root, query_memory=-1)
        self.assertRaisesRegex(ValueError, "ledger_client.open", ledger_client.connect, str(root))
        self.assertRaisesRegex(TypeError, "ledger_client.open", ledger_client.connect, root)
        self.assertRaisesRegex(AssertionError, "cannot be combined", self.ctl, "serve", root, "--private", "--no-auth")
        for stream in (self.create(), self.create("id:u64", "--partitions=2", "--key=id")):
            self.assertRaisesRegex(ValueError, "is a stream", ledger_client.open, root / stream.name)
        self.assertNotIn("open", ledger_client.__all__)
