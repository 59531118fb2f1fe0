#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Makes the page one file that needs nothing from outside: join.py OUTPUT INDEX.html SOURCE...

Sources are style sheets, scripts and licenses. The last script is the module that starts the page; the modules that it
imports come along, each in a scope of its own. Scripts before it are libraries, and stay as they are.
"""
import pathlib
import re
import sys

IMPORT = re.compile(r'^import (\{[^}]*\}) from "\./(\w+)\.js";$', re.MULTILINE)
EXPORT = re.compile(r"^export ((?:async )?(?:function|class|const) (\w+))", re.MULTILINE)
OTHER = re.compile(r"^(?:import|export)\b.*", re.MULTILINE)


def add_module(path, done):
    """Puts the module after the modules that it imports; done: text by path, None while its imports are being added."""
    if path in done:
        if done[path] is None:
            sys.exit(f"{path}: modules import each other in a circle")
        return
    done[path] = None
    text = path.read_text(encoding="utf-8")
    for _, name in IMPORT.findall(text):
        add_module(path.with_name(f"{name}.js"), done)
    exported = ", ".join(name for _, name in EXPORT.findall(text))
    text = EXPORT.sub(r"\1", IMPORT.sub(r"const \1 = \2_module;", text))
    if other := OTHER.search(text):
        sys.exit(f'{path}: write this line as import {{ a }} from "./b.js", or export function: {other[0]}')
    del done[path]  # moves it after its imports
    done[path] = f"const {path.stem}_module = (() => {{\n{text}return {{ {exported} }};\n}})();\n"


def script_of(paths):
    *libraries, start = paths
    modules = {}
    add_module(start, modules)
    script = "\n".join([path.read_text(encoding="utf-8") for path in libraries] + list(modules.values()))
    if "</script" in script.lower():
        sys.exit("a script must not have </script in it, because that would end it")
    return script


def main():
    output, index, *sources = map(pathlib.Path, sys.argv[1:])
    style = "\n".join(path.read_text(encoding="utf-8") for path in sources if path.suffix == ".css")
    licenses = "".join(f"/*\n{path.read_text(encoding='utf-8')}*/\n" for path in sources if path.suffix == "")
    script = script_of([path for path in sources if path.suffix == ".js"])
    page = index.read_text(encoding="utf-8")
    page = page.replace("<style></style>", f"<style>\n{style}</style>")
    page = page.replace("<script></script>", f'<script type="module">\n{licenses}{script}</script>')
    output.write_text(page, encoding="utf-8")


if __name__ == "__main__":
    main()
