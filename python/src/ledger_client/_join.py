"""Joins the steps that wait for a reader, so that one that is behind catches up."""

import struct

WITH_HORIZONS = 1 << 31  # in a step's number of spans
_SPAN, _NEXT_AT = 40, 24


def join_steps(steps: list[bytes]) -> list[bytes]:
    """Returns consecutive steps as fewer. Those before the first records stay, because the first fixes the range."""
    if len(steps) <= 2:  # as a rule, records and their checkpoint
        return steps
    joined: list[bytes] = []
    indexes, rows = bytearray(), bytearray()
    count, cursor, identity = 0, b"", [b""]

    def finish() -> None:
        if rows:
            joined.append(struct.pack("<II", count, len(indexes) // 2) + cursor + indexes + rows)
        indexes.clear()
        rows.clear()

    for step in steps:
        spans, partitions = struct.unpack_from("<II", step)
        size = _SPAN + 8 if spans & WITH_HORIZONS else _SPAN
        indexes_at = 8 + size * (spans & ~WITH_HORIZONS)
        rows_at = indexes_at + 2 * partitions
        # Only the next and the end of each span may differ.
        fixed = [step[at : at + _NEXT_AT] + step[at + _SPAN : at + size] for at in range(8, indexes_at, size)]
        if fixed != identity:
            finish()
        count, cursor, identity = spans, step[8:indexes_at], fixed
        indexes.extend(step[indexes_at:rows_at])
        rows.extend(step[rows_at:])
        if not rows:
            joined.append(step)
    finish()
    return joined
