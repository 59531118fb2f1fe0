#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Checks the dependencies between source directories.

- Includes follow the order bench, tests -> dataplane -> ports -> lib. A C++ benchmark may use the tests' fixtures.
- Within a layer, each row of the table in README.md lists the components that a component may include. This is
  transitive, except for modules. A directory without a row belongs to its parent's component.
- In lib/, the table also limits calls, whichever header declares the function.
- Outside modules/, only the files in MODULE_USERS include a module header.
- A directory in bench/sim/ calls only those listed above it in the README.
- Files in the ACYCLIC directories do not call each other in a cycle.
- x.h declares only functions of x.c and x_*.c. host/, starling/, *_private.h, and modules are exempt.
- No directory contains or includes two headers with the same name, since editors and stack traces omit the path.
"""
import graphlib
import re
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
LAYERS = {"lib": set(), "ports": {"lib"}, "dataplane": {"lib", "ports"},
           "bench": {"lib", "ports", "dataplane"}, "tests": {"lib", "ports", "dataplane", "bench"}}
DEFINITION = r"^(?!static)[a-z][\w *]*?\b(\w+)\([^;{]*\)\s*\n\{"  # matches a non-static function definition
ACYCLIC = ["bench/sim", "lib/gossip/detect", "lib/gossip/items", "lib/gossip/log", "lib/failover", "dataplane/config",
           "dataplane/modules/lease/vip_proc", "lib/libstarling"]
EVERYWHERE = {"lib": {"starling"}}  # components that the whole layer may include
# Core files that may include a module header. Do not add to this list.
MODULE_USERS = set("""dataplane/config/options.h dataplane/datapath/engine_loop.h dataplane/datapath/handoff.h
    dataplane/datapath/receiver.c dataplane/doctor/doctor.h dataplane/libstarling-dpdk/control_access.c dataplane/libstarling-dpdk/state.h
    lib/libstarling/node_options.h lib/engine/member_up.c
    ports/programs/cli/commands/node.c ports/packet_io/net/prefilter.h ports/packet_io/net/net.c""".split())


def read_table(directory):
    """Returns {component: its allowed dependencies} from the table in README.md."""
    rows = re.findall(r"^\| `([\w/-]+)/` \|.*\|([^|]*)\|$", (ROOT / directory / "README.md").read_text(encoding="utf-8"), re.M)
    return {component: set(re.findall(r"[\w/-]+", allowed)) for component, allowed in rows}


def allowed_components(table, component):
    """Returns all components that a component may include, including itself."""
    found, pending = set(), [component]
    modules = {name for name in table if name.startswith("modules/")}
    while pending:
        one = pending.pop()
        if one not in found:
            found.add(one)
            pending += table[one] - modules
    return found | table[component]


def find_component(components, path):
    """Returns the component that contains a layer-relative path, or None."""
    return next((str(directory) for directory in Path(path).parents if str(directory) in components), None)


def list_includes(path):
    for number, line in enumerate(path.read_text(encoding="utf-8").splitlines(), 1):
        match = re.match(r'#include ["<]((\w+)/[^">]+)[">]', line)
        if match:
            yield number, match[1], match[2]
        if re.match(r"#include <rte_", line):
            yield number, line.split("<")[1].rstrip(">"), "dpdk"


def check_include(directory, component, components, included, top):
    """Returns the reason that an include is forbidden, or None if it is allowed."""
    if top == "dpdk":
        return "lib/ must not depend on DPDK" if directory == "lib" else None
    if top not in LAYERS:
        return None
    if top != directory:
        if top not in LAYERS[directory]:
            return f"{directory}/ must not depend on {top}/"
        private = included.endswith("_private.h") and directory != "tests"
        return f"the header is private to {Path(included).parent}/" if private else None
    other = find_component(components, Path(included).relative_to(directory))
    if other in (None, component):
        return None
    if included.endswith("_private.h") and not component.startswith("modules/"):
        return f"the header is private to {directory}/{other}/"
    if other not in components[component] | EVERYWHERE.get(directory, set()):
        return f"{directory}/README.md does not let {component}/ include {other}/"
    return None


def strip_comments(text):
    return re.sub(r"/\*.*?\*/", "", text, flags=re.S)


def misplaced_declarations(directory):
    """Yields (header, function, source) for each function that is declared in another file's header."""
    defined, declared = {}, {}
    for path in sorted((ROOT / directory).rglob("*.[ch]")):
        text = strip_comments(path.read_text(encoding="utf-8"))
        if path.suffix == ".c":
            pattern, names = DEFINITION, defined
        elif path.parent.name in ("host", "starling") or path.name.endswith("_private.h"):
            continue
        else:
            pattern, names = r"^(?!static|typedef)[a-z][\w *]*?\b(\w+)\([^;{]*\);", declared
        names.update({match[1]: path for match in re.finditer(pattern, text, re.M)})
    for function, header in declared.items():
        source = defined.get(function)
        if source and "modules" not in source.parts + header.parts and source.parent / source.stem != header.parent / header.stem and \
                not (source.parent == header.parent and source.stem.startswith(header.stem + "_")):
            yield header.relative_to(ROOT), function, source.relative_to(ROOT)


def calls_between_files(directory):
    """Returns {file: {function: the other file of the directory that defines it}}."""
    top = ROOT / directory
    texts = {path.relative_to(top): strip_comments(path.read_text(encoding="utf-8")) for path in sorted(top.rglob("*.c"))}
    defined = {name: file for file, text in texts.items() for name in re.findall(DEFINITION, text, re.M)}
    return {file: {name: defined[name] for name in re.findall(r"\b(?<!struct )\w+", text) if defined.get(name, file) != file}
            for file, text in texts.items()}


def call_order_violations(directory):
    """Yields an error for each call into a directory that is listed further down in the README."""
    order = re.findall(r"^\| `([\w/]+)/` \|", (ROOT / directory / "README.md").read_text(encoding="utf-8"), re.M) + ["."]
    called = calls_between_files(directory)
    for component in sorted({str(file.parent) for file in called} - set(order)):
        sys.exit(f"{directory}/README.md: {component}/ has no row in the directory table")
    for file in called:
        for name, other in called[file].items():
            if order.index(str(other.parent)) > order.index(str(file.parent)):
                yield f"{directory}/{file}: calls {name}() of {other}, which is listed further down in README.md"


def forbidden_calls():
    """Yields an error for each call into a component of lib/ that the README does not list for the caller."""
    table = read_table("lib")
    for file, calls in calls_between_files("lib").items():
        component = find_component(table, file)
        for name, other in calls.items() if component else ():
            if find_component(table, other) not in allowed_components(table, component):
                yield f"lib/{file}: calls {name}() of {other}: lib/README.md does not let {component}/ use that component"


def find_call_cycles():
    """Yields a line for each directory in ACYCLIC whose files call each other in a cycle."""
    for directory in ACYCLIC:
        try:
            graphlib.TopologicalSorter({file: calls.values() for file, calls in calls_between_files(directory).items()}).prepare()
        except graphlib.CycleError as cycle:
            yield f"{directory}: these files call each other in a cycle: {' <- '.join(map(str, cycle.args[1]))}"


def duplicate_header_names(directory):
    """Yields (directory, header, header) for each pair of same-named headers that a directory contains or includes."""
    seen = {}
    for path in sorted((ROOT / directory).rglob("*.[ch]")):
        file = path.relative_to(ROOT)
        headers = [included for _, included, top in list_includes(path) if top in LAYERS] + [str(file)] * (path.suffix == ".h")
        for header in headers:
            first = seen.setdefault((file.parent, Path(header).name), header)
            if first != header:
                yield file.parent, first, header


def wrong_module_includes():
    """Yields a line for each difference between MODULE_USERS and what the core includes."""
    needed = set()
    for path in sorted(path for directory in ("lib", "ports", "dataplane") for path in (ROOT / directory).rglob("*.[ch]")):
        file = str(path.relative_to(ROOT))
        for number, included, _ in list_includes(path):
            if "/modules/" in included and "/modules/" not in file:
                needed.add(file)
                if file not in MODULE_USERS:
                    yield f"{file}:{number}: includes {included}: the core must use the module interface (docs/architecture.md)"
    for file in sorted(MODULE_USERS - needed):
        yield f"{file}: no longer includes a module header: remove it from MODULE_USERS in scripts/dev/layering.py"


def main():
    bad = 0
    for component, first, second in sorted({found for directory in ("lib", "ports", "dataplane", "bench") for found in duplicate_header_names(directory)}):
        print(f"{component}/: uses both {first} and {second}: rename one of them")
        bad += 1
    for directory in ("lib", "ports", "dataplane"):
        for header, function, source in misplaced_declarations(directory):
            print(f"{header}: declares {function}() of {source}: move it to that file's own header")
            bad += 1
    for line in (*call_order_violations("bench/sim"), *forbidden_calls(), *find_call_cycles(), *wrong_module_includes()):
        print(line)
        bad += 1
    for directory in LAYERS:
        table = read_table(directory) if directory in ("lib", "ports", "dataplane") else {}
        unknown = {name for allowed in table.values() for name in allowed} - set(table)
        if unknown:
            sys.exit(f"{directory}/README.md: the table refers to unknown components: {', '.join(sorted(unknown))}")
        components = {component: allowed_components(table, component) for component in table}
        for path in sorted((ROOT / directory).rglob("*.[ch]*")):
            if path.suffix not in (".c", ".h", ".cc") or "node_modules" in path.parts:
                continue
            component = find_component(table, path.relative_to(ROOT / directory))
            if table and component is None:
                print(f"{path.relative_to(ROOT)}: its directory has no row in {directory}/README.md")
                bad += 1
                continue
            for number, included, top in list_includes(path):
                reason = check_include("tests" if path.suffix == ".cc" else directory, component, components, included, top)
                if reason:
                    print(f"{path.relative_to(ROOT)}:{number}: includes {included}: {reason}")
                    bad += 1
    return 1 if bad else 0


if __name__ == "__main__":
    sys.exit(main())
