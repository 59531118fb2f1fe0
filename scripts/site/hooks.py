# SPDX-License-Identifier: BSD-3-Clause
"""MkDocs hooks that let the same Markdown work in the source tree and on the site."""
import logging
import os
import re
from pathlib import Path

from mkdocs.structure.files import File

import reference

ROOT = Path(__file__).resolve().parents[2]
DOCS = ROOT / "docs"
CODE_BLOCK = re.compile(r"(^```.*?^```$)", re.M | re.S)
LOCAL_LINK = re.compile(r"(?<=\]\()[^):#\s]+(?=[#)])")
LIST_ITEM = r"(?:[-*]|\d+\.) "
log = logging.getLogger("mkdocs.starling")


def site_path(path):
    name = path.relative_to(DOCS) if path.is_relative_to(DOCS) else "source" / path.relative_to(ROOT)
    # Append .txt to source files, so that browsers display them instead of downloading them.
    return str(name) if path.suffix in (".md", ".svg", ".png") else f"{name}.txt"


def link_target(page, link):
    target = (page.parent / link).resolve()
    return target / "README.md" if target.is_dir() else target


def nav_paths(nav):
    if isinstance(nav, str):
        return [nav]
    return [path for entry in (nav.values() if isinstance(nav, dict) else nav) for path in nav_paths(entry)]


def on_config(config):
    """Uses GitHub's heading anchors, which scripts/lint checks."""
    config["mdx_configs"]["toc"]["slugify"] = lambda text, separator: re.sub(r"[^\w -]", "", text.lower()).replace(" ", separator)


def on_files(files, config):
    """Adds each file outside docs/ that the navigation or a page links to."""
    nav = nav_paths(config["nav"])
    for file in files.documentation_pages():
        if file.src_uri not in nav:
            log.warning("docs/%s is not in the navigation: add it to mkdocs.yml", file.src_uri)
    pending = [ROOT / name.removeprefix("source/") if name.startswith("source/") else DOCS / name for name in nav]
    visited = set()
    while pending:
        path = pending.pop()
        if path in visited or not path.is_file():  # MkDocs reports missing files
            continue
        visited.add(path)
        if not files.get_file_from_path(site_path(path)):
            file = File(site_path(path), str(ROOT), config["site_dir"], config["use_directory_urls"])
            file.abs_src_path = str(path)
            files.append(file)
        if path.suffix == ".md":
            prose = CODE_BLOCK.sub("", path.read_text(encoding="utf-8"))
            pending += [link_target(path, link) for link in LOCAL_LINK.findall(prose)]
    return files


def convert_prose(prose, path):
    directory = Path(site_path(path)).parent
    prose = LOCAL_LINK.sub(lambda link: os.path.relpath(site_path(link_target(path, link[0])), directory), prose)
    # Unlike CommonMark, Python-Markdown needs a blank line before a list or table, and four spaces to nest a list.
    prose = re.sub(rf"^(?!{LIST_ITEM}|[\s|]).+\n(?=- |1\. |\|)", "\\g<0>\n", prose, flags=re.M)
    return re.sub(rf"^ {{2,3}}(?={LIST_ITEM})", "    ", prose, flags=re.M)


def on_page_markdown(markdown, page, **_):
    parts = CODE_BLOCK.split(markdown)
    parts[::2] = [convert_prose(prose, Path(page.file.abs_src_path)) for prose in parts[::2]]
    return re.sub(r"^<!-- generated: (.+) -->$", lambda marker: reference.generate(marker[1]), "".join(parts), flags=re.M)
