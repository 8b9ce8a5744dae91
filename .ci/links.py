"""Checks relative links in Markdown, and paths of documentation pages named in other files, anchors included.

Run from the repository's root with the files to check as arguments. External links are not fetched.
"""

import re
import sys
from collections.abc import Iterator
from functools import cache
from pathlib import Path
from urllib.parse import unquote, urlsplit

from markdown_it import MarkdownIt
from markdown_it.token import Token

PAGE_PATH: re.Pattern[str] = re.compile(r"(?<![\w/.-])docs/[\w/-]+\.md(?:#[\w-]+)?")


@cache
def parse(page: Path) -> list[Token]:
    return MarkdownIt("commonmark").enable("table").parse(page.read_text())


@cache
def anchors(page: Path) -> set[str]:
    """The anchors that GitHub derives from headings, and explicit HTML anchors."""
    found: set[str] = set()
    tokens = parse(page)
    for opening, heading in zip(tokens, tokens[1:]):
        if opening.type != "heading_open":
            continue
        text = "".join(part.content for part in heading.children or [] if part.type in ("text", "code_inline"))
        anchor = base = re.sub(r"[^\w -]", "", text.lower()).replace(" ", "-")
        repeats = 0
        while anchor in found:
            repeats += 1
            anchor = f"{base}-{repeats}"
        found.add(anchor)
    return found | set(re.findall(r'<a (?:id|name)="([^"]+)"', page.read_text()))


def references(file: Path) -> Iterator[tuple[int, Path, str]]:
    """Yields the line, the folder that the target is relative to, and the target."""
    for number, text in enumerate(file.read_text(errors="replace").split("\n"), 1):
        for target in PAGE_PATH.findall(text):
            yield number, Path(), target
    if file.suffix != ".md":
        return
    line = 1
    for block in parse(file):
        line = block.map[0] + 1 if block.map else line
        for part in block.children or []:
            if link := part.attrGet("href") or part.attrGet("src"):
                yield line, file.parent, str(link)


def problems(file: Path) -> Iterator[str]:
    for line, folder, target in sorted(set(references(file))):
        url = urlsplit(target)
        if url.scheme or url.netloc:
            continue
        path = folder / unquote(url.path) if url.path else file
        if not path.exists() or not path.resolve().is_relative_to(Path.cwd()):
            yield f"{file}:{line}: error: {target}: no such file in the repository"
        elif url.fragment and path.suffix == ".md" and unquote(url.fragment) not in anchors(path):
            yield f"{file}:{line}: error: {target}: no such heading"


if __name__ == "__main__":
    sys.exit("\n".join(problem for name in sys.argv[1:] for problem in problems(Path(name))) or 0)
