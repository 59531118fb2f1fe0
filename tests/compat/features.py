# SPDX-License-Identifier: BSD-3-Clause
"""Lists the features of the interfaces that can be inspected without a running node, one per line."""
import fnmatch
import hashlib
import json
import os
import re
import subprocess
import tempfile
from pathlib import Path

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[1]


def read(path):
    return (ROOT / path).read_text(encoding="utf-8")


def output(*command, **options):
    return subprocess.check_output(command, text=True, **options)


def wire():
    """The unit tests check the code against the vectors in WIRE.md, so freezing the vectors freezes the encoding."""
    page = read("lib/wire/WIRE.md").split("\n## Test vectors\n")[1]
    for name, digits in re.findall(r"^```([\w-]+)\n(.*?)```$", page, re.M | re.S):
        yield f"vector {name} has SHA-256 {hashlib.sha256(bytes.fromhex(digits)).hexdigest()}"
    for name, digits in re.findall(r"^\| ([^|]+) \| `([0-9a-f` ]+)` \|$", page, re.M):
        yield f"value {name} = {digits.replace('`', '')}"
    for kind, header in ("frame", "frame.h"), ("record", "record_types.h"):
        for number, name in re.findall(r"X\((\d+), (\w+)", read(f"lib/wire/{header}")):
            yield f"{kind} {name} = {number}"
    for name, number in re.findall(r"#define SL_FIELD_(\w+) +(\d+)", read("lib/wire/identity.h")):
        yield f"field {name} = {number}"


def c_constants():
    """Function signatures use fixed-width integers, so scripts/dev/abi sees neither enumerators nor macros."""
    headers = sorted((ROOT / "lib/starling").glob("*.h"))
    text = re.sub(r"/\*.*?\*/", "", "".join(map(read, headers)), flags=re.S)
    yield from (f"header {header.name}" for header in headers)
    yield from (f"inline {name}" for name in re.findall(r"^static inline [^(]*?(\w+)\(", text, re.M))
    names = {name for name in re.findall(r"\bSL_[A-Z0-9_]+\b(?!\()", text) if not re.match("SL_(API_)?VERSION", name)}
    source = "#include <stdio.h>\n" + "".join(f"#include <starling/{header.name}>\n" for header in headers)
    source += "int main(void) {" + "".join(f'printf("constant {name} = %lld\\n", (long long){name});' for name in names) + "}"
    with tempfile.TemporaryDirectory() as directory:
        output("gcc", f"-I{ROOT}/lib", "-xc", "-", "-o", f"{directory}/constants", input=source)
        yield from output(f"{directory}/constants").splitlines()


def c_symbols(library):
    soname = re.search(r"SONAME +(\S+)", output("objdump", "-p", library))[1]
    major = re.search(r"#define SL_VERSION_MAJOR (\d+)", read("lib/starling/version.h"))[1]
    yield f"soname {soname.replace(f'.so.{major}', '.so.MAJOR')}"
    for symbol, version in re.findall(r" T (sl_\w+)@+(\S+)", output("nm", "-D", "--defined-only", library)):
        yield f"{library.stem} exports {symbol}@{version}"


def go(build):
    environment = dict(os.environ, GOCACHE=f"{build}/go-cache", GOPATH=f"{build}/go-path", GOPROXY="off", CC="gcc",
                       PKG_CONFIG_PATH=f"{build}/meson-uninstalled", CGO_CPPFLAGS=f"-I{ROOT}/lib")
    return output("go", "run", HERE / "go_api.go", cwd=ROOT / "ports/bindings/go", env=environment).splitlines()


def options(daemon):
    section, tuning = "", documented_names("Tuning defaults")
    for paragraph in output(daemon, "--print-config").split("\n\n")[1:]:
        *description, last = (line.lstrip("# ") for line in paragraph.strip().splitlines())
        if header := re.match(r"\[([\w.]+)", last):
            section = header[1]
            continue
        name, text = f"{section}.{last.split()[0]}", " ".join(description)
        is_tuning = any(fnmatch.fnmatch(name, pattern) for pattern in tuning)
        yield name if "Required." in text or is_tuning else f"{section}.{last}"
        for choices in re.findall(r"[\w-]+(?:\|[\w-]+)+", text):
            yield from (f"{name} accepts {choice}" for choice in choices.split("|"))


def commands(*words):
    """List a command's flags and actions, and then its subcommands, as their help describes them."""
    name, text = " ".join([Path(words[0]).name, *words[1:]]), output(*words, "--help")
    yield name
    yield from (f"{name} {flag}" for line in re.findall(r"^ +(-\S.*?)(?:  |$)", text, re.M) for flag in re.findall(r"(?<!\S)(?:--[a-z][\w-]*|-[a-zA-Z]\b)", line))
    for heading, body in re.findall(r"^(\w[\w -]*):\n((?:  .*\n)+)", text, re.M):
        for entry in set(re.findall(r"^  ([a-z][\w-]*)", body, re.M)):
            if heading == "Actions":
                yield f"{name} {entry}"
            elif heading == "Subcommands" or (name == "starling" and heading != "Examples"):
                yield from commands(*words, entry)


def exit_codes():
    for name, code in re.findall(r"SL_CLI_(\w+) = (\d+)", re.search(r"enum sl_cli_exit {[^}]*", read("ports/programs/cli/cli.h"))[0]):
        yield f"starling exits with {code} for {name}"
    for page in "dataplane/daemon/starlingd.8", "ports/programs/web/starling-web.8":
        section = read(page).split(".SH EXIT STATUS\n")[1].split(".SH ")[0]
        yield from (f"{Path(page).stem} can exit with {code}" for code in re.findall(r"\\fB(\d+)\\fR", section))


def hook_variables():
    return [f"hooks get {name}" for name in re.findall(r'"(STARLING_\w+)"', read("ports/programs/cli/handler.c"))]


def schema_fields(path, schema, schemas):
    if "$ref" in schema:
        schema = schemas[schema["$ref"].rsplit("/", 1)[1]]
    if types := schema.get("type"):
        yield f"{path}: {types if isinstance(types, str) else ' or '.join(sorted(types))}"
    yield from (f"{path} can be {value}" for value in schema.get("enum", []) if value)
    for name, field in schema.get("properties", {}).items():
        yield from schema_fields(f"{path}.{name}", field, schemas)
    for alternative in schema.get("anyOf", []):
        yield from schema_fields(path, alternative, schemas)
    if "items" in schema:
        yield from schema_fields(f"{path}[]", schema["items"], schemas)


def json_schemas():
    """These include the fields that a single node never reports. lab/web_test.py checks real replies against them."""
    schemas = json.loads(read("ports/programs/web/openapi.json"))["components"]["schemas"]
    for name in "Member", "Event", "Info", "Problems", "Bfd", "Neighbors", "Owners", "Authority", "Facts", "State":
        yield from schema_fields(name, schemas[name], schemas)


def table_names(header, macro):
    table = re.search(rf"#define {macro}\(X\).*", read(header).replace("\\\n", ""))[0]
    return re.findall(r'X\(\w+,\s+"([^"]+)"', table)


def control_names():
    """Names that have no schema, and that an idle single node never reports."""
    yield from (f"histogram name can be {name}" for name in table_names("lib/host/metrics.h", "SL_HISTOGRAMS"))
    for prefix, file, pattern in (
            ("histogram item has", "node_requests.c", r'json_pack\([^;]*"up_to_ns"[^;]*'),
            ("watch item.change can be", "watch_stream.c", r"CHANGE_NAMES\[\] = [^;]*")):
        source = "".join(re.findall(pattern, read(f"ports/management/control/{file}")))
        yield from (f"{prefix} {name}" for name in re.findall(r'"(\w+)"', source))


def documented_names(heading):
    """Return the names that a section of the policy lists."""
    section = read("docs/compatibility.md").split(f"\n### {heading}\n")[1].split("\n#")[0]
    return set(re.findall(r"`([\w.*-]+)`", section))
