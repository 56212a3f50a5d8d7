"""Reading a directory, through a server that belongs to this process."""

import contextlib
import json
import os
import shutil
import subprocess
import tempfile
import weakref
from functools import partial
from typing import IO

from . import _directory
from ._address import Path
from ._client import Client, connect
from ._errors import LedgerError, UnavailableError

_STOP_SECONDS = 15  # the server gives its requests ten
_LOG_END = 500  # bytes of the server's log that an error quotes
# The server gets no other variables. Some would make it act for this process, as NOTIFY_SOCKET does.
_VARIABLES = (
    *("PATH", "HOME", "USERPROFILE", "SYSTEMROOT", "TMPDIR", "TEMP", "TMP", "XDG_CACHE_HOME", "LOCALAPPDATA"),
    *("TZ", "ZONEINFO", "GOMAXPROCS", "GOMEMLIMIT"),
)
# If a stream has an S3 bucket, it also gets those that start so. Without them, it would read as another account.
_S3_PREFIXES = ("AWS_", "MINIO_", "SSL_CERT_", "HTTP_PROXY", "HTTPS_PROXY", "NO_PROXY")
_servers: weakref.WeakSet[subprocess.Popen[bytes]] = weakref.WeakSet()


def open(directory: Path, *, ledgerctl: Path | None = None, query_memory: int = 1 << 30) -> Client:
    """Opens the streams below a directory for reading. Other programs can keep writing them.

    It starts a server that only this process can use, and that ends with the client or with Python.
    ledgerctl is the path of that program. The default is the variable LEDGERCTL, or else the one on the PATH.
    query_memory is the most bytes that a query may use in the server.
    """
    root = os.path.abspath(os.path.expanduser(directory))
    _directory.check(root)
    command = [_find(ledgerctl), "serve", root, "--private", f"--query-memory={query_memory}"]
    with contextlib.ExitStack() as failure:
        log = failure.enter_context(tempfile.TemporaryFile())  # a pipe that nobody reads would stall the server
        server, address, token = _start(command, _environment(root), log)
        failure.callback(_stop, server)
        client = failure.enter_context(connect([address], token=token))
        if not client.streams():
            _directory.check_unused(root)
        failure.pop_all()
    client._nodes.check_server = partial(_check_alive, server, log, root)
    client._explain = partial(_directory.explain, root)
    # Streams and datasets refer to the nodes and not to the client, so they keep the server alive.
    stop = weakref.finalize(client._nodes, _release, server, log, address)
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


def _environment(root: str) -> dict[str, str]:
    prefixes = _S3_PREFIXES if _directory.uses_s3(root) else ()
    return {name: text for name, text in os.environ.items() if name in _VARIABLES or name.upper().startswith(prefixes)}


def _start(command: list[str], env: dict[str, str], log: IO[bytes]) -> tuple[subprocess.Popen[bytes], str, str]:
    """Returns the server, its address and its token."""
    # In a group of its own, the server does not get the Ctrl-C that interrupts a notebook's cell.
    server = subprocess.Popen(
        command,
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
        stderr=log,
        env=env,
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
            reason = log.read().decode(errors="replace").strip()
            raise LedgerError(reason or f"{command[0]} did not start a server")
        announced = json.loads(line)
        return server, announced["address"], announced["token"]
    except BaseException:
        _stop(server)
        raise


def _check_alive(server: subprocess.Popen[bytes], log: IO[bytes], root: str) -> None:
    """Nothing restarts the server, so a client must not wait for it as it would for a node."""
    status = server.poll()
    if status is None:
        return
    log.seek(max(0, log.seek(0, os.SEEK_END) - _LOG_END))
    end = log.read().decode(errors="replace").strip()
    how = f"was ended by signal {-status}" if status < 0 else f"has exited with status {status}"
    raise UnavailableError(f"the server for {root} {how}: call open() again" + (end and f". Its log ends: {end}"))


def _release(server: subprocess.Popen[bytes], log: IO[bytes], address: str) -> None:
    _stop(server)
    log.close()
    was_killed = (server.returncode or 0) < 0
    if was_killed and address.startswith("unix:"):  # otherwise the server has removed its socket
        socket = address.removeprefix("unix:")
        with contextlib.suppress(OSError):
            os.unlink(socket)
            os.rmdir(os.path.dirname(socket))


def _stop(server: subprocess.Popen[bytes]) -> None:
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
