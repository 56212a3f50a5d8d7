"""Why a client cannot connect."""

import logging
import math
import threading
import time
from typing import NamedTuple

from ._address import Address

# Not warnings: a program that turns those into errors must still outlast an outage.
LOG = logging.getLogger("ledger_client")

_WARN_AFTER = 3.0  # seconds; longer than a failover or a restart, which need no warning
_WARN_EVERY = 30.0
_LIFETIME = 20.0  # longer than the time between two attempts at one address


class _Failure(NamedTuple):
    reason: str
    first: float
    last: float


class Outage:
    """Has a reason for each address, because followers may keep accepting a client that cannot reach the leader."""

    def __init__(self) -> None:
        self._lock = threading.RLock()
        self._failures: dict[Address, _Failure] = {}
        self._warned = -math.inf

    def connected(self, address: Address) -> None:
        with self._lock:
            self._failures.pop(address, None)

    def failed(self, address: Address, error: Exception) -> None:
        with self._lock:
            now, previous = time.monotonic(), self._recent().get(address)
            first = previous.first if previous else now
            self._failures[address] = _Failure(str(error), first, now)
            if now - first >= _WARN_AFTER and now - self._warned >= _WARN_EVERY:
                self._warned = now
                LOG.warning("cannot connect, and still trying: %s", self.explain(error))

    def explain(self, error: Exception) -> str:
        """Returns the text of an error, followed by the other recent reasons."""
        others = [f.reason for f in self._recent().values() if f.reason not in str(error)]
        return "; ".join([str(error), *others])

    def _recent(self) -> dict[Address, _Failure]:
        with self._lock:
            return {address: f for address, f in self._failures.items() if time.monotonic() - f.last <= _LIFETIME}
