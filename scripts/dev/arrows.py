#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Checks which room includes which: bench, tests -> dataplane -> ports -> lib -> nobody, and inside these the tables in
their README.md. A row `| `room/` | what lives there | rooms |` allows these rooms and all that they may include, except
their modules. A folder without a row belongs to the room above it. Outside modules/, only KNOW_MODULES include a module.

Folders of bench/sim/ have an order, too: each calls only those above it in its README's table.
Files in the directories of ACYCLIC must not call each other in a cycle.

Also checks that a header declares only functions of its own file: x.h those of x.c and of x_*.c. Only api/ and starling/, which
are the interfaces of many files, *_private.h and modules may declare others.

Also checks that no room has or includes two headers of one name, because editors and stack traces show no folders.
"""
import graphlib
import re
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
FOLDERS = {"lib": set(), "ports": {"lib"}, "dataplane": {"lib", "ports"},
           "bench": {"lib", "ports", "dataplane"}, "tests": {"lib", "ports", "dataplane", "bench"}}
DEFINITION = r"^(?!static)[a-z][\w *]*?\b(\w+)\([^;{]*\)\s*\n\{"  # defines a function that other files may call
ACYCLIC = ["bench/sim", "dataplane/config", "dataplane/modules/lease/vip_proc", "lib/embed"]
EVERYWHERE = {"lib": {"api", "starling"}}  # rooms that every other room of the folder may include
# The files of the core that include a header of a module. This list may only shrink.
KNOW_MODULES = set("""dataplane/config/options.h dataplane/datapath/engine_loop.h dataplane/datapath/handoff.h
    dataplane/datapath/receiver.c dataplane/doctor/doctor.h dataplane/embed/control_access.c dataplane/embed/state.h
    lib/embed/node_options.c lib/embed/node_options.h lib/fastpath/act.c lib/fastpath/filter.c lib/gossip/engine/member_up.c
    ports/cli/node.c ports/net/mine.h ports/net/net.c""".split())


def read_table(folder):
    """Returns {room: rooms named in the last column}."""
    rows = re.findall(r"^\| `([\w/]+)/` \|.*\|([^|]*)\|$", (ROOT / folder / "README.md").read_text(encoding="utf-8"), re.M)
    return {room: set(re.findall(r"[\w/]+", allowed)) for room, allowed in rows}


def reach(table, room):
    """All rooms that a room may include, itself too."""
    found, left = set(), [room]
    modules = {name for name in table if name.startswith("modules/")}
    while left:
        one = left.pop()
        if one not in found:
            found.add(one)
            left += table[one] - modules
    return found | table[room]


def room_of(rooms, path):
    """The room of a path below a top folder; None if it has none."""
    return next((str(folder) for folder in Path(path).parents if str(folder) in rooms), None)


def includes(path):
    for number, line in enumerate(path.read_text(encoding="utf-8").splitlines(), 1):
        match = re.match(r'#include ["<]((\w+)/[^">]+)[">]', line)
        if match:
            yield number, match[1], match[2]
        if re.match(r"#include <rte_", line):
            yield number, line.split("<")[1].rstrip(">"), "dpdk"


def complaint(folder, room, rooms, included, top):
    """Why a file of this room must not include that; None if it may."""
    if top == "dpdk":
        return "lib/ knows no DPDK" if folder == "lib" else None
    if top not in FOLDERS:
        return None
    if top != folder:
        if top not in FOLDERS[folder]:
            return f"{folder}/ stands below {top}/"
        private = included.endswith("_private.h") and folder != "tests"
        return f"that header belongs to {Path(included).parent}/ alone" if private else None
    other = room_of(rooms, Path(included).relative_to(folder))
    if other in (None, room):
        return None
    if included.endswith("_private.h") and not room.startswith("modules/"):
        return f"that header belongs to {folder}/{other}/ alone"
    if other not in rooms[room] | EVERYWHERE.get(folder, set()):
        return f"{folder}/README.md does not let {room}/ include {other}/"
    return None


def strip_comments(text):
    return re.sub(r"/\*.*?\*/", "", text, flags=re.S)


def strangers(folder):
    """Yields (header, function, file) of what a header declares for another file."""
    defined, declared = {}, {}
    for path in sorted((ROOT / folder).rglob("*.[ch]")):
        text = strip_comments(path.read_text(encoding="utf-8"))
        if path.suffix == ".c":
            pattern, names = DEFINITION, defined
        elif path.parent.name in ("api", "starling") or path.name.endswith("_private.h"):
            continue
        else:
            pattern, names = r"^(?!static|typedef)[a-z][\w *]*?\b(\w+)\([^;{]*\);", declared
        names.update({match[1]: path for match in re.finditer(pattern, text, re.M)})
    for function, header in declared.items():
        source = defined.get(function)
        if source and "modules" not in source.parts + header.parts and source.parent / source.stem != header.parent / header.stem and \
                not (source.parent == header.parent and source.stem.startswith(header.stem + "_")):
            yield header.relative_to(ROOT), function, source.relative_to(ROOT)


def calls_between_files(folder):
    """Returns {file: {function: the other file of the directory that defines it}}."""
    top = ROOT / folder
    texts = {path.relative_to(top): strip_comments(path.read_text(encoding="utf-8")) for path in sorted(top.rglob("*.c"))}
    defined = {name: file for file, text in texts.items() for name in re.findall(DEFINITION, text, re.M)}
    return {file: {name: defined[name] for name in re.findall(r"\w+", text) if defined.get(name, file) != file}
            for file, text in texts.items()}


def wrong_calls(folder):
    """Yields a line for each call to a folder in a lower row of the README's table."""
    order = re.findall(r"^\| `([\w/]+)/` \|", (ROOT / folder / "README.md").read_text(encoding="utf-8"), re.M) + ["."]
    called = calls_between_files(folder)
    for room in sorted({str(file.parent) for file in called} - set(order)):
        sys.exit(f"{folder}/README.md: {room}/ has no row in the table of folders")
    for file in called:
        for name, other in called[file].items():
            if order.index(str(other.parent)) > order.index(str(file.parent)):
                yield f"{folder}/{file}: calls {name}() of {other}, which stands in a lower row of README.md's table"


def call_cycles():
    """Yields a line for each directory in ACYCLIC whose files call each other in a cycle."""
    for folder in ACYCLIC:
        try:
            graphlib.TopologicalSorter({file: calls.values() for file, calls in calls_between_files(folder).items()}).prepare()
        except graphlib.CycleError as cycle:
            yield f"{folder}: these files call each other in a cycle: {' <- '.join(map(str, cycle.args[1]))}"


def namesakes(folder):
    """Yields (room, header, header) of headers with one name that a room has or includes."""
    seen = {}
    for path in sorted((ROOT / folder).rglob("*.[ch]")):
        file = path.relative_to(ROOT)
        headers = [included for _, included, top in includes(path) if top in FOLDERS] + [str(file)] * (path.suffix == ".h")
        for header in headers:
            first = seen.setdefault((file.parent, Path(header).name), header)
            if first != header:
                yield file.parent, first, header


def wrong_module_includes():
    """Yields a line for each difference between KNOW_MODULES and what the core includes."""
    needed = set()
    for path in sorted(path for folder in ("lib", "ports", "dataplane") for path in (ROOT / folder).rglob("*.[ch]")):
        file = str(path.relative_to(ROOT))
        for number, included, _ in includes(path):
            if "/modules/" in included and "/modules/" not in file:
                needed.add(file)
                if file not in KNOW_MODULES:
                    yield f"{file}:{number}: includes {included}: the core reaches a module through its interface (docs/architecture.md)"
    for file in sorted(KNOW_MODULES - needed):
        yield f"{file}: includes no header of a module: remove it from KNOW_MODULES in scripts/dev/arrows.py"


def main():
    bad = 0
    for room, first, second in sorted({found for folder in ("lib", "ports", "dataplane", "bench") for found in namesakes(folder)}):
        print(f"{room}/: uses both {first} and {second}: name one of them after what it holds")
        bad += 1
    for folder in ("lib", "ports", "dataplane"):
        for header, function, source in strangers(folder):
            print(f"{header}: declares {function}() of {source}: it belongs into that file's own header")
            bad += 1
    for line in (*wrong_calls("bench/sim"), *call_cycles(), *wrong_module_includes()):
        print(line)
        bad += 1
    for folder in FOLDERS:
        table = read_table(folder) if folder in ("lib", "ports", "dataplane") else {}
        unknown = {name for allowed in table.values() for name in allowed} - set(table)
        if unknown:
            sys.exit(f"{folder}/README.md: the table of rooms allows {', '.join(sorted(unknown))}, which it does not have")
        rooms = {room: reach(table, room) for room in table}
        for path in sorted((ROOT / folder).rglob("*.[ch]*")):
            if path.suffix not in (".c", ".h", ".cc") or "node_modules" in path.parts:
                continue
            room = room_of(table, path.relative_to(ROOT / folder))
            if table and room is None:
                print(f"{path.relative_to(ROOT)}: its room has no row in {folder}/README.md")
                bad += 1
                continue
            for number, included, top in includes(path):
                reason = complaint(folder, room, rooms, included, top)
                if reason:
                    print(f"{path.relative_to(ROOT)}:{number}: includes {included}: {reason}")
                    bad += 1
    return 1 if bad else 0


if __name__ == "__main__":
    sys.exit(main())
