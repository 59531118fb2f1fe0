#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Checks code block languages and links in the user documentation.

Run by `scripts/lint pages`. An optional argument overrides the project root.
"""
import re
import sys
from pathlib import Path

TOP_LEVEL_PAGES = ("README.md", "CHANGELOG.md", "SECURITY.md")
# scripts/dev/test-docs runs sh blocks and would silently skip a block with a misspelled language.
LANGUAGES = ("sh", "console", "ini", "text", "c", "go", "yaml")


def classify_lines(page):
    """Yields (number, line, kind) for each line. The kind is prose, code, or opening for the line that begins a block."""
    in_block = False
    for number, line in enumerate(page.read_text(encoding="utf-8").splitlines(), 1):
        is_fence = line.startswith("```")
        yield number, line, "code" if in_block else "opening" if is_fence else "prose"
        in_block ^= is_fence


def heading_anchors(page):
    """Returns the link anchors of the page's headings."""
    headings = (line.lstrip("# ") for _, line, kind in classify_lines(page) if kind == "prose" and line.startswith("#"))
    return {re.sub(r"[^\w -]", "", heading.lower()).replace(" ", "-") for heading in headings}


def extract_links(line):
    return [link for link in re.findall(r"\]\(([^)\s]+)\)", line) if "://" not in link]


def link_exists(page, link):
    name, _, anchor = link.partition("#")
    target = page.parent / name if name else page
    if target.is_dir():  # the site has no directory listings
        target /= "README.md"
    return target.is_file() and (not anchor or anchor in heading_anchors(target))


def check_page(page):
    for number, line, kind in classify_lines(page):
        if kind == "opening" and line[3:] not in LANGUAGES:
            yield number, f"mark the block as one of {', '.join(LANGUAGES)}; scripts/dev/test-docs runs those marked sh"
        for link in extract_links(line) if kind == "prose" else ():
            if not link_exists(page, link):
                yield number, f"the link {link} leads to no file or heading"


def faults(root):
    docs = sorted(str(page.relative_to(root)) for page in root.glob("docs/**/*.md"))
    listed = (root / "mkdocs.yml").read_text(encoding="utf-8").split()
    for name in (*TOP_LEVEL_PAGES, *docs):
        for number, text in check_page(root / name):
            yield f"{name}:{number}: {text}"
    yield from (f"mkdocs.yml: {name} is not in the navigation; add it to nav"
                for name in docs if name.removeprefix("docs/") not in listed)


if __name__ == "__main__":
    sys.exit("\n".join(faults(Path(sys.argv[1]) if sys.argv[1:] else Path(__file__).resolve().parents[2])) or None)
