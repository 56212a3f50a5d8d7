"""Usage: python-api.py OLD NEW

Fails if the package ledger_client in the directory NEW breaks a program that uses the one in OLD. It needs griffe.
"""

import sys
from collections.abc import Iterator
from pathlib import Path

import griffe

# Programs only receive objects of these classes, whose constructors take private types.
RECEIVED = [
    "Client",
    "Consumer",
    "PendingAppend",
    "Producer",
    "Reader",
    "Stream",
    "_dataset.Dataset",
    "_dataset.Scanner",
]


def load(directory: str) -> griffe.Module:
    package = griffe.load(Path(directory, "ledger_client"), allow_inspection=False, resolve_aliases=True)
    assert isinstance(package, griffe.Module)
    return package


def define_api(package: griffe.Module) -> None:
    """Corrects what griffe concludes from the names."""
    package["open"].public = True  # __all__ lacks it, so that it does not replace the builtin
    for path in RECEIVED:
        # A re-exported class has only temporary copies of its members.
        definition = package.modules_collection[package[path].canonical_path]
        definition["__init__"].public = False

    # Stream.dataset leads to these classes. The package does not import them, because they need pyarrow.
    dataset = package["_dataset"]
    dataset.public = True
    dataset.exports = ["Dataset", "Scanner"]


def breaks_programs(breakage: griffe.Breakage) -> bool:
    """The value of an instance's attribute is only the expression that a constructor assigns to it."""
    if breakage.kind is griffe.BreakageKind.ATTRIBUTE_CHANGED_VALUE:
        if "cached" in breakage.obj.labels:  # a cached_property is read and assigned like such an attribute
            return False
        return "class-attribute" in breakage.obj.labels or "instance-attribute" not in breakage.obj.labels
    return True


def ancestors(cls: griffe.Class) -> set[str]:
    """Returns the public names that an except clause or isinstance can use for a class."""
    bases = (str(base) for ancestor in [cls, *cls.mro()] for base in ancestor.bases)
    return {name for name in bases if not name.startswith("_")}


def other_breaks(old: griffe.Module, new: griffe.Module) -> Iterator[str]:
    """Finds what griffe overlooks: a name that has only left __all__, and a base class that was replaced."""
    for name in map(str, old.exports or ()):
        if name not in (new.exports or ()):
            yield f"{old.path}.{name}: Name was removed from __all__"
        elif name in new.members and old[name].is_class and new[name].is_class:
            for base in sorted(ancestors(old[name]) - ancestors(new[name])):
                yield f"{old.path}.{name}: Class no longer derives from {base}"


def main(old_directory: str, new_directory: str) -> None:
    old = load(old_directory)
    new = load(new_directory)
    define_api(old)
    breakages = filter(breaks_programs, griffe.find_breaking_changes(old, new))
    breaks = [f"{b.obj.module.path} {b.explain(griffe.ExplanationStyle.MARKDOWN)}" for b in breakages]
    breaks += other_breaks(old, new)
    if "legacy" in new.members:  # otherwise griffe has reported it
        breaks += other_breaks(old["legacy"], new["legacy"])
    if breaks:
        sys.exit("\n".join(["ledger_client: incompatible API changes:", *breaks]))
    print("ledger_client: incompatible API changes: none")


if __name__ == "__main__":
    main(*sys.argv[1:])
