#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Builds and runs the embedding examples against the installed library."""
import json
import os
import pathlib
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import time
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]
EXAMPLES = ROOT / "scripts/examples/embed"
BUILD = sys.argv.pop(1)
WARNINGS = ["-Wall", "-Wextra", "-Werror"]


def run(*command, **options):
    done = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False, **options)
    if done.returncode != 0:
        raise AssertionError(f"{' '.join(map(str, command))}:\n{done.stdout}")
    return done.stdout


class Programs(unittest.TestCase):
    def test_building_the_programs_builds_every_installed_file(self):
        targets = json.loads(run("meson", "introspect", "--targets", BUILD))
        installed = {os.path.relpath(file, BUILD) for target in targets if target["installed"] for file in target["filename"]}
        built = set(run("ninja", "-C", BUILD, "-t", "query", "programs").split())
        self.assertIn("starlingd", installed)
        self.assertEqual(set(), installed - built)


class Installed(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.directory = tempfile.TemporaryDirectory()
        cls.addClassCleanup(cls.directory.cleanup)
        cls.top = pathlib.Path(cls.directory.name)
        run("meson", "install", "-C", BUILD, "--no-rebuild", "--destdir", cls.top, "--tags", "library,devel")
        cls.libraries = next(cls.top.rglob("libstarling.so")).parent
        cls.headers = next(cls.top.rglob("node.h")).parent
        for file in (cls.libraries / "pkgconfig").iterdir():
            file.write_text(re.sub("^prefix=.*", f"prefix={cls.headers.parents[1]}", file.read_text(), flags=re.M))
        cls.environment = dict(os.environ, PKG_CONFIG_PATH=str(cls.libraries / "pkgconfig"))
        cls.keys = cls.top / "keys"
        cls.keys.touch(0o600)
        cls.keys.write_text("AES-128-GCM " + "1" * 64)

    def flags(self, *arguments, package="starling"):
        return run("pkg-config", *arguments, package, env=self.environment).split()

    def compile(self, name, compiler, *libraries):
        out = self.top / f"{name}.{len(libraries)}"
        run(*compiler, *WARNINGS, *self.flags("--cflags"), EXAMPLES / name, "-o", out, *libraries)
        return out

    def start(self, program, *arguments, **variables):
        process = subprocess.Popen(["stdbuf", "-oL", program, *arguments], text=True,
                                   stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                                   env=dict(os.environ, LD_LIBRARY_PATH=str(self.libraries), **variables))
        self.addCleanup(process.stdin.close)
        self.addCleanup(process.stdout.close)
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)
        return process

    def await_line(self, process, pattern):
        for line in process.stdout:
            if re.search(pattern, line):
                return line
        self.fail(f"it ended without a line like {pattern}")

    def test_udp_members_detect_join_and_failure(self):
        shared = self.compile("member.c", ["gcc"], *self.flags("--libs"))
        static = self.compile("member.c", ["gcc", "-static"], *self.flags("--static", "--libs"))
        first = self.start(shared, "first", "127.74.1.1:7947", self.keys)
        second = self.start(static, "second", "127.74.1.2:7947", self.keys, "127.74.1.1")
        self.await_line(first, "^alive second")
        self.await_line(second, "^joined")
        second.send_signal(signal.SIGKILL)
        self.await_line(first, "^dead second")

    def test_static_flags_select_the_archive(self):
        program = self.compile("member.c", ["clang-22"], *self.flags("--static", "--libs"))
        self.assertNotIn("libstarling", run("readelf", "--dynamic", program))

    def with_go(self, directory, *command):
        if shutil.which("go") is None:
            self.skipTest("Go is not installed")
        # Go's cache ignores C headers and pkg-config output but is keyed by directory. Copying the sources forces a
        # rebuild while reusing the cached standard library.
        for source in ("ports/bindings/go", "tests/go", "scripts/examples/go"):
            shutil.copytree(ROOT / source, self.top / source, dirs_exist_ok=True)
        variables = dict(self.environment, LD_LIBRARY_PATH=str(self.libraries), GOCACHE=os.path.abspath(f"{BUILD}/go-cache"),
                         GOPROXY="off", GOPATH=str(self.top / "gopath"), GOFLAGS="-buildvcs=false", CC="gcc", CXX="g++")
        return run(*command, cwd=self.top / directory, env=variables)

    def test_the_go_package_passes_vet_and_its_tests_with_the_race_detector(self):
        self.assertEqual("", self.with_go(".", "gofmt", "-l", "ports/bindings/go", "scripts/examples/go", "tests/go"))
        # The race detector needs its own standard library, which compiles faster without optimization.
        self.with_go("ports/bindings/go", "go", "test", "-race", "-gcflags=std=-N -l -dwarf=false", "-vet=all", "-timeout=60s", "-parallel=8")
        self.with_go("tests/go", "go", "build", "-o", self.top / "pick")

    def test_go_and_c_members_interoperate(self):
        self.with_go("scripts/examples/go", "go", "build", "-tags=starling_static", "-o", self.top / "member-go", "./member")
        self.assertNotIn("libstarling", run("readelf", "--dynamic", self.top / "member-go"))
        first = self.start(self.top / "member-go", "first", "127.74.4.1:7947", self.keys)
        self.start(self.compile("member.c", ["gcc"], *self.flags("--libs")), "second", ":0", self.keys, "127.74.4.1")
        self.await_line(first, " up second")

    def test_large_record_sent_over_tcp_outlives_its_writer(self):
        program = self.top / "replicate"
        self.with_go("scripts/examples/go", "go", "build", "-o", program, "./replicate")
        writer = self.start(program, "node1", "127.74.5.1:7947", self.keys)
        peer = self.start(program, "node2", "127.74.5.2:7947", self.keys, "127.74.5.1")
        print("x" * 100000, file=writer.stdin, flush=True)
        self.await_line(peer, "stored .*100000 bytes")
        writer.kill()
        writer.wait()
        latecomer = self.start(program, "node3", "127.74.5.3:7947", self.keys, "127.74.5.2")
        self.await_line(latecomer, "stored .*100000 bytes")

    def await_table(self, web, condition):
        """Polls starling-web for the first table, as the page does."""
        deadline = time.monotonic() + 60
        while time.monotonic() < deadline:
            reply = subprocess.run(["curl", "-sf", "--unix-socket", web, "http://localhost/v1/group"], capture_output=True, check=False)
            if reply.returncode == 0 and condition(json.loads(reply.stdout)["tables"][0]):
                return
            time.sleep(0.1)
        self.fail(f"unexpected reply: {reply}")

    def test_go_standby_continues_with_every_acknowledged_key_and_the_web_ui_shows_it(self):
        program, control, web = self.top / "failover", self.top / "node2.sock", self.top / "web.sock"
        self.with_go("scripts/examples/go", "go", "build", "-o", program, "./failover")
        active = self.start(program, "node1", "127.74.6.1:7947", self.keys, STARLING_SOCKET="")
        self.await_line(active, "active with 0")
        standby = self.start(program, "node2", "127.74.6.2:7947", self.keys, "127.74.6.1", STARLING_SOCKET=control)
        self.start(f"{BUILD}/starling-web", "--socket", control, "--listen", web)
        output = "".join(self.await_line(active, "acknowledged") for _ in range(5))
        self.await_table(web, lambda table: (table["owner"], table["standbys"][0]["state"]) == ("node1", "verified"))
        active.kill()
        acknowledged = set(re.findall(r"acknowledged (\S+)", output + active.stdout.read()))
        self.await_line(standby, "active with")
        self.await_table(web, lambda table: table["owner"] == "node2" and table["keys"] > len(acknowledged))
        listed = run(f"{BUILD}/starling", "--socket", control, "kv", "list", "--table", "sessions")
        self.assertEqual(set(), acknowledged - set(listed.split()))

    def test_go_example_of_the_readme_takes_over_with_the_acknowledged_key(self):
        program = self.top / "takeover"
        self.with_go("scripts/examples/go", "go", "build", "-o", program, "./takeover")
        active = self.start(program, "node1", "127.74.14.1:7947", self.keys)
        self.start(program, "node3", "127.74.14.3:7947", self.keys, "127.74.14.1")
        self.await_line(active, "taking over")
        standby = self.start(program, "node2", "127.74.14.2:7947", self.keys, "127.74.14.1", "127.74.14.3")
        self.await_line(active, "a standby has it")
        active.kill()
        self.assertIn("[node1]", self.await_line(standby, "taking over"))

    def test_a_program_in_cpp_lists_the_members(self):
        members = self.compile("members.cc", ["g++", "-std=c++17"], *self.flags("--libs"))
        first = self.start(members, "first", "127.74.2.1")
        self.start(members, "second", "127.74.2.2", "127.74.2.1")
        self.await_line(first, "second up")

    def test_picker_example_selects_a_member(self):
        picker = self.compile("picker.c", ["gcc"], *self.flags("--libs"))
        first = self.start(picker, "first", "127.74.3.1")
        self.start(picker, "second", "127.74.3.2", "127.74.3.1")
        self.await_line(first, "^next job: to member 0, where [0-9]+ wait")

    def test_guest_example_compiles_and_has_the_functions_that_forwarders_call(self):
        names = set(re.findall(r"(guest_\w+)\(", (ROOT / "scripts/dev/forwarders.py").read_text()))
        run("gcc", *WARNINGS, *self.flags("--cflags", package="starling-dpdk"), "-fsyntax-only", "-include", EXAMPLES / "guest.h",
            "-xc", "-", input=f"void *functions[] = {{{', '.join(names)}}};")

    def test_header_version_matches_release(self):
        parts = re.findall(r"#define SL_VERSION_\w+ +(\d+)", (self.headers / "version.h").read_text())
        self.assertEqual([".".join(parts)], self.flags("--modversion"))

    def test_each_header_compiles_standalone(self):
        program = self.top / "alone.c"
        program.write_text("extern int nothing;\n")
        for header in sorted(self.headers.iterdir()):
            if header.name == "graph.h":  # it needs a program with DPDK's graph library: tests/dpdk/libstarling-dpdk/graph.c
                continue
            for compiler in (["gcc", "-std=c11", "-xc"], ["clang-22", "-std=c11", "-xc"], ["g++", "-std=c++17", "-xc++"]):
                with self.subTest(header=header.name, compiler=compiler[0]):
                    run(*compiler, *WARNINGS, "-pedantic", "-fsyntax-only", f"-I{self.headers.parent}", "-include", header, program)

    def test_the_forwarder_needs_only_pkg_config(self):
        flags = self.flags("--cflags", "--libs", package="starling-dpdk")
        run("gcc", *WARNINGS, EXAMPLES / "forwarder.c", "-o", self.top / "forwarder", *flags)

    def test_forwarder_links_starling_statically(self):
        private = {"-lurcu-qsbr", "-ljansson", "-lacl", "-lmnl", "-lnettle", "-lsodium", "-lm", "-lIPSec_MB"}
        flags = self.flags("--cflags", "--libs", package="libdpdk")
        flags += [flag for flag in self.flags("--static", "--libs", package="starling-dpdk") if flag in private]
        run("gcc", *WARNINGS, EXAMPLES / "forwarder.c", "-o", self.top / "forwarder-static", f"-I{self.headers.parent}",
            self.libraries / "libstarling-dpdk.a", *flags)
        self.assertNotIn("libstarling", run("ldd", self.top / "forwarder-static"))

    def test_forwarder_links_dpdk_statically(self):
        # libpcap pulls in -lsystemd through D-Bus, but the library may not be installed.
        flags = [flag for flag in self.flags("--static", "--cflags", "--libs", package="starling-dpdk") if flag != "-lsystemd"]
        program = self.top / "forwarder-with-dpdk"
        run("gcc", *WARNINGS, EXAMPLES / "forwarder.c", "-o", program, *flags)
        self.assertNotRegex(run("ldd", program), "libstarling|librte")
        # A second copy of DPDK would abort the process before main().
        begun = subprocess.run([program, "--no-huge", "--no-shconf", "--no-telemetry", "-m", "64"], capture_output=True, text=True, check=False)
        self.assertIn("usage: forwarder", begun.stderr)

    def test_libraries_export_exactly_the_declared_functions(self):
        text = "".join(re.sub(r"/\*.*?\*/", "", header.read_text(), flags=re.S) for header in self.headers.iterdir())
        all_declared = set(re.findall(r"^(?!static)[a-z][\w *]*?\b(\w+)\([^;{]*\);", text, re.M))
        declared = {name for name in all_declared if not name.startswith(("sl_dpdk_", "sl_write_queue_"))}
        for library, names in (("libstarling.so", declared), ("libstarling-dpdk.so", all_declared)):
            with self.subTest(library=library):
                symbols = run("nm", "-D", "--defined-only", self.libraries / library)
                self.assertEqual(names, set(re.findall(r" T (\w+)", symbols)))
        for library, names in (("libstarling.a", declared), ("libstarling-dpdk.a", all_declared)):
            with self.subTest(library=library):
                symbols = run("nm", "-g", "--defined-only", self.libraries / library)
                self.assertEqual(names, set(re.findall(r" [^U] (\w+)", symbols)))


unittest.main()
