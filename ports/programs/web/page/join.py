#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Bundles the page into one self-contained file: join.py OUTPUT INDEX.html SOURCE...

Sources are style sheets, scripts, and licenses. The last script is the entry module, and each module that it imports is
inlined in its own scope. Earlier scripts are libraries and are copied unchanged.
"""
import pathlib
import re
import sys

IMPORT = re.compile(r'^import (\{[^}]*\}) from "\./(\w+)\.js";$', re.MULTILINE)
EXPORT = re.compile(r"^export ((?:async )?(?:function|class|const) (\w+))", re.MULTILINE)
OTHER = re.compile(r"^(?:import|export)\b.*", re.MULTILINE)


def add_module(path, done):
    """Appends a module to `done` after its imports. `done` maps paths to text, or to None while in progress."""
    if path in done:
        if done[path] is None:
            sys.exit(f"{path}: circular import")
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


def bundle_scripts(paths):
    *libraries, start = paths
    modules = {}
    add_module(start, modules)
    script = "\n".join([path.read_text(encoding="utf-8") for path in libraries] + list(modules.values()))
    if "</script" in script.lower():
        sys.exit("an inlined script must not contain </script")
    return script


def main():
    output, index, *sources = map(pathlib.Path, sys.argv[1:])
    style = "\n".join(path.read_text(encoding="utf-8") for path in sources if path.suffix == ".css")
    licenses = "".join(f"/*\n{path.read_text(encoding='utf-8')}*/\n" for path in sources if path.suffix == "")
    script = bundle_scripts([path for path in sources if path.suffix == ".js"])
    page = index.read_text(encoding="utf-8")
    page = page.replace("<style></style>", f"<style>\n{style}</style>")
    page = page.replace("<script></script>", f'<script type="module">\n{licenses}{script}</script>')
    output.write_text(page, encoding="utf-8")


if __name__ == "__main__":
    main()
