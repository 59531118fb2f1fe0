# SPDX-License-Identifier: BSD-3-Clause
"""Reads the commands of a page, and compares output. `python3 -m doctest session.py` checks the examples."""
import re
import shlex
from dataclasses import dataclass

SERVERS = ("node1", "node2", "node3")
MACHINE = "(node1|node2|node3|all|admin|switch)"
# Every other page starts with the cluster that the quickstart has created by this line.
END_OF_SETUP = "<!-- end of cluster setup -->"
BLOCK = re.compile(rf"^<!-- (?P<host>{MACHINE})# (?P<hidden>(?:(?!-->).)*) -->$|"
                   r"^(?P<not_run><!-- not run: [^\n]+ -->\n)?```(?P<language>\w+)\n(?P<text>.*?)^```$", re.M | re.S)

# Patterns for output that varies between runs. A value in a page matches any other value of the same kind.
VARYING = {
    "space": r"\s+",
    "time": r"(?:\d{4}-\d\d-\d\d )?\d\d:\d\d:\d\d(?:\.\d+)?",
    "incarnation_or_revision": r"\d{10}(?:\.\d+)?\b",
    "measurement": r"\d+(?:\.\d+)? ?(?:(?:ns|us|ms|s|min)\b|%)",
    "accuser": r"accused by \w+",
}
GAP = r"\s*\.\.\.\s*"
ID = r"(?=[a-f]*\d)(?=\d*[a-f])(?:[0-9a-f]{4}|[0-9a-f]{8,})\b"
PIECE = re.compile("".join(f"(?P<{kind}>{shape})|" for kind, shape in {"gap": GAP, **VARYING, "id": ID}.items()) + r"\w+|.")
STANDS_FOR = {"gap": ".*?", **VARYING, "id": "([0-9a-f]+)"}


@dataclass
class Step:
    line: int
    prompt: str
    command: str
    shown: str = ""

    @property
    def machines(self):
        return SERVERS if self.prompt == "all" else (self.prompt,)

    @property
    def status(self):
        named = re.search(r"# .*exit code (\d)", self.command)
        return int(named[1]) if named else 0


def steps_of_block(first_line, text):
    if file := re.search(rf"^# (Add to )?(\.?/\S+) on {MACHINE}$", text, re.M):
        return [Step(first_line, file[3], f"printf %s {shlex.quote(text)} {'>>' if file[1] else '>'}{file[2]}")]
    steps = []
    for number, line in enumerate(text.splitlines(), first_line):
        if typed := re.fullmatch(f"{MACHINE}# (.*)", line):
            steps.append(Step(number, *typed.groups()))
        elif steps and steps[-1].command.endswith("\\"):
            steps[-1].command += "\n" + line
        elif steps:
            steps[-1].shown += line + "\n"
    return steps


def steps_of(page):
    r"""The commands of a page's text, in their order.

    >>> [(s.line, s.command, s.shown) for s in steps_of("<!-- all# a -->\n```console\nnode1# b\nc\n```\n```sh\nd\n```\n")]
    [(1, 'a', '...'), (3, 'b', 'c\n')]
    """
    steps = []
    for found in BLOCK.finditer(page):
        line = page.count("\n", 0, found.start()) + 1
        if found["host"]:
            steps.append(Step(line, found["host"], found["hidden"], "..."))
        elif not found["not_run"]:
            steps += steps_of_block(line + 1, found["text"])
    return steps


def match(shown, printed):
    """Returns None if the output is not the shown one. Otherwise it maps the shown ids of keys to the printed ones.

    >>> match("key 52e2 after 3 ms ...", "key  1234 after 1.2 s, and more")
    {'52e2': '1234'}
    >>> [match("192.0.2.1 alive", other) for other in ("192.0.2.2 alive", "192.0.2.1 dead", "192.0.2.1 alive too", "")]
    [None, None, None, None]
    """
    pieces = list(PIECE.finditer(shown.strip()))
    found = re.fullmatch("".join(STANDS_FOR.get(piece.lastgroup, re.escape(piece[0])) for piece in pieces), printed.strip(), re.S)
    return found and dict(zip((piece[0] for piece in pieces if piece.lastgroup == "id"), found.groups()))
