#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Fails if sessions_test.py would silently skip an example. Needs neither root nor a build."""
import re
import sys
from pathlib import Path

from session import BLOCK, END_OF_SETUP, MACHINE, steps_of, steps_of_block

DOCS = Path(__file__).resolve().parents[2] / "docs"
# Keeps a rewrite from dropping tested examples. Raise it when you add some.
MIN_COMMANDS = 125
PROMPT = r"[\w@.:~-]+[#$] "
HOSTS = MACHINE.strip("()").replace("|", ", ")


def block_errors(language, text):
    steps = steps_of_block(0, text)
    for line in text.splitlines():
        if re.match(rf"\s*{PROMPT}", line) and not re.match(f"{MACHINE}# ", line):
            yield f"invalid prompt in '{line}': start the line with 'HOST# ', where HOST is one of {HOSTS}"
        elif re.match(r"\s*# (\w+ to )?\.?/\S+ on ", line) and not steps_of_block(0, line):
            yield f"invalid file header '{line}': expected '# [Add to ]/PATH on HOST', where HOST is one of {HOSTS}"
    if steps[0].line != 0 if steps else language == "console":
        yield "untested commands: start the block with a prompt, or put '<!-- not run: REASON -->' on the line before it"
    if 0 < len(steps) < len(re.findall(rf"^(?:{MACHINE}# |# (?:Add to )?\.?/\S+ on )", text, re.M)):
        yield "a block that writes a file cannot contain commands or another file: split the block"


def errors(page):
    r"""Yields (line number, message) for each example that would be skipped.

    >>> def first(page): return next((text[:14] for _, text in errors(page)), None)
    >>> first("```console\nnode1# a\nb\n```\n<!-- all# c -->\n<!-- not run: needs a NIC -->\n```console\nd\n```\n")
    >>> [first(f"```console\n{text}\n```") for text in ("node1# a\nnode9# b", "node1$ a", "a", "a\nnode1# b")]
    ['invalid prompt', 'invalid prompt', 'untested comma', 'untested comma']
    >>> [first(f"```ini\n{text}\n```") for text in ("# /etc/a on each node", "# /etc/a on all\nall# b")]
    ['invalid file h', 'a block that w']
    >>> {first(page) for page in (" ```sh\n a\n ```", "> ```sh", "~~~sh", "```sh\na", "```sh title=a\nb\n```",
    ...                           "    node1# a", "<!-- node9# a -->", " <!-- all# a -->")}
    {'unrecognized e'}
    """
    for block in BLOCK.finditer(page):
        if block["language"] and not block["not_run"]:
            line = page.count("\n", 0, block.start()) + 1
            yield from ((line, text) for text in block_errors(block["language"], block["text"]))
    prose = BLOCK.sub(lambda block: "\n" * block[0].count("\n"), page)
    for number, line in enumerate(prose.splitlines(), 1):
        if re.match(rf"[\s>]*(```|~~~|{PROMPT})|.*<!--\s*{PROMPT}", line):
            yield number, f"unrecognized example: use an unindented ```LANGUAGE block or comment, and one of the hosts {HOSTS}"


def main():
    pages = {path.relative_to(DOCS.parent): path.read_text(encoding="utf-8") for path in sorted(DOCS.rglob("*.md"))}
    found = [f"{path}:{line}: {text}" for path, page in pages.items() for line, text in errors(page)]
    if END_OF_SETUP not in pages[Path("docs/quickstart.md")]:
        found.append(f"docs/quickstart.md: add '{END_OF_SETUP}' after the commands that create the cluster")
    count = sum(len(steps_of(page)) for page in pages.values())
    if count < MIN_COMMANDS:
        found.append(f"the pages have {count} tested commands, expected at least {MIN_COMMANDS}: restore the missing examples")
    print(f"the documentation tests execute {count} commands")
    return "\n".join(found) or None


if __name__ == "__main__":
    sys.exit(main())
