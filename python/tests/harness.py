"""Real ledgerctl servers on loopback, and a proxy that injects faults. LEDGERCTL is the program's path."""

import contextlib
import hashlib
import itertools
import os
import shutil
import socket
import subprocess
import tempfile
import threading
import time
import unittest
import urllib.request
from collections.abc import Callable
from pathlib import Path
from typing import Any

import ledger_client

PATIENCE = 60  # seconds; only a failing test waits so long
_names = itertools.count()
_held: dict[str, socket.socket] = {}


def until(done: Callable[[], object]) -> None:
    deadline = time.monotonic() + PATIENCE
    while not done():
        if time.monotonic() > deadline:
            raise AssertionError("the condition did not become true")
        time.sleep(0.02)


def free_address() -> str:
    """Returns an address that nothing listens on. It stays bound, which keeps the system from assigning it again."""
    s = socket.socket()
    s.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    s.bind(("127.0.0.1", 0))
    address = f"127.0.0.1:{s.getsockname()[1]}"
    if os.uname().sysname == "Linux":  # elsewhere a server could not bind it too
        _held[address] = s
    else:
        s.close()
    return address


class Server:
    def __init__(self, home: Path, name: str) -> None:
        self.home, self.dir = home, home / name
        self.wire, self.http, self.node = free_address(), free_address(), free_address()
        self.flags: list[str] = []
        self.process: subprocess.Popen[bytes] | None = None
        self.dir.mkdir()

    def start(self) -> None:
        flags = ["--wire", self.wire, "--http", self.http, "--access", "access", *self.flags]
        log = self.dir.with_suffix(".log")
        with log.open("ab") as out:
            command = [os.environ["LEDGERCTL"], "serve", str(self.dir), *flags]
            self.process = process = subprocess.Popen(command, cwd=self.home, stdout=out, stderr=out)

        def listening() -> bool:
            assert process.poll() is None, log.read_text()
            with socket.socket() as s:
                return s.connect_ex(("127.0.0.1", int(self.wire.split(":")[1]))) == 0

        until(listening)

    def kill(self) -> None:
        if self.process:
            self.process.kill()
            self.process.wait()
            self.process = None

    def get(self, path: str) -> bytes:
        request = urllib.request.Request(f"http://{self.http}{path}", headers={"Authorization": "Bearer ops"})
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=PATIENCE) as response:
            return bytes(response.read())


class ServerTest(unittest.TestCase):
    """Shares one standalone server among its tests. The tokens are ops, desk (read) and feed (append)."""

    home: Path
    servers: list[Server]

    @classmethod
    def setUpClass(cls) -> None:
        directory = tempfile.TemporaryDirectory()
        cls.addClassCleanup(directory.cleanup)
        cls.home, cls.servers = Path(directory.name), []
        roles = {"ops": "admin", "desk": "read", "feed": "append"}
        access = "".join(f"{n} sha256:{hashlib.sha256(n.encode()).hexdigest()} {r} *\n" for n, r in roles.items())
        for name, text in (("access", access + "gateway cert read *\n"), ("token", "ops")):
            (cls.home / name).touch(0o600)
            (cls.home / name).write_text(text)
        cls.start_servers()

    @classmethod
    def start_servers(cls) -> None:
        cls.add_server().start()

    @classmethod
    def add_server(cls) -> Server:
        server = Server(cls.home, f"server{next(_names)}")
        cls.addClassCleanup(server.kill)
        cls.servers.append(server)
        return server

    @classmethod
    def addresses(cls) -> str:
        return ",".join(s.wire for s in cls.servers)

    @classmethod
    def url(cls, name: str) -> str:
        return f"ledger://{cls.addresses()}/{name}"

    @classmethod
    def ctl(cls, *args: str, stdin: str = "") -> str:
        env = {**os.environ, "LEDGER_TOKEN_FILE": str(cls.home / "token")}
        command = [os.environ["LEDGERCTL"], *args]
        done = subprocess.run(
            command, env=env, input=stdin, capture_output=True, errors="surrogateescape", timeout=PATIENCE, check=False
        )
        assert done.returncode == 0, f"{args}: {done.stderr}"
        return done.stdout

    @classmethod
    def copy_as_restored(cls, stream: Path, to: Path) -> None:
        """Copies a stream as a backup and its restore would. No writer opens the backup itself."""
        with tempfile.TemporaryDirectory(dir=cls.home) as work:
            cls.ctl("restore", str(stream), work)
            shutil.move(Path(work, stream.name), to)

    @classmethod
    def certificate(cls, name: str, alternative: str = "IP:127.0.0.1") -> None:
        """Writes NAME.key and NAME.pem, a certificate that is its own authority."""
        if not shutil.which("openssl"):
            raise unittest.SkipTest("openssl is not installed")
        command = (
            f"openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2 -subj /CN={name} "
            f"-pkeyopt ec_param_enc:named_curve -keyout {name}.key -out {name}.pem "
            f"-addext subjectAltName={alternative}"
        )
        subprocess.run(command.split(), cwd=cls.home, check=True, capture_output=True)

    def connect(self, addresses: str | None = None, **options: Any) -> ledger_client.Client:
        client = ledger_client.connect(
            addresses or self.addresses(), **{"token": "ops", "timeout": PATIENCE, **options}
        )
        self.addCleanup(client.close)
        return client

    def create(self, fields: str = "id:u64", *flags: str) -> ledger_client.Stream:
        name = f"s{next(_names)}"
        self.ctl("create", self.url(name), *(f"--field={f}" for f in fields.split()), *flags)
        return self.connect().stream(name)

    def proxy(self, target: str) -> Proxy:
        proxy = Proxy(target)
        self.addCleanup(proxy.close)
        return proxy


class Proxy:
    """Forwards connections. It can cut them after a number of response bytes, and discard responses."""

    def __init__(self, target: str) -> None:
        self.target = target
        self.cut_after: int | None = None
        self.mute = False
        self.connections = 0
        self._sockets: list[socket.socket] = []
        self._listener = socket.create_server(("127.0.0.1", 0))
        self.address = f"127.0.0.1:{self._listener.getsockname()[1]}"
        threading.Thread(target=self._accept, daemon=True).start()

    def cut(self) -> None:
        while self._sockets:
            _hang_up(self._sockets.pop())

    def close(self) -> None:
        _hang_up(self._listener)
        self.cut()

    def _accept(self) -> None:
        with contextlib.suppress(OSError):
            while True:
                near, _ = self._listener.accept()
                far = socket.socket()
                far.connect_ex(("127.0.0.1", int(self.target.split(":")[1])))
                self.connections += 1
                self._sockets += [near, far]
                for args in ((near, far, False), (far, near, True)):
                    threading.Thread(target=self._copy, args=args, daemon=True).start()

    def _copy(self, source: socket.socket, sink: socket.socket, responses: bool) -> None:
        left = self.cut_after if responses and self.cut_after else 2**62
        with contextlib.suppress(OSError):
            sink.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            while left and (data := source.recv(min(left, 1 << 16))):
                left -= len(data)
                if not (responses and self.mute):
                    sink.sendall(data)
        _hang_up(source)
        _hang_up(sink)


def _hang_up(s: socket.socket) -> None:
    with contextlib.suppress(OSError):
        s.shutdown(socket.SHUT_RDWR)
    s.close()
