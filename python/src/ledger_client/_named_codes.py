"""The names of sides and kinds, as docs/reference/values.md has them. They apply unless the field has a dictionary."""

import re

# Begin of what TestConstants generates.
_SIDES = [
    "buy b bid bot bought cover buytocover buytoopen buytoclose",
    "sell s ask offer sld sold short ss sellshort shortsell sellshortexempt selltoopen selltoclose",
    "none",
]
_KINDS = [
    "",
    "limit",
    "reduce",
    "cancel",
    "ioc",
    "print",
    "market",
    "halt",
    "resume",
    "replace",
    "fok",
    "post-only postonly",
    "execute",
    "clear",
    "new",
    "reject",
    "expire",
    "pending",
    "memo",
]
# End of what TestConstants generates.

_SPELLINGS = {"side": _SIDES, "kind": _KINDS}
_INNER_SEPARATOR = re.compile(r"(?<=.)[ _-](?=.)")

NAMED_CODES = {
    field: {names.split()[0]: code for code, names in enumerate(spellings) if names}
    for field, spellings in _SPELLINGS.items()
}


def parse_code(field: str, text: str) -> int | None:
    """Returns the code of any spelling of a side or a kind."""
    name = _INNER_SEPARATOR.sub("", text.lower())
    return next((code for code, names in enumerate(_SPELLINGS[field]) if name in names.split()), None)


def name_of(field: str, code: int) -> str:
    """Returns the digits of a code that has no name."""
    names = _SPELLINGS[field][code].split() if 0 <= code < len(_SPELLINGS[field]) else []
    return names[0] if names else str(code)
