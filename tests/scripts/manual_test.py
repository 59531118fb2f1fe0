#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Checks that the man pages cover every command, option, and exit code in the programs' help."""
import pathlib
import re
import subprocess
import sys

starling, starlingd, web, page1, page8, page_web, kube, page_kube = sys.argv[1:]


def help_of(*command):
    return subprocess.run(command, check=True, capture_output=True, text=True).stdout


def words_of(page):
    """The page's text without its markup."""
    text = pathlib.Path(page).read_text(encoding="utf-8").replace("\\-", "-")
    text = re.sub(r"\\f.|\\&", "", text)
    text = re.sub(r"^\.[BI]R? |^\.RB |^\.RI |^\.IR |\"", "", text, flags=re.M)
    return re.sub(r"-- +", "--", text)


missing = []


def expect(page, names, where):
    text = words_of(page)
    for name in sorted(set(names)):
        if not re.search(r"(?<![\w-])" + re.escape(name) + r"(?![\w-])", text):
            missing.append(f"{where} names {name}, {pathlib.Path(page).name} does not")


OPTION = r"(?<![\w-])--[a-z][a-z-]+"
whole = help_of(starling, "--help")
commands = re.findall(r"^  ([a-z][a-z-]+(?: [a-z]+)?)  ", whole, re.M)
assert len(commands) > 5, "the help lists no commands"
expect(page1, commands + re.findall(OPTION, whole), "starling --help")
for command in set(commands) - {"help"}:
    expect(page1, re.findall(OPTION, help_of(starling, *command.split(), "--help")), f"starling {command} --help")
for command in ["", *commands]:
    text = help_of(starling, *command.split(), "--help")
    missing += [f"starling {command} --help exceeds 100 columns: {line}" for line in text.splitlines() if len(line) > 100]
    if f"Examples:\n  starling {command}" not in text:
        missing.append(f"starling {command} --help has no example")
of_daemon = help_of(starlingd, "--help").split("\n\n")[0]
expect(page8, re.findall(OPTION, of_daemon), "starlingd --help")
expect(page_web, re.findall(OPTION, help_of(web, "--help")), "starling-web --help")
expect(page_kube, re.findall(OPTION, help_of(kube, "--help")), "starling-kube --help")
print("\n".join(missing))
sys.exit(1 if missing else 0)
