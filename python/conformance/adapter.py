"""The Python client's adapter for the conformance suite. internal/testkit/clients/README.md defines its lines."""

import itertools
import sys
from collections.abc import Iterable
from decimal import Decimal
from typing import Any

import ledger_client as lc

FEATURES = "names receipts sets cursors consumers net queries tls unix current"


class MismatchError(Exception):
    """The client reports another schema and a wrong value by the same class."""


KINDS: dict[type[Exception], str] = {
    ValueError: "value",
    MismatchError: "mismatch",
    lc.AccessError: "access",
    lc.ProducerBusyError: "busy",
    lc.FencedError: "fenced",
    lc.GapError: "gap",
    lc.RewoundError: "rewound",
    lc.CompactedError: "compacted",
    lc.StreamChangedError: "changed",
}


def from_word(word: str, field: lc.Field, strings: set[str]) -> object:
    if field.is_id or field.name in strings:
        return word
    if field.is_time:
        return lc.Timestamp.from_epoch_ns(int(word)) if word else None
    return Decimal(word)


def to_word(value: object) -> str:
    if isinstance(value, lc.Timestamp):
        return str(value.epoch_ns)
    if isinstance(value, Decimal):
        return format(value, "f")
    return "" if value is None else str(value)


def say(status: str, values: Iterable[object] = ()) -> None:
    sys.stdout.write("\t".join([status, *map(to_word, values)]) + "\n")


def say_record(record: dict[str, Any]) -> None:
    say("row", (value for name, value in record.items() if name != "partition"))


def say_error(error: Exception) -> None:
    unknown = isinstance(error, lc.OutcomeUnknownError)
    cause = error.cause if isinstance(error, lc.OutcomeUnknownError) else error
    kind = next((name for base, name in KINDS.items() if isinstance(cause, base)), "other")
    numbers = (cause.a, cause.b) if isinstance(cause, lc.ServerError) else (0, 0)
    say("error", [kind, "unknown" if unknown else "refused", *numbers, " ".join(str(error).split())])


def options(words: Iterable[str]) -> dict[str, Any]:
    return dict(word.split("=", 1) for word in words)


class Stream:
    """A stream that takes words."""

    def __init__(self, client: lc.Client, name: str, schema: str) -> None:
        unit, *fields = schema.replace(":dict", "").split()
        self.strings = {field.split(":")[0] for field in schema.split() if field.endswith(":dict")}
        try:
            self.stream = client.stream(name, schema=" ".join([unit, *fields]), learn=self.strings)
        except lc.NotFoundError:
            self.stream = client.create(name, fields, unit=unit, learn=self.strings)
        except ValueError as e:
            raise MismatchError(e) from e
        self.is_set = self.stream.partition_count() > 0

    def records(self, words: tuple[str, ...]) -> list[list[object]]:
        fields = self.stream.schema.columns[1:]
        return [
            [from_word(word, field, self.strings) for word, field in zip(words[at:], fields, strict=False)]
            for at in range(0, len(words), len(fields))
        ]


class Adapter:
    """Each command is a method. It returns the result, or None."""

    def __init__(self) -> None:
        self.client: lc.Client
        self.streams: dict[str, Stream] = {}
        self.producers: dict[str, tuple[Stream, lc.Producer, list[lc.PendingAppend]]] = {}
        self.readers: dict[str, lc.Reader] = {}
        self.finite: set[str] = set()  # the readers that never wait for records
        self.consumers: dict[str, lc.Consumer] = {}
        self.uncommitted: dict[str, int] = {}  # the end of what each reader has printed

    def features(self) -> list[str]:
        return FEATURES.split()

    def connect(self, location: str, token: str, timeout: str, ca: str) -> None:
        addresses = location.replace("ledger+unix://", "unix:")
        self.client = lc.connect(addresses, token=token, timeout=int(timeout) / 1000, ca=ca or None)

    def ensure(self, handle: str, name: str, schema: str) -> None:
        self.streams[handle] = Stream(self.client, name, schema)

    def append(self, handle: str, *words: str) -> list[int]:
        s = self.streams[handle]
        if s.is_set:
            s.stream.append_by_key(s.records(words))
            return []
        return [s.stream.append(s.records(words)).start]

    def producer(self, handle: str, stream: str, name: str, *words: str) -> list[int]:
        s = self.streams[stream]
        producer = s.stream.producer(name, takeover="takeover" in options(words))
        self.producers[handle] = s, producer, []
        return [producer.last_batch]

    def send(self, handle: str, *words: str) -> None:
        s, producer, sent = self.producers[handle]
        sent.append(producer.submit(s.records(words)))

    def flush(self, handle: str) -> None:
        self.producers[handle][1].flush()

    def receipt(self, handle: str, index: str) -> list[int]:
        return [self.producers[handle][2][int(index)].result().start]

    def scan(self, handle: str, stream: str, *words: str) -> None:
        s, given = self.streams[stream].stream, options(words)
        read = s.tail if "follow" in given else s.read
        if "follow" not in given:
            self.finite.add(handle)
        self.readers[handle] = read(
            int(given["from"]) if "from" in given else None,
            where=given.get("where"),
            resume=given.get("cursor"),
            amendments="apply" if "net" in given else None,
        )

    def consume(self, handle: str, stream: str, name: str) -> None:
        self.consumers[handle] = self.streams[stream].stream.consumer(name)
        self.readers[handle] = self.consumers[handle].tail()

    def next(self, handle: str) -> None:
        if handle in self.consumers and handle in self.uncommitted:
            self.consumers[handle].commit(self.uncommitted.pop(handle))
        record = next(self.readers[handle])
        self.uncommitted[handle] = record["seq"] + 1
        say_record(record)
        if handle in self.finite:  # a command for each record would make long scans slow
            for record in itertools.islice(self.readers[handle], 1000):
                say_record(record)

    def cursor(self, handle: str) -> list[str]:
        return [self.readers[handle].cursor]

    def find(self, handle: str, field: str, *ids: str) -> None:
        for record in self.streams[handle].stream.find(field, ids):
            say_record(record)

    def query(self, handle: str, name: str, *words: str) -> None:
        for row in self.streams[handle].stream.query(name, **options(words)).rows:
            say("row", row)

    def close(self, handle: str) -> None:
        if handle in self.producers:
            self.producers.pop(handle)[1].close()
        else:
            self.readers.pop(handle).close()


def main() -> None:
    adapter = Adapter()
    for line in sys.stdin:
        command, *arguments = line.removesuffix("\n").split("\t")
        try:
            say("ok", getattr(adapter, command)(*arguments) or ())
        except StopIteration:
            say("end")
        except (lc.LedgerError, ValueError, MismatchError) as e:
            say_error(e)
        sys.stdout.flush()


if __name__ == "__main__":
    main()
