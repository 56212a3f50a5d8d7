"""What only the wording of a server before release 7 tells."""

import re
from typing import Any

_FLAG = re.compile(r"(?<!\S)--([a-z][a-z-]*)(?: (apply|ignore|time|seq)\b)?")
_SUMMARY = re.compile(r"\d+ equal, \d+ differing, |busts and corrections: \d+ applied \(")


def complete_note(text: str) -> dict[str, Any]:
    """Returns the event that a newer server would have sent."""
    parts, done = [], 0
    for flag in _FLAG.finditer(text):
        param = "raw" if flag[1] == "raw-values" else flag[1].replace("-", "_")
        parts += [{"text": text[done : flag.start()]}, {"param": param, "value": flag[2]}]
        done = flag.end()
    severity = "info" if _SUMMARY.match(text) else "warning"
    return {"note": text, "severity": severity, "parts": [*parts, {"text": text[done:]}]}


def without_ignore(call: dict[str, Any], refusal: str) -> dict[str, Any] | None:
    """Returns a call without amendments="ignore" if an older server has refused that, which it does anyway."""
    scan, query = dict(call.get("scan", {})), call.get("query", {})
    args = dict(query.get("args", {}))
    if scan.pop("amendments", None) == "ignore" and 'unknown field "amendments"' in refusal:
        return {**call, "scan": scan}
    reads_as_stored = query.get("name") in ("query", "latest")
    if args.pop("amendments", None) == "ignore" and reads_as_stored and 'has no parameter "amendments"' in refusal:
        return {**call, "query": {**query, "args": args}}
    return None
