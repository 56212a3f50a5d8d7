"""Iterators that refuse a second loop, where a generator would look as if there were no records."""

from collections.abc import Generator, Iterator


class Once[T]:
    """Yields the items of a generator. A loop that begins after the generator has ended raises ValueError."""

    def __init__(self, items: Generator[T], remedy: str) -> None:
        self._items, self._remedy = items, remedy
        self._ended = False

    def __iter__(self) -> Iterator[T]:
        if self._ended:
            raise ValueError(f"this iterator has already ended: {self._remedy}")
        return self

    def __next__(self) -> T:
        try:
            return next(self._items)
        except BaseException:  # any exception ends a generator
            self._ended = True
            raise

    def close(self) -> None:
        """Ends the iteration, and releases its connection."""
        self._ended = True
        self._items.close()
