# SPDX-License-Identifier: BSD-3-Clause
"""Converts the subset of roff that Starling's man pages use to Markdown."""
import re

ESCAPES = {r"\-": "-", r"\(lq": "“", r"\(rq": "”", r"\&": "", r"\(aq": "'", r"\e": "\\"}
INDENT = " " * 4


def unsupported(text):
    raise ValueError(f"unsupported roff syntax '{text}': add it to scripts/site/roff.py")


def unescape(text):
    return re.sub(r"\\(\(..|.)", lambda found: ESCAPES[found[0]] if found[0] in ESCAPES else unsupported(found[0]), text)


def escape_markdown(text):
    """Escapes Markdown syntax outside code spans."""
    return re.sub(r"(`[^`]*`)|[<*|]", lambda found: found[1] or ("&lt;" if found[0] == "<" else f"\\{found[0]}"), text)


def convert_line(line):
    """Converts text or a font macro. Bold and italic text both become code spans."""
    if line in (".IP", ".PP", ".br"):
        return ""
    if font := re.fullmatch(r"\.([BIR]{1,2}) (.*)", line):
        words = [word.strip('"') for word in (re.findall(r'"[^"]*"|\S+', font[2]) if len(font[1]) == 2 else [font[2]])]
        line = "".join(rf"\f{font[1][index % 2]}{word}" for index, word in enumerate(words))
    elif line.startswith("."):
        unsupported(line)
    line = re.sub(r"\\f[BI](.*?)(?=\\f|$)", r"`\1`", line)
    return unescape(re.sub(r"\\f[RP]", "", line).replace("``", ""))


def convert_page(page):
    """Yields the lines of a page. Tagged paragraphs become Python-Markdown definition lists."""
    margin = indent = ""
    lines = (line for line in page.splitlines() if not line.startswith('.\\"'))

    def next_text():
        return escape_markdown(convert_line(next(lines)))

    for line in lines:
        macro, _, argument = line.partition(" ")
        if macro == ".TH":
            yield "# {}({})".format(*unescape(argument).lower().split())
        elif macro in (".SH", ".SS"):
            margin = indent = ""
            title = unescape(argument).strip('"')
            yield f"\n{'##' if macro == '.SH' else '###'} {title}\n"
        elif macro == ".TP":
            indent = margin + INDENT
            yield f"\n{margin}{next_text()}\n\n{margin}:   {next_text()}"
        elif macro == ".IP" and argument:
            indent = margin + INDENT
            yield f"\n{margin}{argument.split()[0]} {next_text()}"
        elif macro in (".PP", ".RS", ".RE"):
            margin = indent = {".PP": margin, ".RS": indent, ".RE": margin.removesuffix(INDENT)}[macro]
            yield ""
        elif macro == ".EX":
            example = map(unescape, iter(lines.__next__, ".EE"))
            yield from (indent + text for text in ("", "```text", *example, "```", ""))
        else:
            yield indent + escape_markdown(convert_line(line))
