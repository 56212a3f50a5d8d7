"""Credentials whose files can be replaced while the program runs."""

import math
import os
import threading
import time
from collections.abc import Callable

from ._address import Path
from ._outage import LOG

_TOKEN_MAX = 4096 - 10  # Hello is limited to 4 KiB


class Credential[T]:
    """The result of load for some files. It is loaded again when they change, and is thread safe."""

    def __init__(self, load: Callable[..., T], *files: Path | None) -> None:
        self.renewed = -math.inf  # in the time of time.monotonic
        self._load = load
        self._files = [None if file is None else os.path.abspath(file) for file in files]
        self._lock = threading.Lock()
        self._contents = self._read()
        self._value = load(*files)

    def current(self) -> T:
        with self._lock:
            contents = self._read()
            if contents not in (None, self._contents):
                self._contents = contents
                try:
                    self._value, self.renewed = self._load(*self._files), time.monotonic()
                except ValueError as e:
                    LOG.warning("the old credentials stay in use: %s", e)
            return self._value

    def _read(self) -> list[bytes] | None:
        contents = []
        for file in filter(None, self._files):
            if not os.path.isfile(file):  # a pipe can be read only once
                return None
            try:
                with open(file, "rb") as opened:
                    contents.append(opened.read())
            except OSError:
                contents.append(b"")  # load reports the reason
        return contents


def token_of(text: str, file: Path | None = None) -> Credential[bytes]:
    if file is None:
        return Credential(lambda: _encode(text))
    if text:
        raise ValueError("token cannot be combined with token_file")
    return Credential(_read_token, file)


def _read_token(file: Path) -> bytes:
    try:
        with open(file, encoding="utf-8-sig") as opened:
            text = opened.read().strip()
    except (OSError, UnicodeError) as e:
        raise ValueError(f"cannot read the token in {file}: {e}") from e
    if not text:
        raise ValueError(f"{file} has no token")
    return _encode(text)


def _encode(token: str) -> bytes:
    if len(token.encode()) > _TOKEN_MAX:
        raise ValueError(f"the token is longer than {_TOKEN_MAX} bytes")
    return token.encode()
