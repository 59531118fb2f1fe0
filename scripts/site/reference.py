#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Regenerates the text between `<!-- generated: NAME -->` and `<!-- end generated -->` in docs/reference/.
Uses the programs in $STARLING_BUILD (default: build)."""
import argparse
import contextlib
import difflib
import http.client
import os
import re
import subprocess
import sys
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.insert(0, str(Path(__file__).resolve().parents[1]))
from lib.launcher import TIMEOUT_S, Launcher
from lib.reserved_port import reserve_port
from roff import convert_line, escape_markdown

ROOT = Path(__file__).resolve().parents[2]
BUILD = Path(os.environ.get("STARLING_BUILD") or ROOT / "build").resolve()
PROGRAMS = ("starlingd", "starling", "starling-web")
# The pages are committed, so they must not depend on the caller's locale or settings.
ENVIRONMENT = {name: os.environ[name] for name in ("PATH", "LD_LIBRARY_PATH") if name in os.environ}
GENERATED = re.compile(r"^(<!-- generated: (.+?) -->)$.*?^(<!-- end generated -->)$", re.M | re.S)
TABLE_HEADERS = {"ALARMS": "ports/management/alarms/alarms.h", "EVENTS": "lib/host/event_types.h"}


def run(program, *arguments):
    return subprocess.check_output([BUILD / program, *arguments], encoding="utf-8", env=ENVIRONMENT)


def options():
    """Converts the annotated configuration file, which starlingd prints from its option tables."""
    section = ""
    for paragraph in run("starlingd", "--print-config").split("\n\n")[1:]:
        *description, last = (line.lstrip("# ") for line in paragraph.strip().splitlines())
        if header := re.fullmatch(r"\[([\w.]+).*\]", last):
            section = header[1]
            yield f"## `{last}`"
            yield escape_markdown(" ".join(description))
        elif option := re.match(r"(\w+) =", last):
            yield f"### {section}.{option[1]}"
            yield escape_markdown("\n".join(description))
            yield f"```ini\n{last}\n```"
        else:
            raise ValueError(f"cannot parse starlingd --print-config: expected a section or an option, found '{last}'")


def commands():
    overview = run("starling", "--help")
    yield f"## starling\n\n```text\n{overview}```"
    for name in re.findall(r"^  (?!starling )([a-z][a-z-]*(?: [a-z-]+)?)  ", overview, re.M):
        yield f"### starling {name}\n\n```text\n{run('starling', *name.split(), '--help')}```"
    for program in ("starlingd", "starling-web"):
        yield f"## {program}\n\n```text\n{run(program, '--help')}```"


def scrape():
    """Returns /metrics of a temporary node on loopback, because only the exporter knows the final names and labels."""
    def fetch():
        connection = http.client.HTTPConnection("127.0.0.1", port, timeout=TIMEOUT_S)
        with contextlib.suppress(http.client.HTTPException), contextlib.closing(connection):
            connection.request("GET", "/metrics/all")
            text = connection.getresponse().read().decode()
            return "starling_group_owned" in text and text  # appears last, once the node has loaded its groups

    port = reserve_port()
    with Launcher(BUILD) as nodes:
        environment = {**ENVIRONMENT, "RUNTIME_DIRECTORY": nodes.directory, "STATE_DIRECTORY": nodes.directory}
        nodes.start_daemon("node1", "--config", Path(__file__).with_name("node.conf"), f"--port.udp_port={reserve_port()}", env=environment)
        nodes.start("web", BUILD / "starling-web", "--socket", nodes.socket("node1"), "--listen", f"127.0.0.1:{port}", env=environment, stderr=None)
        return nodes.wait_for("node1", "the node of scripts/site/node.conf has metrics", fetch)


def metrics():
    text = scrape()
    rows = ["| Metric | Type | Labels | Description |", "|---|---|---|---|"]
    descriptions = dict(re.findall(r"^# HELP (\w+) (.*)", text, re.M))
    for name, kind in sorted(re.findall(r"^# TYPE (\w+) (\w+)", text, re.M)):
        samples = "".join(re.findall(rf"^{name}{{.*", text, re.M))
        labels = ", ".join(dict.fromkeys(re.findall(r'(\w+)="', samples)))
        rows.append(f"| `{name}` | {kind} | {labels} | {escape_markdown(descriptions[name])} |")
    yield "\n".join(rows)


def manual_entries(section):
    """Yields (name, severity, text) for a section of starling-alarms(7), starting with its unnamed introduction."""
    page = (ROOT / "ports/management/alarms/starling-alarms.7").read_text(encoding="utf-8")
    body = dict(re.findall(r"^\.SH ([^\n]+)\n(.*?)(?=^\.SH|\Z)", page, re.M | re.S))[section]
    for index, entry in enumerate(body.split(".TP\n")):
        lines = [convert_line(line) for line in entry.splitlines()]
        name, _, severity = (lines.pop(0) if index > 0 else "").partition(" (")
        yield name, severity.rstrip(")"), "\n".join(lines)


def format_entry(name, severity, *paragraphs):
    if name:
        yield f"### {name}"
    if severity:
        yield f"**Severity:** {severity}"
    yield from map(escape_markdown, filter(None, paragraphs))


def manual(section):
    for entry in manual_entries(section):
        yield from format_entry(*entry)


def table(section):
    """Lists the rows of SL_ALARMS or SL_EVENTS, each followed by its details from starling-alarms(7)."""
    header = (ROOT / TABLE_HEADERS[section]).read_text(encoding="utf-8").replace("\\\n", "")
    macro = re.sub(r'"\s+"', "", re.search(rf"#define SL_{section}\(X\).*", header)[0])
    rows = re.findall(r'X\(\w+,\s+"([^"]+)",\s+(?:(\w+),\s+)?"([^"]+)"\)', macro)
    introduction, *entries = manual_entries(section)
    details = {name: text for names, _, text in entries for name in re.findall(r"[\w-]+", names)}
    if mismatch := details.keys() ^ {row[0] for row in rows}:
        raise ValueError(f"{', '.join(sorted(mismatch))}: must be in both SL_{section} and starling-alarms(7)")
    yield from format_entry(*introduction)
    for name, severity, summary in rows:
        text = details[name].removeprefix(summary).strip()
        yield from format_entry(f"`{name}`", severity.lower(), summary, text and f"__Details:__ {text}")


def generate(marker):
    name, *arguments = marker.split(" ", 1)
    generators = {"options": options, "commands": commands, "metrics": metrics, "manual": manual, "table": table}
    return "\n\n".join(filter(None, generators[name](*arguments)))


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--check", action="store_true", help="change nothing, and fail if a page is out of date")
    check_only = parser.parse_args().check
    if missing := [program for program in PROGRAMS if not (BUILD / program).exists()]:
        sys.exit(f"{BUILD} lacks {', '.join(missing)}; run: ninja -C {BUILD} programs")
    differences = []
    for page in sorted(ROOT.glob("docs/reference/*.md")):
        old = page.read_text(encoding="utf-8")
        new = GENERATED.sub(lambda block: f"{block[1]}\n\n{generate(block[2])}\n\n{block[3]}", old)
        if check_only:
            differences += difflib.unified_diff(old.splitlines(True), new.splitlines(True), str(page), "generated", n=1)
        elif new != old:
            page.write_text(new, encoding="utf-8")
    if differences:
        sys.exit(f"{''.join(differences)}docs/reference is out of date; run: "
                 f"ninja -C {BUILD} programs && STARLING_BUILD={BUILD} scripts/site/reference.py")


if __name__ == "__main__":
    main()
