"""Server addresses, and sockets to them."""

import contextlib
import ipaddress
import os
import socket
import ssl
from collections.abc import Sequence
from typing import NamedTuple
from urllib.parse import urlsplit

DEFAULT_PORT = 7481
Path = str | os.PathLike[str]


class Address(NamedTuple):
    host: str  # or the path of a Unix socket
    port: int | None  # None for a Unix socket

    def __str__(self) -> str:
        if self.port is None:
            return f"unix:{self.host}"
        return f"[{self.host}]:{self.port}" if ":" in self.host else f"{self.host}:{self.port}"


def is_local(address: Address) -> bool:
    with contextlib.suppress(ValueError):
        return ipaddress.ip_address(address.host).is_loopback
    return address.port is None or address.host == "localhost"


def parse_addresses(addresses: str | Sequence[str]) -> list[Address]:
    texts = addresses.split(",") if isinstance(addresses, str) else addresses
    if not texts:
        raise ValueError("the list of addresses is empty")
    return list(dict.fromkeys(_parse(text.strip()) for text in texts))


def _parse(text: str) -> Address:
    if text.startswith("unix:"):
        return Address(text.removeprefix("unix:"), None)
    problem = ValueError(f"invalid address {text!r}: expected HOST or HOST:PORT of the wire protocol, or unix:PATH")
    rest = text.removeprefix("ledger://")
    try:
        url = urlsplit("//" + rest)
        port = url.port
    except ValueError:
        raise problem from None
    if not url.hostname or url.netloc != rest or "@" in rest:
        raise problem
    return Address(url.hostname, DEFAULT_PORT if port is None else port)


def tls_context(
    tls: bool | ssl.SSLContext | None, ca: Path | None, cert: Path | None, key: Path | None
) -> ssl.SSLContext | None:
    files = any(path is not None for path in (ca, cert, key))
    if files and tls not in (None, True):
        raise ValueError("ca, cert and key cannot be combined with tls=False or an SSLContext")
    if key is not None and cert is None:
        raise ValueError("key needs cert")
    if isinstance(tls, ssl.SSLContext):
        context = tls
    elif tls or files:
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.minimum_version = ssl.TLSVersion.TLSv1_3
        try:
            if ca is None:
                context.load_default_certs()
            else:
                context.load_verify_locations(ca)
            if cert is not None:
                context.load_cert_chain(cert, key)
        except OSError as e:
            raise ValueError(f"cannot load the TLS files (ca={ca}, cert={cert}, key={key}): {e}") from e
    else:
        return None
    context.set_alpn_protocols(["ledger/1"])
    return context


def dial(address: Address, tls: ssl.SSLContext | None, timeout: float) -> socket.socket:
    if address.port is None:
        s = socket.socket(socket.AF_UNIX)
    else:
        s = socket.create_connection((address.host, address.port), timeout)
    try:
        if address.port is None:
            s.settimeout(timeout)
            s.connect(address.host)
        else:
            s.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        if tls is None:
            return s
        return tls.wrap_socket(s, server_hostname=address.host if address.port else "localhost")
    except BaseException:
        s.close()
        raise
