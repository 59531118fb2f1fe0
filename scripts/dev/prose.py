#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""prose.py FILE...: refuses wording that is hard to read, and says what to write instead. `scripts/lint prose` runs it.

It reads the comments and strings of source files, and the whole text of pages. It does not read identifiers, text in
`backticks`, or a refused phrase that stands alone between double quotes.
"""
import re
import sys
from pathlib import Path

# The rules and their test must spell out what is refused. The other files are no prose, or are other people's.
SKIPPED = re.compile(r"(^|/)(scripts/dev/prose\.py|tests/scripts/prose_test\.py|LICENSE|package-lock\.json)$"
                     r"|(^|/)(tests/fuzz/corpus|node_modules|__pycache__)/|\.(svg|abi)$")

OPENING = re.compile(r"\s*(of|as|for|the\s+same|who)(?=[\s.,:;]|$)", re.I)
OPENING_ADVICE = "begin the comment with its subject or verb: 'Size of the ring, in bytes', not 'Of the ring'"

PHRASES = {
    r"so\s+(?:many|long|much|often)": "name the parameter, constant or number, with its unit: 'after `timeout_ns`'",
    r"but\s+for": "write 'except for'",
    r"in\s+vain": "write 'without success', or say what failed",
    r"lest": "write 'so that ... not'",
    r"(?-i:The)\s+same(?=\.)": "say it again in full: the line above may move, or may not be shown",
}
VERBS = {
    r"hear|hears|heard|hearing": "machines do not hear: write 'receive', 'learn' or 'get an answer'",
    r"tell|tells|told|telling": "machines do not tell: write 'send', 'report', 'notify' or 'show'",
    r"believe|believes|believed|believing": "machines do not believe: write 'accept', 'trust' or 'regard as'",
    r"doubt|doubts|doubted|doubting": "machines do not doubt: write 'suspect', 'check' or 'time out'",
}
RULES = [*PHRASES.items(), *VERBS.items()]
# A word that touches one of these characters is part of a name: deaths.heard, $told, hear(), --tell, {heard}.
REFUSED = re.compile(r"(?<![\w.$/{>-])(?:" + "|".join(f"({words})" for words, _ in RULES) + r")(?![\w(\[=/}]|[.-]\w)", re.I)
# Most text has none of these, and this search is ten times as fast.
HINT = re.compile(r"so\s+[mlo]|but\s+for|vain|lest|same\.|hear|tell|told|believ|doubt")

PERSON_BEFORE = re.compile(r"\b(I|we|you|please|people|person|(operator|administrator|maintainer|reviewer|newcomer|user)s?)"
                           r"(\s+(who|can|cannot|could|may|must|should|will|would|do|does|did|not|never|has|have|had))*\s+$", re.I)
IDIOM = re.compile(r"(tell|tells|told|telling)\s+(us\b|([^\s.;:]+\s+){0,6}apart\b)", re.I)

QUOTED = r'"(?:[^"\\\n]|\\.)*"'
SINGLE_QUOTED = r"(?<!\w)'(?:[^'\\\n]|\\.)*'"
STRINGS = rf"(?P<string>{QUOTED}(?:[\s\\]*{QUOTED})*|{SINGLE_QUOTED})"


def line_comments(mark):
    """Returns a pattern for a comment that may continue on the next lines, but not past an SPDX or a shellcheck line."""
    return rf"{mark} *(?:SPDX-|shellcheck |!/).*|{mark}.*(?:\n[ \t]*{mark}.*)*"


C = re.compile(rf"(?=[/\"'])(?:(?P<comment>/\*(?s:.*?)\*/|{line_comments('//')})|{STRINGS})")
JS = re.compile(rf"{C.pattern}|(?P<template>`[^`]*`)")
LUA = re.compile(rf"(?P<comment>{line_comments('--')})|{STRINGS}")
HASH = re.compile(rf'(?=[#"\'])(?:(?<!\S)(?P<comment>{line_comments("#")}|"""(?s:.*?)""")|{STRINGS})')
SYNTAX = {".c": C, ".h": C, ".cc": C, ".css": C, ".map": C, ".yang": C, ".js": JS, ".mjs": JS, ".lua": LUA,
          ".py": HASH, ".sh": HASH, ".build": HASH}
HASH_COMMENT = re.compile(rf"(?<!\S)(?:{line_comments('#')})")
MARKS = re.compile(r'^[ \t]*(?:/\*+|\*+(?!/)|//+|#+|--|"""|\.[BI]R? )|\*/$|\\f[BIRP]|\\[nt]|"[\s\\]*"', re.M)
CODE = re.compile(r"`[^`\n]*`")


def plain(text):
    """Blanks out comment marks and hides code. Every character keeps its offset, so that line numbers stay right."""
    text = MARKS.sub(lambda mark: re.sub(r".", " ", mark[0]), text)
    return CODE.sub(lambda code: "_" * len(code[0]), text)


def passages(path, text):
    """Yields (offset, text, whether it is a comment) for all prose in a file."""
    syntax = SYNTAX.get(path.suffix, HASH if text.startswith("#!") else None)
    if syntax is None:
        yield 0, text, False
        if path.suffix != ".md":
            yield from ((comment.start(), comment[0], True) for comment in HASH_COMMENT.finditer(text))
        return
    for token in syntax.finditer(text):
        if token.lastgroup == "comment":
            yield token.start(), token[0], True
        elif " " in token[0]:  # a single word is a key or a name
            yield token.start() + 1, token[0][1:-1], False


def continues_its_line(text, offset, word):
    """In `int watch; /* of its folder */`, the field is the subject."""
    return word in ("of", "as", "for", "who") and bool(text[text.rfind("\n", 0, offset) + 1:offset].strip())


def is_allowed(text, hit):
    if text[hit.start() - 1:hit.start()] == '"' and text[hit.end():hit.end() + 2].lstrip(".").startswith('"'):
        return True
    is_verb = hit.lastindex > len(PHRASES)
    return is_verb and bool(PERSON_BEFORE.search(text[max(0, hit.start() - 60):hit.start()]) or IDIOM.match(text, hit.start()))


def faults(path, text):
    """Yields (offset, refused words, advice)."""
    for offset, passage, is_comment in passages(path, text):
        opening = is_comment and OPENING.match(passage.lstrip('/*#-" '))
        if opening and not continues_its_line(text, offset, opening[1]):
            yield offset, opening[1], OPENING_ADVICE
        if "\n" in passage:
            passage = plain(passage)
        if HINT.search(passage.lower()):
            passage = plain(passage)
            yield from ((offset + hit.start(), hit[0], RULES[hit.lastindex - 1][1])
                        for hit in REFUSED.finditer(passage) if not is_allowed(passage, hit))


def main(names):
    status = 0
    for path in (Path(name) for name in names if not SKIPPED.search(name)):
        try:
            text = path.read_text(encoding="utf-8")
        except (UnicodeDecodeError, FileNotFoundError):  # a picture, or a file that was deleted
            continue
        for offset, words, advice in sorted(set(faults(path, text))):
            line = text.count("\n", 0, offset) + 1
            print(f"{path}:{line}: '{' '.join(words.split())}': {advice}")
            status = 1
    return status


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
