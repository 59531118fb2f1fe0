#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Runs a program built against the current headers, under ASan, with a library whose public structs have all grown.

Only the library sources that include an extensible struct are recompiled. The rest comes from the build's archives."""
import json
import os
import pathlib
import re
import shlex
import subprocess
import sys
import tempfile
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]
BUILD = pathlib.Path(sys.argv.pop(1)).resolve()
HEADERS = {path.name: path.read_text() for path in (ROOT / "lib/starling").glob("*.h")}
PROGRAM = ROOT / "tests/scripts/abi_growth.c"
STRUCT = re.compile(r"^struct (\w+) \{(.*?)^\};", re.M | re.S)
# The value types that version.h lists, and the ticket, which the library allocates.
FIXED = {"sl_endpoint", "sl_dpdk_route", "sl_group_candidate", "sl_failover_voters", "sl_retire_ticket",
         "sl_table_copy", "sl_write", "sl_lookup", "sl_change"}
DPDK_CFLAGS = subprocess.check_output(["pkg-config", "--cflags", "libdpdk"], text=True).split()
CC = [sys.argv.pop(1), "-O0", "-g1", "-w", "-fsanitize=address"]


def run(*command, **options):
    return subprocess.run(command, cwd=BUILD, stdout=subprocess.PIPE, text=True, check=True, **options).stdout


def write_grown_headers(directory):
    directory.mkdir(parents=True)
    for name, text in HEADERS.items():
        text = STRUCT.sub(lambda m: m[0] if m[1] in FIXED else f"struct {m[1]} {{{m[2]} uint64_t added[3]; }};", text)
        (directory / name).write_text(text.replace("#define SL_VERSION_PATCH", "#define SL_VERSION_PATCH 1 +"))


def library_objects(archives, top):
    """Yields the objects of the thin archives, recompiled if the grown headers affect them."""
    objects = {(BUILD / name).resolve() for archive in archives for name in run("ar", "t", archive).split()}
    for entry in json.loads((BUILD / "compile_commands.json").read_text()):
        if BUILD / entry["output"] not in objects:
            continue
        if includes_api(BUILD / entry["file"], set()):
            flags = [flag for flag in shlex.split(entry["command"]) if re.match("-(I|D|m|std)", flag)]
            output = top / entry["output"].replace("/", "-")
            run(*CC, f"-I{top}", f"-I{top}/lib", *flags, *DPDK_CFLAGS, "-c", entry["file"], "-o", output)
            yield output
        else:
            yield BUILD / entry["output"]


def includes_api(path, seen):
    """event.h is included everywhere, but its struct is only used together with node.h."""
    names = set(re.findall(r'^#include "(.*)"', path.read_text(), re.M)) - seen
    seen |= names
    return any(re.match(r"lib/starling/(?!endpoint|event|retire|sizes|socket)", name) or includes_api(ROOT / name, seen)
               for name in names if (ROOT / name).exists())


class AbiGrowth(unittest.TestCase):
    def test_every_extensible_struct_has_a_size_and_is_exercised(self):
        text = re.sub(r"/\*.*?\*/", "", "".join(HEADERS.values()), flags=re.S)
        for name, fields in STRUCT.findall(text):
            if name not in FIXED:
                self.assertRegex(fields, r"^\s*size_t size_bytes;", name)
                self.assertTrue(f"struct {name} " in PROGRAM.read_text(), f"{PROGRAM.name} does not use {name}")

    def test_program_runs_with_grown_library(self):
        archives = re.findall(r"\S+/libsl_\w+\.a", run("ninja", "-t", "query", "dataplane/libstarling-dpdk.a"))
        package = BUILD / "meson-private/starling-dpdk.pc"
        fields = dict(re.findall(r"^(\S+): (.*)", package.read_text(), re.M))
        private = re.findall(r"(?<!\S)-l\w+", fields["Libs.private"])
        libraries = run("pkg-config", "--libs", "libdpdk", fields["Requires.private"]).split()
        with tempfile.TemporaryDirectory() as directory:
            top = pathlib.Path(directory)
            write_grown_headers(top / "lib/starling")
            run("ar", "rcsT", top / "grown.a", *library_objects(archives, top))
            run(*CC, "-fno-lto", f"-I{ROOT}/lib", *DPDK_CFLAGS, PROGRAM, "-o", top / "program",
                top / "grown.a", *libraries, *private)
            run(top / "program", "--no-huge", "--no-shconf", "--no-telemetry", "--no-pci", "-m", "128", "--vdev=net_ring0",
                "--vdev=net_ring1", env=dict(os.environ, ASAN_OPTIONS="detect_leaks=0:detect_stack_use_after_return=1"))


unittest.main()
