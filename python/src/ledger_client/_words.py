"""Shows the codes in an Arrow table as their words, such as "buy"."""

import json
from collections.abc import Container, Mapping
from typing import Any

from ._arrow import load
from ._meanings import Codes


def stored_name(field: str, taken: Container[str]) -> str:
    """Returns the name of the column that has a field's stored values beside its words."""
    name = field + "_stored"
    while name in taken:
        name += "_"
    return name


def code_names(values: Any, codes: Codes) -> Any:
    """Returns an array of the words for an array of values."""
    distinct = values.dictionary_encode()
    names = [codes.name_of(value) for value in distinct.dictionary.to_pylist()]
    return load().array(names, load().string()).take(distinct.indices)


def with_names(table: Any, columns: Mapping[str, Codes], appendable: bool = False) -> Any:
    """Translates integers, and the strings that the stream states.

    If two values share a word, as a sale and a short sale may, the word does not tell append_table which one to store.
    An appendable table therefore gets a further column with the stored values of that field.
    """
    pa, translated, fields = load(), [], table.schema
    for at, field in enumerate(fields):
        codes = columns.get(field.name)
        if not codes:
            continue
        has_stated_strings = codes.are_own and field.type == pa.string()
        if not has_stated_strings and not pa.types.is_integer(field.type):
            continue
        values = table.column(at).combine_chunks()
        table = table.set_column(at, field.with_type(pa.string()), code_names(values, codes))
        if appendable and codes.share_words:
            table = table.append_column(field.with_name(stored_name(field.name, fields.names)), values)
        translated.append(field.name)
    if not translated:
        return table
    return table.replace_schema_metadata(_metadata_with_words(fields.metadata or {}, translated))


def _metadata_with_words(metadata: Mapping[bytes, bytes], translated: list[str]) -> dict[bytes, bytes]:
    """Lists the translated columns, and drops what was said about their codes, which an import would apply."""

    def untranslated(by_field: Mapping[str, Any]) -> dict[str, Any]:
        return {name: value for name, value in by_field.items() if name not in translated}

    result = dict(metadata)
    meanings = json.loads(result.pop(b"ledger.meanings", b"{}"))
    for part in ("values", "null"):
        if rest := untranslated(meanings.pop(part, {})):
            meanings[part] = rest
    words = untranslated(json.loads(result.pop(b"ledger.words", b"{}")))
    for key, value in ((b"ledger.meanings", meanings), (b"ledger.words", words), (b"ledger.named", translated)):
        if value:
            result[key] = json.dumps(value, separators=(",", ":")).encode()
    return result
