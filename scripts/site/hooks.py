# SPDX-License-Identifier: BSD-3-Clause
"""MkDocs hooks that let the same Markdown work in the source tree and on the site."""
import logging
import os
import re
from pathlib import Path

from mkdocs.structure.files import File

import roff

ROOT = Path(__file__).resolve().parents[2]
DOCS = ROOT / "docs"
CODE_BLOCK = re.compile(r"(^```.*?^```$)", re.M | re.S)
LOCAL_LINK = re.compile(r"(?<=\]\()[^):#\s]+(?=[#)])")
LIST_ITEM = r"(?:[-*]|\d+\.) "
TEST_LINK = re.compile(r"\[([^]]+)\]\((?:\.\./)*(tests/[^)#]*)[^)]*\)")
API_BUTTON = '<a class="md-button" href="../api/html/files.html">Open the API reference</a>'
MAN_PAGES = {f"man/{path.name}.md": path for directory in ("bench", "dataplane", "ports", "scripts")
             for path in (ROOT / directory).rglob("starling*.[1-8]")}
MAN_CITATION = re.compile(r"(?<![\[`])(`?)(starling[\w-]*)\1\((\d)\)")
log = logging.getLogger("mkdocs.starling")


def site_path(path):
    if path in MAN_PAGES.values():
        return f"man/{path.name}.md"
    name = path.relative_to(DOCS) if path.is_relative_to(DOCS) else "source" / path.relative_to(ROOT)
    # Append .txt to source files, so that browsers display them instead of downloading them.
    return str(name) if path.suffix in (".md", ".svg", ".png") else f"{name}.txt"


def source_path(name):
    return ROOT / name.removeprefix("source/") if name.startswith("source/") else MAN_PAGES.get(name, DOCS / name)


def unlink_tests(prose):
    """Replaces each link into tests/ with its path, because those files are not on the site."""
    return TEST_LINK.sub(lambda link: f"`{link[2]}`" if link[1].strip("`") == link[2] else f"{link[1]} (`{link[2]}`)", prose)


def link_man_pages(prose, path):
    """Turns citations such as starlingd(8) into links."""
    def link(citation):
        target = MAN_PAGES.get(f"man/{citation[2]}.{citation[3]}.md", path)
        return citation[0] if target == path else f"[{citation[2]}({citation[3]})]({os.path.relpath(target, path.parent)})"

    return MAN_CITATION.sub(link, prose)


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
    for name in (*(file.src_uri for file in files.documentation_pages()), *MAN_PAGES):
        if name not in nav:
            log.warning("%s is not in the navigation: add it to mkdocs.yml", name)
    pending = [source_path(name) for name in nav]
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
            prose = unlink_tests(CODE_BLOCK.sub("", path.read_text(encoding="utf-8")))
            pending += [link_target(path, link) for link in LOCAL_LINK.findall(prose)]
    return files


def convert_prose(prose, path):
    directory = Path(site_path(path)).parent
    prose = link_man_pages(unlink_tests(prose), path)
    prose = LOCAL_LINK.sub(lambda link: os.path.relpath(site_path(link_target(path, link[0])), directory), prose)
    # Unlike CommonMark, Python-Markdown needs a blank line before a list or table, and four spaces to nest a list.
    prose = re.sub(rf"^(?!{LIST_ITEM}|[\s|]).+\n(?=- |1\. |\|)", "\\g<0>\n", prose, flags=re.M)
    return re.sub(rf"^ {{2,3}}(?={LIST_ITEM})", "    ", prose, flags=re.M)


def on_page_markdown(markdown, page, **_):
    path = Path(page.file.abs_src_path)
    if path in MAN_PAGES.values():
        markdown = "\n".join(roff.convert_page(markdown))
    parts = CODE_BLOCK.split(markdown)
    parts[::2] = [convert_prose(prose, path) for prose in parts[::2]]
    return "".join(parts).replace("<!-- link to Doxygen -->", API_BUTTON)
