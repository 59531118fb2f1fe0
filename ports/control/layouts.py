#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Writes the tables of PROTOCOL.md from protocol.h and the headers that it includes, server.h and refusal.c. Run it after a change to one of
them."""
import errno
import pathlib
import re

FOLDER = pathlib.Path(__file__).resolve().parent
ROOT = FOLDER.parents[1]
PAGE = FOLDER / "PROTOCOL.md"
HEADER, SERVER, REFUSAL = ((FOLDER / name).read_text(encoding="utf-8") for name in ("protocol.h", "server.h", "refusal.c"))
BEGIN = "<!-- From here on, layouts.py writes this page. -->\n"
SIZES = {"char": 1, "uint8": 1, "uint16": 2, "uint32": 4, "int32": 4, "uint64": 8, "int64": 8, "double": 8}
COMMENT = r"/\*((?:(?!\*/).)*)\*/"


def read_with_includes(path, seen):
    """A header and those of this project that it includes, each once."""
    if path in seen:
        return ""
    seen.add(path)
    text = path.read_text(encoding="utf-8")
    included = re.findall(r'^#include (?:"|<(?=starling/))([^">]+)', text, re.M)
    return "".join(read_with_includes(ROOT / re.sub("^starling/", "lib/starling/", name), seen) for name in included) + text


ALL = read_with_includes(FOLDER / "protocol.h", set())
VALUES = dict(re.findall(r"^#define (SL_\w+) +(\(.*?\)|\S+)", ALL, re.M))
LISTS = {name: re.findall(r'X\((?:\d+, )?(\w+),[\s\\]*"([^"]*)"(?:,[\s\\]*"[^"]*")?\)', rows) for name, rows in re.findall(r"^#define (SL_\w+)\(X\)(.*?[^\\])\n", ALL, re.M | re.S)}
NUMBERS = {name: re.findall(r"X\((\d+),", rows) for name, rows in re.findall(r"^#define (SL_\w+)\(X\)(.*?[^\\])\n", ALL, re.M | re.S)}  # of lists with gaps


def clean(comment):
    """A C comment as the text of a table's cell."""
    words = re.sub(r"\n *\*? ", " ", comment or "").split()
    return re.sub(r"struct sl_(?:control_)?(\w+)", r"`\1`", " ".join(words)).replace("|", "\\|")


def evaluate(length):
    """An array's length: numbers and macros, added and subtracted."""
    return sum((-1 if sign else 1) * (evaluate(VALUES[one]) if one in VALUES else int(one.rstrip("u")))
               for sign, one in re.findall(r"(-?) *(\w+)", length))


class Struct:
    """`fields` has (offset, type, name, count); `rows` has a declaration each: its fields and its comment. A type without a row
    in SIZES is another struct."""

    def __init__(self, about, body, known):
        self.about, self.fields, self.rows, self.size, self.alignment = clean(about), [], [], 0, 1
        body = re.sub(rf"^ *{COMMENT}\n", "", body, flags=re.M | re.S)  # comments of several fields
        body = re.sub(r"(SL_\w+)\(SL_\w+\)\n", lambda rows: "".join(f"uint8_t {name}; /* {help} */\n" for name, help in LISTS[rows[1]]), body)
        for kind, names, comment in re.findall(rf"(?:struct sl_)?(\w+)\s+([^;]+);(?: *{COMMENT})?", body, re.S):
            kind = kind.removesuffix("_t")
            size, alignment = (SIZES[kind],) * 2 if kind in SIZES else (known(kind).size, known(kind).alignment)
            declared = []
            for name, length in re.findall(r"(\w+)(\[[^]]*\])?(?:,|$)", names):
                count = evaluate(length) if length else 1
                at = -(-self.size // alignment) * alignment
                declared.append((at, kind, name, count))
                self.size, self.alignment = at + size * count, max(self.alignment, alignment)
            self.fields += declared
            self.rows.append((declared, clean(comment)))
        self.size = -(-self.size // self.alignment) * self.alignment


def read_constants():
    """Names of the protocol's own macros, with (value, comment)."""
    found = re.findall(rf"^#define (SL_CONTROL_\w+) +(\S+)(?: *{COMMENT})?$", HEADER, re.M | re.S)
    return {name: (re.sub(r"(?<=\d)u$", "", value), clean(comment)) for name, value, comment in found}


def read_structs():
    """The structs that protocol.h names, in its order, each after the structs that it contains."""
    sources = {name: (about, body) for about, name, body in
               re.findall(rf"(?:{COMMENT}\n)?struct sl_(\w+) \{{\n(.*?)\n\}};", ALL, re.S)}
    structs = {}

    def find(name):
        if name not in structs:
            structs[name] = Struct(*sources[name], find)
        return structs[name]

    for name in ["control_request", "control_response", *re.findall(r"struct\s+(?:\* +)?sl_(\w+)", HEADER)]:
        find(name)
    return structs


def table(*rows):
    """The first row is the head."""
    lines = ["| " + " | ".join(str(cell) for cell in row) + " |" for row in rows]
    return "\n".join([lines[0], "|---" * len(rows[0]) + "|", *lines[1:]]).replace("  |", " |") + "\n"


def show_constants():
    """The protocol's constants and the server's limits. Array lengths are left out, because the layouts have them."""
    rows = [(name.removeprefix("SL_CONTROL_"), value, comment) for name, (value, comment) in read_constants().items()
            if f"[{name}]" not in HEADER]
    rows.append(("CLIENTS_MAX", re.search(r"CLIENTS_MAX (\d+)", SERVER)[1], "connections at a time"))
    patience = dict(re.findall(r"\.(\w+_ms) = (\d+)", SERVER))
    rows += [(name, patience[name], clean(comment)) for name, comment in re.findall(rf"uint32_t (\w+_ms); *{COMMENT}", SERVER, re.S)]
    return table(("constant", "value", "meaning"), *rows)


def show_requests():
    rows = []
    for name, number, comment in re.findall(rf"^    SL_CONTROL_(\w+) = (\d+),(?: *{COMMENT})?", HEADER.split("enum")[1], re.M | re.S):
        request, _, answer = clean(comment).partition("->")
        rows.append((number, name, request.strip(), answer.strip()))
    return table(("type", "name", "payload of the request", "of the answer"), *rows)


def show_refusals():
    found = re.findall(r'\{(E\w+),((?:\s*"[^"]*")+)\}', REFUSAL)
    return table(("status", "name", "meaning"), *((getattr(errno, name), name, "".join(re.findall('"([^"]*)"', text)))
                                                  for name, text in found))


def show_numbers(structs):
    """The enumerations that comments of fields name."""
    rows = []
    for name in dict.fromkeys(re.findall(r"enum sl_(\w+)", str([comment for struct in structs for _, comment in struct.rows]))):
        body = re.sub(COMMENT, "", re.search(rf"^enum sl_{name} \{{\n(.*?)\n\}};", ALL, re.M | re.S)[1], flags=re.S)
        listed = re.search(r"^ *(SL_\w+)\(SL_\w+\)$", body, re.M)
        words = [text for _, text in LISTS[listed[1]]] if listed else re.findall(r"SL_(\w+)", body)
        numbers = listed and NUMBERS[listed[1]] or range(len(words))
        rows.append((name, ", ".join(f"{number} {word}" for number, word in zip(numbers, words) if not re.search("(COUNT|STATES|OPERATIONS)$", word))))
    return table(("enum", "numbers"), *rows)


def show_struct(name, struct):
    rows = [(", ".join(str(at) for at, *_ in fields), fields[0][1].removeprefix("control_"),
             ", ".join(field if count == 1 else f"{field}[{count or ''}]" for _, _, field, count in fields), comment)
            for fields, comment in struct.rows]
    about = struct.about + "\n\n" if struct.about else ""
    return f"### {name.removeprefix('control_')}, {struct.size} bytes\n\n{about}" + table(("at", "type", "field", "meaning"), *rows)


def tables():
    structs = read_structs()
    layouts = "\n".join(show_struct(name, struct) for name, struct in structs.items())
    return (f"\n## Constants\n\n{show_constants()}\n## Requests\n\n{show_requests()}\n## Refusals\n\n{show_refusals()}"
            f"\n## Numbers\n\n{show_numbers(structs.values())}\n## Layouts\n\n{layouts}")


def written():
    """The whole page with fresh tables."""
    return PAGE.read_text(encoding="utf-8").partition(BEGIN)[0] + BEGIN + tables()


if __name__ == "__main__":
    PAGE.write_text(written(), encoding="utf-8")
