"""Hooks for MkDocs, so that the same pages work in the site and as plain Markdown in a clone.

The navigation comes from docs/README.md. A file or directory outside docs that a page links to becomes a page below
source/, so the site needs no public repository. Paths here start at the top of the repository, unless they are called
a URI: those are MkDocs' names, which start at docs.
"""

import posixpath
import re
from pathlib import Path

from mkdocs.config.defaults import MkDocsConfig
from mkdocs.structure.files import File, Files, InclusionLevel
from mkdocs.structure.pages import Page

ROOT = Path(__file__).resolve().parent.parent

# The first two alternatives match code, in which nothing is a link. Only a relative link sets the group.
CODE_OR_LINK = re.compile(
    r"^ *```.*?^ *```|`[^`]*`|\]\((?P<target>[^():#\s]+)(?=[#)])",
    re.MULTILINE | re.DOTALL,
)
TABLE_ROW = re.compile(r"^\| (?P<subject>[^|]+) \|(?P<pages>.*\]\(.*)$", re.MULTILINE)
TABLE_CELL = re.compile(r"<td\b.*?</td>", re.DOTALL)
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


def on_config(config: MkDocsConfig) -> None:
    config.nav = navigation(markdown_of("docs/README.md"))


def on_files(files: Files, config: MkDocsConfig) -> None:
    """Adds what the manual links to outside docs, and what those pages link to in turn."""
    waiting: list[str] = []
    for page in files.documentation_pages():
        waiting += linked_paths(f"docs/{page.src_uri}", page.content_string)

    while waiting:
        path = waiting.pop()
        is_added = files.get_file_from_path(uri_of(path)) is not None
        # MkDocs itself reports a link to a missing file, with the page that has it.
        if is_added or is_in_docs(path) or not (ROOT / path).exists():
            continue
        markdown = markdown_of(path)
        if path.endswith(".md") or (ROOT / path).is_dir():
            waiting += linked_paths(path, markdown)
            markdown = with_site_links(path, markdown)
        files.append(File.generated(config, uri_of(path), content=markdown, inclusion=InclusionLevel.NOT_IN_NAV))


def on_page_markdown(markdown: str, page: Page, config: MkDocsConfig, files: Files) -> str:
    if page.file.generated_by:
        return markdown
    return with_site_links(f"docs/{page.file.src_uri}", markdown)


def on_page_content(html: str, page: Page, config: MkDocsConfig, files: Files) -> str:
    """Removes the backslash that GitHub needs before a | in a table. MkDocs would show it in code."""
    return TABLE_CELL.sub(lambda cell: cell[0].replace("\\|", "|"), html)
