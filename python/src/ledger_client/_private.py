"""Reading a directory, through a server that belongs to this process."""

import json
import os
import shutil
import subprocess
import tempfile
import weakref

from ._address import Path
from ._client import Client, connect
from ._errors import LedgerError

_STOP_SECONDS = 15  # the server gives its requests ten
_servers: "weakref.WeakSet[subprocess.Popen[bytes]]" = weakref.WeakSet()


def open(directory: Path, *, ledgerctl: Path | None = None, query_memory: int = 1 << 30) -> Client:
    """Opens the streams below a directory for reading. Other programs can keep writing them.

    It starts a server that only this process can use, and that ends with the client or with Python.
    ledgerctl is the path of that program. The default is the variable LEDGERCTL, or else the one on the PATH.
    query_memory is the most bytes that a query may use in the server.
    """
    root = os.path.abspath(os.path.expanduser(directory))
    if not os.path.isdir(root):
        kind = NotADirectoryError if os.path.exists(root) else FileNotFoundError
        raise kind(f"{root} is not a directory; for a server, use ledger_client.connect()")
    if any(os.path.exists(os.path.join(root, name)) for name in ("stream.json", "partitions.json")):
        parent, name = os.path.split(root)
        raise ValueError(f"{root} is a stream: use ledger_client.open({parent!r}).stream({name!r})")
    server, address, token = _start([_find(ledgerctl), "serve", root, "--private", f"--query-memory={query_memory}"])
    try:
        client = connect([address], token=token)
    except BaseException:
        _stop(server)
        raise
    # Streams and datasets refer to the nodes and not to the client, so they keep the server alive.
    stop = weakref.finalize(client._nodes, _stop, server)
    # Other exit handlers may still read, and the server notices the exit itself.
    stop.atexit = False  # type: ignore[misc, unused-ignore]  # some stubs lack the setter
    client._on_close = stop
    return client


def _find(ledgerctl: Path | None) -> str:
    name = os.fspath(ledgerctl or os.environ.get("LEDGERCTL") or "ledgerctl")
    program = shutil.which(os.path.expanduser(name))
    if program is None:
        raise FileNotFoundError(
            f"open() needs the program {name}, which was not found. Take it from a release archive, or run "
            "`go build -o bin/ ./cmd/ledgerctl` in a clone of Ledger. Then put it on the PATH, or pass ledgerctl=PATH"
        )
    return program


def _start(command: list[str]) -> "tuple[subprocess.Popen[bytes], str, str]":
    """Returns the server, its address and its token."""
    with tempfile.TemporaryFile() as log:  # a pipe that nobody reads would stall the server
        # In a group of its own, the server does not get the Ctrl-C that interrupts a notebook's cell.
        server = subprocess.Popen(
            command,
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=log,
            start_new_session=True,
            creationflags=getattr(subprocess, "CREATE_NEW_PROCESS_GROUP", 0),
        )
        _servers.add(server)
        try:
            assert server.stdout is not None
            with server.stdout:
                line = server.stdout.readline()
            if not line.startswith(b"{"):
                _stop(server)
                log.seek(0)
                raise LedgerError(_reason(command[0], log.read().decode(errors="replace").strip()))
            announced = json.loads(line)
            return server, announced["address"], announced["token"]
        except BaseException:
            _stop(server)
            raise


def _reason(program: str, log: str) -> str:
    if "--private" in log:
        return f"{program} is too old for open(): use the one that came with this package"
    return log or f"{program} did not start a server"


def _stop(server: "subprocess.Popen[bytes]") -> None:
    if server.stdin is None or server.stdin.closed:
        return
    server.stdin.close()
    try:
        server.wait(_STOP_SECONDS)
    except subprocess.TimeoutExpired:
        server.kill()
        server.wait()


def _release_in_child() -> None:
    """A forked process must neither keep its parent's servers alive nor stop them."""
    for server in _servers:
        if server.stdin is not None:
            server.stdin.close()


if hasattr(os, "register_at_fork"):
    os.register_at_fork(after_in_child=_release_in_child)
