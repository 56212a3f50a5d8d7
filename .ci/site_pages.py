"""Writes the site's pages and settings to a folder, so that the same Markdown works in the site and in a clone.

Usage: site_pages.py FOLDER

The navigation comes from docs/README.md. A file or directory outside docs that a page links to becomes a page below
source/, so the site needs no public repository. Paths here start at the top of the repository, unless they are called
a URI: those are the site's names, which start at docs.
"""

import json
import posixpath
import re
import shutil
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent

# The first two alternatives match code, in which nothing is a link. Only a relative link sets the group.
CODE_OR_LINK = re.compile(
    r"^ *```.*?^ *```|`[^`]*`|\]\((?P<target>[^():#\s]+)(?=[#)])",
    re.MULTILINE | re.DOTALL,
)
TABLE_ROW = re.compile(r"^\| (?P<subject>[^|]+) \|(?P<pages>.*\]\(.*)$", re.MULTILINE)
ANY_TABLE_ROW = re.compile(r"^\|.*", re.MULTILINE)
CODE_SPAN = re.compile(r"`[^`]*`")
DECISION = re.compile(r"docs/adr/0.*")  # their own page lists these
NOT_SEARCHED = "---\nsearch:\n  exclude: true\n---\n"

# A page's URI, or a title with the entries below it.
NavEntry = str | dict[str, list["NavEntry"]]


def is_in_docs(path: str) -> bool:
    return path.startswith("docs/")


def uri_of(path: str) -> str:
    if is_in_docs(path):
        return path.removeprefix("docs/")
    if path.endswith(".md"):
        return f"source/{path}"
    return f"source/{path}.md"


def resolve(page: str, target: str) -> str:
    return posixpath.normpath(posixpath.join(posixpath.dirname(page), target))


def linked_paths(page: str, markdown: str) -> list[str]:
    return [resolve(page, match["target"]) for match in CODE_OR_LINK.finditer(markdown) if match["target"]]


def with_site_links(page: str, markdown: str) -> str:
    """Points each relative link of a page at the place that its target has in the site."""
    directory = posixpath.dirname(uri_of(page)) or "."

    def replace(match: re.Match[str]) -> str:
        if not match["target"]:
            return match[0]
        uri = uri_of(resolve(page, match["target"]))
        return "](" + posixpath.relpath(uri, directory)

    return CODE_OR_LINK.sub(replace, markdown)


def markdown_of(path: str) -> str:
    """Returns a page as it is, a directory as a list of links, and any other file as a block of code."""
    file = ROOT / path
    if file.is_dir():
        names = sorted(entry.name for entry in file.iterdir() if entry.is_file())
        links = "".join(f"- [`{name}`]({file.name}/{name})\n" for name in names if not name.startswith("."))
        return f"{NOT_SEARCHED}# `{path}`\n\n{links}"
    text = file.read_text(encoding="utf-8")
    if file.suffix == ".md":
        return text
    language = file.suffix.removeprefix(".") or "text"
    fence = "`" * 8  # longer than any in the file
    return f"{NOT_SEARCHED}# `{path}`\n\n{fence}{language}\n{text.rstrip()}\n{fence}\n"


def navigation(contents: str) -> list[NavEntry]:
    """Returns a section for each heading of docs/README.md, and within it one for each row of a table."""
    listed = {"README.md"}

    def pages_in(text: str) -> list[NavEntry]:
        pages: list[NavEntry] = []
        for path in linked_paths("docs/README.md", text):
            uri = uri_of(path)
            if uri not in listed:
                listed.add(uri)
                pages.append(uri)
        return pages

    entries: list[NavEntry] = ["README.md"]
    for section in contents.split("\n## ")[1:]:
        title, _, text = section.partition("\n")
        rows: list[NavEntry] = [{row["subject"]: pages_in(row["pages"])} for row in TABLE_ROW.finditer(text)]
        entries.append({title: pages_in(text) + rows})
    return entries


def without_escaped_bars(markdown: str) -> str:
    """Removes the backslash that GitHub needs before a | in a table. The site would show it in code."""

    def in_row(row: re.Match[str]) -> str:
        return CODE_SPAN.sub(lambda code: code[0].replace("\\|", "|"), row[0])

    return ANY_TABLE_ROW.sub(in_row, markdown)


def uris_in(entries: list[NavEntry]) -> set[str]:
    uris: set[str] = set()
    for entry in entries:
        if isinstance(entry, str):
            uris.add(entry)
        else:
            uris.update(*map(uris_in, entry.values()))
    return uris


def write_pages(manual: list[str], folder: Path) -> None:
    """Writes the manual's pages, what they link to outside docs, and what those pages link to in turn."""
    waiting, written = list(manual), set[str]()
    while waiting:
        path = waiting.pop()
        is_picture_or_download = is_in_docs(path) and path not in manual
        # The build reports a link to a missing file, with the page that has it.
        if path in written or is_picture_or_download or not (ROOT / path).exists():
            continue
        markdown = markdown_of(path)
        if path.endswith(".md") or (ROOT / path).is_dir():
            waiting += linked_paths(path, markdown)
            markdown = without_escaped_bars(with_site_links(path, markdown))
        page = folder / uri_of(path)
        page.parent.mkdir(parents=True, exist_ok=True)
        page.write_text(markdown, encoding="utf-8")
        written.add(path)


def main(folder: Path) -> None:
    manual = sorted(page.relative_to(ROOT).as_posix() for page in ROOT.glob("docs/**/*.md"))
    nav = navigation(markdown_of("docs/README.md"))
    listed = uris_in(nav)
    unlisted = [path for path in manual if uri_of(path) not in listed and not DECISION.fullmatch(path)]
    if unlisted:
        sys.exit(f"docs/README.md does not list {', '.join(unlisted)}")

    shutil.rmtree(folder, ignore_errors=True)
    shutil.copytree(ROOT / "docs", folder / "docs")
    write_pages(manual, folder / "docs")
    settings = (ROOT / "mkdocs.yml").read_text(encoding="utf-8")
    (folder / "mkdocs.yml").write_text(f"{settings}\nnav: {json.dumps(nav)}\n", encoding="utf-8")


if __name__ == "__main__":
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    main(Path(sys.argv[1]))
