"""Why a directory, or a stream in it, cannot be read. Its server only knows that it has found no stream."""

import contextlib
import itertools
import os
import stat
from pathlib import Path

from . import _notes

_SETTINGS = ("stream.json", "partitions.json")
_LEVELS = 3  # below the directory, in which streams are looked for
_DIRECTORIES_MAX = 2000  # so that opening a home directory fails quickly


def check(root: str) -> None:
    """Refuses what is not a readable directory of streams."""
    try:
        is_directory = stat.S_ISDIR(os.stat(root).st_mode)
    except (FileNotFoundError, NotADirectoryError):
        raise FileNotFoundError(f"{root} is not a directory; for a server, use ledger_client.connect()") from None
    except PermissionError:
        raise PermissionError(_denial(f"a directory above {root}")) from None
    if not is_directory:
        raise NotADirectoryError(f"{root} is not a directory; for a server, use ledger_client.connect()")
    if not _is_readable(root):
        raise PermissionError(_denial(root))
    if _is_stream(root):
        parent, name = os.path.split(root)
        raise ValueError(f"{root} is a stream: use ledger_client.open({parent!r}).stream({name!r})")


def check_unused(root: str) -> None:
    """Explains why the server sees no stream. Deeper ones are only a warning: a writer may yet create one here."""
    streams = _streams_below(root)
    if streams:
        _notes.warn(root, f"it has no streams of its own: {_advice(streams[0])}")
        return
    for name in sorted(os.listdir(root)):
        path = os.path.join(root, name)
        is_foreign = name.startswith(".") or name == "lost+found"
        if os.path.isdir(path) and not is_foreign and not _is_readable(path):
            raise PermissionError(_denial(path))


def uses_s3(root: str) -> bool:
    """Reports whether a stream or a partition in a directory has an S3 bucket."""
    for name in os.listdir(root):
        directory = Path(root, name)
        with contextlib.suppress(OSError):  # the server reports what is unreadable
            is_set = (directory / "partitions.json").exists()
            files = directory.glob("*/stream.json") if is_set else [directory / "stream.json"]
            if any(b'"s3://' in file.read_bytes().lower() for file in files):
                return True
    return False


def explain(root: str, name: str) -> str:
    """Returns what to add to the error of opening a stream, which may be nothing."""
    name = name.partition("@")[0]
    path = os.path.join(root, name)
    for candidate in (path, *(os.path.join(path, settings) for settings in _SETTINGS)):
        if os.path.exists(candidate) and not _is_readable(candidate):
            return f"; {_denial(candidate)}"
    if _is_stream(path) and not os.path.dirname(name):
        return ""
    for stream in _streams_below(root):
        if name in (os.path.basename(stream), os.path.relpath(stream, root)):
            return f"; {_advice(stream)}"
    return ""


def _is_stream(path: str) -> bool:
    return any(os.path.exists(os.path.join(path, name)) for name in _SETTINGS)


def _is_readable(path: str) -> bool:
    return os.access(path, os.R_OK | os.X_OK if os.path.isdir(path) else os.R_OK)


def _denial(what: str) -> str:
    return (
        f"this account has no permission to read {what}: ask its owner for access, as a member of its group, "
        "or use ledger_client.connect() with a server"
    )


def _advice(stream: str) -> str:
    parent, name = os.path.split(stream)
    return f"use ledger_client.open({parent!r}).stream({name!r})"


def _streams_below(root: str) -> list[str]:
    """Returns the streams in the subdirectories of root, without its own."""
    found = []
    for path, directories, _ in itertools.islice(os.walk(root), _DIRECTORIES_MAX):
        level = 0 if path == root else os.path.relpath(path, root).count(os.sep) + 1
        is_stream = _is_stream(path)
        if is_stream and level > 1:
            found.append(path)
        searched = [] if is_stream or level == _LEVELS else directories
        directories[:] = sorted(name for name in searched if not name.startswith("."))
    return found
