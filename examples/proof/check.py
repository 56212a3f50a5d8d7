"""Checks a Ledger proof. Written from docs/spec/format-evidence.md, with the standard library only.

Usage: check.py PROOF PUBKEY_FILE

Prints what the proof shows as JSON. Exits 3 if the proof is false, and 2 if a file or a key cannot be read.
"""

import base64
import hashlib
import json
import re
import sys
import uuid
from dataclasses import dataclass
from typing import Any

MAX_PROOF = 4 << 20
SIZES = {"i8": 1, "u8": 1, "i16": 2, "u16": 2, "i32": 4, "u32": 4, "i64": 8, "u64": 8}
ID_SIZES = {"uuid": 16} | {f"char{n}": n for n in range(8, 65, 8)}


def require(condition: object, reason: str) -> None:
    if not condition:
        raise ValueError(reason)


def sha256(data: bytes) -> bytes:
    return hashlib.sha256(data).digest()


def unbase64(text: str) -> bytes:
    return base64.b64decode(text, validate=True)


def decimal(text: str) -> int:
    require(re.fullmatch(r"0|[1-9][0-9]{0,19}", text), f"{text!r} is not a decimal number")
    return int(text)


# Ed25519 (RFC 8032, section 5.1). It handles only public data, so it need not run in constant time.

P = 2**255 - 19
ORDER = 2**252 + 27742317777372353535851937790883648493
D = -121665 * pow(121666, -1, P) % P
Point = tuple[int, int, int, int]  # X, Y, Z, T with x = X/Z, y = Y/Z and xy = T/Z


def add(p: Point, q: Point) -> Point:
    a = (p[1] - p[0]) * (q[1] - q[0]) % P
    b = (p[1] + p[0]) * (q[1] + q[0]) % P
    c = 2 * D * p[3] * q[3] % P
    d = 2 * p[2] * q[2] % P
    e, f, g, h = b - a, d - c, d + c, b + a
    return e * f % P, g * h % P, f * g % P, e * h % P


def multiply(n: int, p: Point) -> Point:
    total = (0, 1, 1, 0)
    while n:
        if n & 1:
            total = add(total, p)
        p = add(p, p)
        n >>= 1
    return total


def decode_point(data: bytes) -> Point:
    odd, y = divmod(int.from_bytes(data, "little"), 2**255)
    square = (y * y - 1) * pow(D * y * y + 1, -1, P) % P
    x = pow(square, (P + 3) // 8, P)
    if x * x % P != square:
        x = x * pow(2, (P - 1) // 4, P) % P
    if x % 2 != odd:
        x = P - x
    require(y < P and x < P and x * x % P == square, "a key or a signature is not a point of the curve")
    return x, y, 1, x * y % P


BASE = decode_point((4 * pow(5, -1, P) % P).to_bytes(32, "little"))


def check_signature(key: bytes, message: bytes, signature: bytes) -> None:
    require(len(signature) == 64, "a signature has the wrong length")
    s = int.from_bytes(signature[32:], "little")
    k = int.from_bytes(hashlib.sha512(signature[:32] + key + message).digest(), "little") % ORDER
    left = multiply(s, BASE)
    right = add(decode_point(signature[:32]), multiply(k, decode_point(key)))
    same = all((left[i] * right[2] - right[i] * left[2]) % P == 0 for i in (0, 1))
    require(s < ORDER and same, "a signature of a trusted key does not verify")


# Trees (RFC 9162, sections 2.1.3.2 and 2.1.4.2).


@dataclass
class Tree:
    size: int
    root: bytes


def climb(index: int, last: int, start: bytes, path: list[bytes]) -> tuple[bytes, bytes]:
    """Follows a path up from node index of 0..last. Returns the roots of the tree ending there and of the whole."""
    prefix = root = start
    for sibling in path:
        require(last > 0, "a path is too long")
        if index & 1 or index == last:
            prefix = sha256(b"\1" + sibling + prefix)
            root = sha256(b"\1" + sibling + root)
            while not index & 1:
                index, last = index >> 1, last >> 1
        else:
            root = sha256(b"\1" + root + sibling)
        index, last = index >> 1, last >> 1
    require(last == 0, "a path is too short")
    return prefix, root


def hashes(path: Any) -> list[bytes]:
    decoded = [unbase64(text) for text in items(path)]
    require(all(len(h) == 32 for h in decoded), "a hash has the wrong length")
    return decoded


def included(inclusion: Any, tree: Tree) -> tuple[int, bytes]:
    """Returns the index and the leaf of an inclusion that leads to the root of the tree."""
    members(inclusion, "index", "leaf", "path")
    index = decimal(inclusion["index"])
    leaf = unbase64(inclusion["leaf"])
    require(index < tree.size, "an index is outside its tree")
    _, root = climb(index, tree.size - 1, sha256(b"\0" + leaf), hashes(inclusion["path"]))
    require(root == tree.root, "a leaf is not in the signed tree")
    return index, leaf


def check_extends(old: Tree, new: Tree, path: list[bytes]) -> None:
    require(old.size <= new.size, "the older tree is larger")
    if old.size in (0, new.size):
        expected = new.root if old.size else sha256(b"")
        require(not path and old.root == expected, "the checkpoint does not extend the older one")
        return
    if old.size & (old.size - 1) == 0:
        path = [old.root, *path]
    require(path, "a path is too short")
    index, last = old.size - 1, new.size - 1
    while index & 1:
        index, last = index >> 1, last >> 1
    roots = climb(index, last, path[0], path[1:])
    require(roots == (old.root, new.root), "the checkpoint does not extend the older one")


# Checkpoints.


@dataclass
class Key:
    name: str
    public: bytes
    signature_id: bytes
    counts_id: bytes


@dataclass
class Checkpoint:
    origin: str
    records: Tree
    audit: Tree
    counts: list[int] | None


def parse_key(line: str) -> Key:
    name, key_id, encoded = line.split("+", 2)
    data = unbase64(encoded)
    require(len(data) == 33 and data[0] == 1, "not an Ed25519 key")
    require(sha256(name.encode() + b"\n" + data)[:4].hex() == key_id, "the key does not match its ID")
    return Key(name, data[1:], bytes.fromhex(key_id), sha256(b"ledger-strings " + line.encode())[:4])


def open_checkpoint(text: str, keys: list[Key]) -> Checkpoint:
    match = re.fullmatch(r"((.+)\n(.+)\n(.+)\naudit (\S+) (\S+)\n)\n((?:— \S+ \S+\n)+)", text)
    if not match:
        raise ValueError("not a checkpoint")
    body, origin, size, root, audit_size, audit_root, lines = match.groups()
    signed = False
    counts = None
    for line in lines.splitlines():
        _, name, encoded = line.split(" ")
        data = unbase64(encoded)
        for key in keys:
            if (name, data[:4]) == (key.name, key.signature_id):
                check_signature(key.public, body.encode(), data[4:])
                signed = True
            if (name, data[:4]) == (key.name, key.counts_id):
                check_signature(key.public, b"ledger-strings " + data[68:] + b"\n" + body.encode(), data[4:68])
                counts = [decimal(n) for n in data[68:].decode().split(" ")]
    require(signed, "no trusted key has signed the checkpoint")
    records = Tree(decimal(size), unbase64(root))
    return Checkpoint(origin, records, Tree(decimal(audit_size), unbase64(audit_root)), counts)


# Proofs.


def unique(pairs: list[tuple[str, Any]]) -> dict[str, Any]:
    require(len(dict(pairs)) == len(pairs), "a member is repeated")
    return dict(pairs)


def members(value: Any, *names: str) -> None:
    require(isinstance(value, dict) and set(value) == set(names), "expected the members " + ", ".join(names))


def items(value: Any) -> list[Any]:
    require(value is None or isinstance(value, list), "expected a list")
    return value or []


def decode_row(row: bytes, fields: list[Any]) -> list[int]:
    """Returns seq, ts and the integer of each field. That of an ID has all its bytes."""
    values = []
    end = 0
    for kind in ["u64", "i64", *(field["kind"] for field in fields)]:
        size = SIZES.get(kind) or ID_SIZES[kind]
        start = end + -end % min(size, 8)
        end = start + size
        values.append(int.from_bytes(row[start:end], "little", signed=kind[0] == "i"))
    require(len(row) == end + -end % 8, "the leaf does not have the length of its schema")
    return values


def read_strings(entries: list[Any], versions: list[Any], seq: int, values: list[int]) -> dict[int, str | None]:
    """Returns the strings by the index of their field, with None for a placeholder."""
    first_names: list[str] = []
    for version in versions:
        first_names += [field["name"] for field in version.get("fields", [])[len(first_names) :]]
    strings: dict[int, str | None] = {}
    for entry in entries:
        require(entry["kind"] == "string" and entry["field"] in first_names, "an entry is not a string of the row")
        i = first_names.index(entry["field"])
        require(i not in strings and entry["code"] == values[i], "a string is not that of its field's value")
        strings[i] = entry.get("text", "")
        if re.fullmatch(rf"\(reserved code {values[i]}\)'*", entry.get("text", "")):
            strings[i] = None
        else:
            require(decimal(entry.get("first", "0")) <= seq, "a string was defined after the record")
    return strings


def scaled(value: int, scale: int) -> str:
    whole, fraction = divmod(abs(value), 10**scale)
    return f"{'-' if value < 0 else ''}{whole}.{fraction:0{scale}}"


def id_text(kind: str, value: int) -> str | None:
    stored = value.to_bytes(ID_SIZES[kind], "little")
    if value == 0:
        return None
    if kind == "uuid":
        return str(uuid.UUID(bytes=stored))
    text = stored.rstrip(b"\0").decode(errors="backslashreplace")
    return re.sub(r"[\x00-\x1f\x7f]", lambda control: f"\\x{ord(control[0]):02x}", text)


def check_record(proof: Any, checkpoint: Checkpoint) -> dict[str, Any]:
    index, leaf = included(proof["record"], checkpoint.records)
    found = [included(entry, checkpoint.audit) for entry in items(proof["entries"])]
    require(len(found) >= 2, "the start or the schema is missing")
    start, schema, *others = [json.loads(data) for _, data in found]
    require(found[0][0] == 0 and start["kind"] == "start", "the first entry is not the start")
    require(start["origin"] == checkpoint.origin, "the start is that of another stream")
    require(schema["kind"] == "schema", "the second entry is not a schema")
    versions = [version["schema"] for version in schema["schemas"]]
    require(leaf[:1] == b"\0", "the leaf is not a record")
    require(int.from_bytes(leaf[1:3], "little") == len(versions), "the schema is not that of the record")
    fields = versions[-1].get("fields", [])
    seq, ts, *values = decode_row(leaf[3:], fields)
    require(seq == decimal(start.get("first", "0")) + index, "the record is not at its place")
    strings = read_strings(others, versions, seq, values)

    shown: dict[str, Any] = {}
    column = 0
    for i, (field, value) in enumerate(zip(fields, values, strict=True)):
        name = field["name"]
        count = checkpoint.counts[column] if checkpoint.counts else 0
        column += ID_SIZES.get(field["kind"], 8) // 8
        require(i in strings or not 1 <= value <= count, f"the string of {name} is missing")
        if field["kind"] in ID_SIZES:
            shown[name] = id_text(field["kind"], value)
        elif strings.get(i) is not None:
            shown[name] = strings[i]
        elif i in strings or (count > 0 and value != 0):
            shown[name] = {"code": value}
        elif field.get("scale"):
            shown[name] = scaled(value, field["scale"])
        else:
            shown[name] = value
            if checkpoint.counts is None and 1 <= value <= checkpoint.audit.size - 2:
                print(f"warning: {name} may be a code whose string was removed", file=sys.stderr)
    return {"origin": checkpoint.origin, "seq": seq, "ts": ts, "unit": versions[-1]["unit"], "fields": shown}


def check_consistency(consistency: Any, checkpoint: Checkpoint, keys: list[Key]) -> dict[str, Any]:
    members(consistency, "older", "path", "audit_path")
    older = open_checkpoint(consistency["older"], keys)
    require(older.origin == checkpoint.origin, "the checkpoints have different origins")
    check_extends(older.records, checkpoint.records, hashes(consistency["path"]))
    check_extends(older.audit, checkpoint.audit, hashes(consistency["audit_path"]))
    return {"origin": checkpoint.origin, "size": checkpoint.records.size, "extends": older.records.size}


def check(data: bytes, keys: list[Key]) -> dict[str, Any]:
    require(len(data) <= MAX_PROOF, "the proof is larger than 4 MiB")
    proof = json.loads(data.decode(), object_pairs_hook=unique)
    parts = ["consistency"] if "consistency" in proof else ["record", "entries"]
    members(proof, "ledger_proof", "checkpoint", *parts)
    require(repr(proof["ledger_proof"]) in ("1", "2"), "unknown version")
    checkpoint = open_checkpoint(proof["checkpoint"], keys)
    if "consistency" in proof:
        return check_consistency(proof["consistency"], checkpoint, keys)
    return check_record(proof, checkpoint)


def main() -> int:
    if len(sys.argv) != 3:
        print("usage: check.py PROOF PUBKEY_FILE", file=sys.stderr)
        return 2
    try:
        with open(sys.argv[1], "rb") as file:
            data = file.read(MAX_PROOF + 1)
        with open(sys.argv[2], encoding="utf-8") as lines:
            keys = [parse_key(line) for line in map(str.strip, lines) if line and not line.startswith("#")]
        require(keys, "the file has no key")
    except (OSError, ValueError) as error:
        print(f"cannot read the proof or the key: {error}", file=sys.stderr)
        return 2
    try:
        print(json.dumps(check(data, keys)))
    except (ValueError, TypeError, LookupError, RecursionError) as error:
        # JSON of the wrong shape fails with whichever of these its first use raises.
        print(f"false proof: {error}", file=sys.stderr)
        return 3
    return 0


if __name__ == "__main__":
    sys.exit(main())
