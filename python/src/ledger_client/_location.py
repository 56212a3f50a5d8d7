"""Opens a location as ledgerctl does, with the credentials of the environment."""

import contextlib
import os
import sys
from pathlib import Path
from typing import Any

from . import _private
from ._address import Address, is_local, parse_addresses
from ._client import Client, connect
from ._errors import AccessError, UnavailableError

_TLS_VARIABLES = {"ca": "LEDGER_CA", "cert": "LEDGER_CLIENT_CERT", "key": "LEDGER_CLIENT_KEY"}


def open_location(location: str) -> Client:
    scheme, is_url, rest = location.partition("://")
    if not is_url:
        return _private.open(location)
    rest = rest.rstrip("/")
    if scheme == "ledger+unix":
        rest = "unix:" + rest
    elif scheme != "ledger" or "/" in rest:
        raise ValueError(f"{location}: write a server as ledger://HOST:PORT, and name its streams in the statement")
    addresses = parse_addresses(rest)
    tls: dict[str, Any] = {option: os.environ.get(name) or None for option, name in _TLS_VARIABLES.items()}
    if all(map(is_local, addresses)):  # otherwise a token must not travel in the clear
        try:
            return _connect(addresses, {})
        except UnavailableError:
            if not any(tls.values()):
                raise
    return _connect(addresses, {"tls": True, **tls})


def _connect(addresses: list[Address], options: dict[str, Any]) -> Client:
    nodes = [str(address) for address in addresses]
    if named := os.environ.get("LEDGER_TOKEN_FILE"):
        return connect(nodes, token_file=named, **options)
    *earlier, last = _tokens(addresses, bool(options.get("cert")))
    for token in earlier:  # a stopped node may have left that of an earlier cluster
        with contextlib.suppress(AccessError):
            return connect(nodes, token=token, **options)
    return connect(nodes, token=last, **options)


def _tokens(addresses: list[Address], has_certificate: bool) -> list[str]:
    if has_certificate:
        return [""]
    files = [_token_directory() / "ledger" / f"{a.port}.token" for a in addresses if is_local(a)]
    return [file.read_text().strip() for file in files if file.exists()] or [""]


def _token_directory() -> Path:
    """Returns where local servers leave their tokens."""
    caches = {"darwin": "~/Library/Caches", "win32": os.environ.get("LOCALAPPDATA", "")}
    cache = caches.get(sys.platform) or os.environ.get("XDG_CACHE_HOME") or "~/.cache"
    return Path(os.environ.get("XDG_RUNTIME_DIR") or cache).expanduser()
