"""The server's messages, with the names that parameters have in Python."""

from collections.abc import Mapping, Sequence

_NAMES = {"scan": {"from": "start", "to": "end", "follow": "tail()"}, "query": {"from": "from_"}}


def worded(text: str, parts: Sequence[Mapping[str, str]], op: str) -> str:
    """Returns a message of an operation. One that names no parameter has no parts."""
    return "".join(_spelled(part, op) for part in parts) or text


def _spelled(part: Mapping[str, str], op: str) -> str:
    if "param" not in part:
        return part["text"]
    name = _NAMES.get(op, {}).get(part["param"], part["param"])
    return f'{name}="{part["value"]}"' if part.get("value") else name
