#!/usr/bin/env python3
"""Print a stream's records as CSV: seq, ts, then the fields, as stored integers or IDs.

    read.py DIR > records.csv

A second reader of the format, written from docs/spec/format.md alone, with nothing but
Python's standard library. It takes no lock and changes nothing. It stops with an
error where records are gone and drops.json doesn't say so. It is no verify: it
doesn't look for acknowledged frames behind damage in the newest journal, and it
reads a stream that a writer is busy with once, as it finds it.
"""

import json
import os
import re
import struct
import sys
import uuid
import zlib
from collections.abc import Callable, Iterator

FEATURES = {"schemas", "compaction", "evidence", "extended_fields"}
KINDS = {"i8": "b", "u8": "B", "i16": "h", "u16": "H", "i32": "i", "u32": "I", "i64": "q", "u64": "Q"}
CODES = {1: "b", 2: "B", 3: "h", 4: "H", 5: "i", 6: "I", 7: "q", 8: "Q"}
UNITS = {"ns": 1, "us": 2, "ms": 3}
CASTAGNOLI = []
for n in range(256):
    for _ in range(8):
        n = n >> 1 ^ (0x82F63B78 if n & 1 else 0)
    CASTAGNOLI.append(n)


class Damaged(Exception):
    pass


def check(holds, *what):
    if not holds:
        raise Damaged(": ".join(map(str, what)))


def crc32c(data, crc=0):
    crc ^= 0xFFFFFFFF
    for byte in data:
        crc = CASTAGNOLI[(crc ^ byte) & 255] ^ crc >> 8
    return crc ^ 0xFFFFFFFF


def read(path):
    with open(path, "rb") as file:
        return file.read()


def read_json(path):
    """A JSON file whose last member is the CRC of all bytes but its own digits."""
    data = read(path)
    at = data.rfind(b'"crc": "') + 8
    digits = data[at : at + 8]
    check(at >= 8 and re.fullmatch(rb"[0-9a-f]{8}", digits), path, "no checksum")
    check(int(digits, 16) == zlib.crc32(data[at + 8 :], zlib.crc32(data[:at])), path, "bad checksum")
    value = json.loads(data)
    check(value["version"] <= 6, path, "of a later release")
    return value


def packed_rows(b, width):
    """The records of a packed frame of a journal, in row form."""
    (seq, left), at, rows = struct.unpack_from("<QQ", b), 16, []
    while left > 0:
        count, columns = min(left, 1024), []
        entries = [struct.unpack_from("<iB", b, at + 8 * i) for i in range(width // 4 - 2)]
        at += 8 * len(entries)
        for least, bits in entries:
            size = ((count + 7) // 8 * bits + 31) // 32 * 32  # of eight lanes, in whole words
            words = struct.unpack_from("<%dI" % (size // 4), b, at)
            runs = [sum(w << (32 * k) for k, w in enumerate(words[lane::8])) for lane in range(8)]
            values = (runs[i % 8] >> (i // 8 * bits) & (1 << bits) - 1 for i in range(count))
            columns.append([v + (least if bits < 32 else 0) & 0xFFFFFFFF for v in values])
            at += size
        rows += [struct.pack("<Q%dI" % len(values), seq + i, *values) for i, values in enumerate(zip(*columns))]
        seq, left = seq + count, left - count
    return b"".join(rows)


def unpack(column, count, code):
    """The values of a packed column, which begins with an entry for each 1,024 of them."""
    size = struct.calcsize("<" + code)
    bits, lanes = 8 * size, 32 // size
    values = []
    for entry in range(0, (count + 1023) // 1024 * 24, 24):
        least, at, width = struct.unpack_from("<q8xIB", column, entry)
        words = struct.unpack_from("<%d%s" % (width * 128 // size, code.upper()), column, at * 64)
        # A lane is one number, whose lowest bits are the first value's.
        runs = [sum(w << (bits * k) for k, w in enumerate(words[lane::lanes])) for lane in range(lanes)]
        for i in range(min(1024, count - len(values))):
            value = runs[i % lanes] >> (i // lanes * width) & (1 << width) - 1
            if width < bits:
                value = (value + least) % (1 << bits)
            if code.islower() and value >> (bits - 1):
                value -= 1 << bits  # it is signed
            values.append(value)
    return values


def short(name: str) -> str:
    """A field's name as tags and footers have it."""
    return name if len(name) <= 12 else f"{name[:5]}_{zlib.crc32(name.encode()) & 0xFFFFFF:06x}"


def columns_of(field: dict) -> list[tuple[str, int]]:
    """The struct code and the scale byte of each column of a field. An ID has one for each 8 bytes."""
    kind = field["kind"]
    if kind in KINDS:
        return [(KINDS[kind], field.get("scale", 0))]
    words, marker = (2, 0xC0) if kind == "uuid" else (int(kind.removeprefix("char")) // 8, 0x80)
    return [("Q", marker | (words - 1) << 3 | i) for i in range(words)]


def cell(kind: str, values: tuple[int, ...]) -> str:
    """A field's columns as a cell of CSV."""
    if kind in KINDS:
        return str(values[0])
    stored = struct.pack(f"<{len(values)}Q", *values)
    if kind == "uuid" and any(stored):
        return str(uuid.UUID(bytes=stored))
    text = stored.rstrip(b"\0").decode(errors="backslashreplace")
    text = re.sub(r"[\x00-\x1f\x7f]", lambda control: f"\\x{ord(control[0]):02x}", text)
    return '"' + text.replace('"', '""') + '"' if re.search('[",]', text) else text


class Version:
    """One version of the schema, and how to decode its sealed files."""

    def __init__(self, id: bytes, schema: dict) -> None:
        fields = schema["fields"] or []
        columns = [(short(f["name"]), code, scale) for f in fields for code, scale in columns_of(f)]
        self.names = [name for name, _, _ in columns]
        self.codes = "q" + "".join(code for _, code, _ in columns)
        canonical = struct.pack("BB", UNITS[schema["unit"]], len(columns))
        for name, code, scale in columns:
            kind = next(k for k, c in CODES.items() if c == code)
            canonical += struct.pack("12sBB", name.encode(), kind, scale)
        self.tag = zlib.crc32(id + canonical)
        layout, end = "<Q", 8  # a record, with its padding
        for code in self.codes:
            size = struct.calcsize("<" + code)
            pad = -end % size
            layout, end = layout + "x" * pad + code, end + pad + size
        self.record = struct.Struct(layout + "x" * (-end % 8))

    def rows(self, path, data, first, count, crc, _):
        check(len(data) == 64 + count * self.record.size, path, "wrong size")
        check(crc == zlib.crc32(data[64:]), path, "bad checksum")
        return self.record.iter_unpack(data[64:])

    def columns(self, path, data, first, count, crc, _):
        check(count <= (len(data) - 64) // 8, path, "more records than bytes")
        places, at = [], 64
        for code in self.codes:
            at += -at % 64
            places.append(at)
            at += count * struct.calcsize("<" + code)
        at += -at % 64
        footer = data[at:]
        check(len(footer) == 64 + 48 * len(places), path, "wrong size")
        check(crc == zlib.crc32(footer), path, "bad footer checksum")
        values = [range(first, first + count)]  # seq is not stored
        for i, (at, code) in enumerate(zip(places, self.codes)):
            size = count * struct.calcsize("<" + code)
            column, _ = self.column(path, data, footer, i, at, size)
            values.append(struct.unpack("<%d%s" % (count, code), column))
        return zip(*values)

    def column(self, path, data, footer, i, at, size):
        """The bytes of column i, size from at on, and its form."""
        name, crc, kind, form = struct.unpack_from("<16x12sIBxB", footer, 64 + 48 * i)
        name = name.rstrip(b"\0").decode()
        check((name, CODES[kind]) == ((["ts"] + self.names)[i], self.codes[i]), path, "another schema")
        column = data[at : at + size]
        check(crc == zlib.crc32(column), path, "bad checksum of " + name)
        return column, form

    def packed(self, path, data, first, count, crc, flags):
        at, place = 64, (flags >> 4) * 64
        footer = data[place:]
        check(len(footer) == 64 + 48 * len(self.codes), path, "wrong size")
        check(crc == zlib.crc32(footer), path, "bad footer checksum")
        check(struct.unpack_from("<24xQ", footer)[0] == count, path, "another count in the footer")
        values = [range(first, first + count)]
        for i, code in enumerate(self.codes):
            size = struct.unpack_from("<I", footer, 64 + 48 * i + 36)[0] * 64
            column, form = self.column(path, data, footer, i, at, size)
            if form == 1:
                values.append(unpack(column, count, code))
            else:
                values.append(struct.unpack_from("<%d%s" % (count, code), column))
            at += size
        check(at == place, path, "the columns end elsewhere than the footer begins")
        return zip(*values)


class Stream:
    def __init__(self, dir):
        self.dir = dir
        about = read_json(os.path.join(dir, "stream.json"))
        self.id = bytes.fromhex(about["id"])
        self.capacity = about["capacity"]
        self.commit = about["durability"] == "commit"
        for feature in about.get("features", []):
            check(feature in FEATURES, "stream.json", "uses the unknown feature " + feature)
        history = about.get("schemas", [{"schema": about["schema"]}])
        self.versions = {v.tag: v for v in (Version(self.id, h["schema"]) for h in history)}
        newest = Version(self.id, about["schema"])
        self.record, self.tag = newest.record, newest.tag  # of the journals
        self.defaults: tuple[int, ...] = (0, 0)
        self.visible = {"seq": ("u64", slice(0, 1)), "ts": ("i64", slice(1, 2))}  # the kind, and its columns
        for f in about["schema"]["fields"] or []:
            first = len(self.defaults)
            self.defaults += (int(history[-1].get("defaults", {}).get(f["name"], 0)),) * len(columns_of(f))
            if f["name"] not in history[-1].get("retired", []):
                self.visible[f["name"]] = (f["kind"], slice(first, len(self.defaults)))

    def newest(self, record: tuple[int, ...]) -> list[str]:
        """The cells of a record of any version in the newest one: fields are only added at the end."""
        whole = record + self.defaults[len(record) :]
        return [cell(kind, whole[columns]) for kind, columns in self.visible.values()]

    def drops(self):
        path = os.path.join(self.dir, "drops.json")
        if not os.path.exists(path):
            return []
        about = read_json(path)
        check(about["id"] == self.id.hex(), path, "another stream's")
        base = self.base(about["base"]) if "base" in about else None
        ranges = [(int(r["from"]), int(r["to"]), r["reason"]) for r in about["ranges"]]
        return [(first, end, base if reason == "compacted" else reason) for first, end, reason in ranges]

    def base(self, named: dict) -> Callable[[], Iterator[tuple[int, ...]]]:
        """How to read the base file of a compacted stream: see docs/spec/format-compaction.md."""
        path = os.path.join(self.dir, f"{int(named['horizon']):020d}-{named['checksum']:08x}.base")
        data = read(path)
        check(len(data) >= 96 and data[:8] == b"LEDGBAS1", path, "no header")
        id, tag, width, count, index_crc, crc = struct.unpack_from("<8x16sII24xQ24xII", data)
        check(crc == zlib.crc32(data[:92]) == named["checksum"], path, "bad header checksum")
        check(id == self.id and tag in self.versions, path, "not of this stream")
        record, end = self.versions[tag].record, 96 + count * width
        check(width == record.size and len(data) == end + (count + 1023) // 1024 * 12, path, "wrong size")
        check(index_crc == zlib.crc32(data[end:]), path, "bad index checksum")

        def records() -> Iterator[tuple[int, ...]]:
            for i, (_, block_crc) in enumerate(struct.iter_unpack("<QI", data[end:])):
                block = data[96 + i * 1024 * width : min(96 + (i + 1) * 1024 * width, end)]
                check(block_crc == zlib.crc32(block), path, f"bad checksum of block {i}")
                yield from record.iter_unpack(block)

        return records

    # Sealed segments.

    def segment(self, name):
        """The numbers that a sealed file holds, whether it is known to be on disk, and how to read its records."""
        path = os.path.join(self.dir, name)
        with open(path, "rb") as file:
            head = file.read(64)
        check(len(head) == 64 and head[:4] == b"OXLS", path, "no header")
        version, width, first, count, least, most, crc, flags, tag, header_crc = struct.unpack("<4xHHQQqqII8xII", head)
        check(header_crc == zlib.crc32(head[:60]), path, "bad header checksum")
        check(version in (1, 2, 3), path, "of a later release")
        check(tag in self.versions, path, "not of this stream")
        schema = self.versions[tag]
        check((width, first) == (schema.record.size, int(name[:20])), path, "not of this stream")
        decode = (schema.rows, schema.columns, schema.packed)[version - 1]

        def records():
            found = list(decode(path, read(path), first, count, crc, flags))
            bounds = (min(r[1] for r in found), max(r[1] for r in found))
            check(bounds == (least, most), path, "times outside the header's bounds")
            return found

        return first, first + count, flags & 2 != 0, records

    # Journals.

    def journals(self):
        """The journals with a valid header, oldest first."""
        found = []
        for name in os.listdir(self.dir):
            if re.fullmatch(r"journal\.(\d|1[0-5])", name):
                data = read(os.path.join(self.dir, name))
                headers = [h for h in (self.journal_header(name, data[at : at + 68]) for at in (0, 2048)) if h]
                if headers:
                    found.append(self.frames(data, *max(headers)))
        return sorted(found, key=lambda j: j["generation"])

    def journal_header(self, name, b):
        if len(b) < 68 or b[:4] != b"OXLJ" or struct.unpack("<I", b[64:])[0] != crc32c(b[:64]):
            return None
        version, width, generation, first, salt, base, id, tag = struct.unpack("<4xHHQQ8sQ16sI", b[:60])
        check(version == 1, name, "of a later release")
        if (width, id, tag) != (self.record.size, self.id, self.tag):
            return None
        return generation, first, salt, base

    def frames(self, data, generation, first, salt, base):
        """A journal's good frames: their records, and whether the batch ends with them."""
        j = {"generation": generation, "first": first, "durable": base, "frames": []}
        at, seq, width = 4096, first, self.record.size
        capacity = max(self.capacity, (len(data) - 4096 - 16) // (width + 16))  # of a time before alter
        while at + 16 <= len(data):
            crc, word, durable = struct.unpack_from("<IIQ", data, at)
            count, kind, goes_on = word & (1 << 28) - 1, word >> 28 & 7, word >> 31 != 0
            end = at + 16 + count * (8 if kind in (3, 4) else width)
            if end > len(data) or durable > first + capacity or crc != crc32c(data[at + 4 : end], crc32c(salt)):
                break
            check(kind < 5, "a frame of a later release")
            rows = data[at + 16 : end] if kind == 0 else packed_rows(data[at + 16 : end], width) if kind == 4 else b""
            records = list(self.record.iter_unpack(rows))
            if [r[0] for r in records] != list(range(seq, seq + len(records))):
                break
            j["durable"] = max(j["durable"], durable)
            if kind in (1, 2):
                break  # a mark: the next frame overwrites it, so none follows
            if records:
                j["frames"].append((records, not goes_on))
            seq += len(records)
            at = end
        j["end"] = seq
        return j

    def cursor(self):
        """The durable cursor, 0 if its page doesn't check out."""
        path = os.path.join(self.dir, "cursors")
        b = read(path) if os.path.exists(path) else b""
        if len(b) < 44 or b[:4] != b"OXLC" or struct.unpack("<I", b[40:44])[0] != crc32c(b[:40]) or b[16:32] != self.id:
            return 0
        return struct.unpack("<Q", b[32:40])[0]

    def spans(self):
        """All that the stream holds and has held: (first, end, records or reason), sorted."""
        durable = self.cursor()
        journals = self.journals()  # before the files: records move from a journal to a file
        spans = self.drops()
        dropped = [span[:2] for span in spans]
        for name in sorted(os.listdir(self.dir)):
            if not re.fullmatch(r"[0-9]{20}\.seg", name):
                continue
            if any(first <= int(name[:20]) < end for first, end in dropped):
                continue  # dropped, and not unlinked yet
            first, end, on_disk, records = self.segment(name)
            spans.append((first, end, records))
            durable = max(durable, end if on_disk else 0)
        covered = sorted(span[:2] for span in spans)
        covered_end = max((end for _, end in covered), default=0)

        def skip(seq):
            """The first number from seq on that no file and no drop covers."""
            for first, end in covered:
                if first <= seq < end:
                    seq = end
            return seq

        seq = whole = skip(0)  # the number reached, and the end of the last whole batch
        for i, j in enumerate(journals):
            durable = max(durable, j["durable"])
            void = any(later["first"] <= j["first"] for later in journals[i + 1 :])
            if void or skip(j["first"]) >= max(j["end"], j["first"] + 1):
                continue  # replaced, or free: all in files
            if j["first"] > seq:
                continue  # behind the stop
            for records, ends in j["frames"]:
                end = records[-1][0] + 1
                if end > seq:
                    spans.append((records[0][0], end, lambda records=records: records))
                    seq = skip(end)
                if ends:
                    whole = seq
        stop = max(whole, min(covered_end, seq))
        check(stop >= durable, "records [%d, %d) were acknowledged and are gone" % (stop, durable))
        if self.commit:
            stop = max(covered_end, min(stop, durable))
        return sorted((s for s in spans if s[0] < stop), key=lambda s: s[:2])


def main(dir):
    stream = Stream(dir)
    out = sys.stdout
    out.write(",".join(stream.visible) + "\n")
    seq = 0
    for first, end, what in stream.spans():
        check(first <= seq, "records [%d, %d) are missing" % (seq, first))
        if isinstance(what, str):
            print("records [%d, %d) are gone: %s" % (first, end, what), file=sys.stderr)
        elif end > seq:
            for record in what():
                if record[0] >= seq:
                    out.write(",".join(stream.newest(record)) + "\n")
        seq = max(seq, end)
    out.flush()


if __name__ == "__main__":
    if len(sys.argv) != 2:
        sys.exit("usage: read.py DIR")
    try:
        main(sys.argv[1])
    except (Damaged, OSError, ValueError, KeyError) as err:
        sys.exit("read.py: %s" % err)
