#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Checks the pages for users: the width of their lines, the marks of their blocks, and their links.

`scripts/lint pages` runs it. An argument names another top folder than this project's.
"""
import re
import sys
from pathlib import Path

MAX_COLUMNS = 120
TOP_LEVEL_PAGES = ("README.md", "CHANGELOG.md")
# scripts/dev/newcomer runs the blocks marked sh. A block without a known mark would be left out unnoticed.
MARKS = ("sh", "console", "ini", "text", "c", "go", "yaml")


def split(page):
    """Yields (number, line, kind) for each line. The kind is prose, code, or opening for the line that begins a block."""
    in_block = False
    for number, line in enumerate(page.read_text(encoding="utf-8").splitlines(), 1):
        is_fence = line.startswith("```")
        yield number, line, "code" if in_block else "opening" if is_fence else "prose"
        in_block ^= is_fence


def anchors(page):
    """The names by which links reach the page's headings."""
    headings = (line.lstrip("# ") for _, line, kind in split(page) if kind == "prose" and line.startswith("#"))
    return {re.sub(r"[^\w -]", "", heading.lower()).replace(" ", "-") for heading in headings}


def links(line):
    return [link for link in re.findall(r"\]\(([^)\s]+)\)", line) if "://" not in link]


def leads_somewhere(page, link):
    name, _, anchor = link.partition("#")
    target = page.parent / name if name else page
    return target.exists() and (not anchor or target.is_file() and anchor in anchors(target))


def faults_of(page):
    for number, line, kind in split(page):
        if len(line) > MAX_COLUMNS and not line.startswith("|"):  # Markdown cannot wrap a table row
            yield number, f"the line has {len(line)} characters; break it at {MAX_COLUMNS}"
        if kind == "opening" and line[3:] not in MARKS:
            yield number, f"mark the block as one of {', '.join(MARKS)}; scripts/dev/newcomer runs those marked sh"
        for link in links(line) if kind == "prose" else ():
            if not leads_somewhere(page, link):
                yield number, f"the link {link} leads to no file or heading"


def linked_from(page):
    return {(page.parent / link.partition("#")[0]).resolve() for _, line, _ in split(page) for link in links(line)}


def faults(root):
    docs = sorted(f"docs/{page.name}" for page in root.glob("docs/*.md"))
    listed = linked_from(root / "README.md")
    # A page that continues one of the README's pages needs no row of its own.
    listed = listed.union(*(linked_from(root / name) for name in docs if (root / name).resolve() in listed))
    for name in (*TOP_LEVEL_PAGES, *docs):
        for number, text in faults_of(root / name):
            yield f"{name}:{number}: {text}"
    yield from (f"README.md: no link leads to {name}; add a row to the table of pages"
                for name in docs if (root / name).resolve() not in listed)


if __name__ == "__main__":
    sys.exit("\n".join(faults(Path(sys.argv[1]) if sys.argv[1:] else Path(__file__).resolve().parents[2])) or None)
