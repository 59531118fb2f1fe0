#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Enforces docs/compatibility.md. Usage: compat_test.py BUILD [--record] [unittest options]. See README.md."""
import contextlib
import shutil
import signal
import sys
import time
import unittest
from pathlib import Path

import features
from node import TIMEOUT_S, Node

BUILD = Path(sys.argv.pop(1)).resolve()
RECORD = "--record" in sys.argv


class Compatibility(unittest.TestCase):
    def check(self, interface, current):
        """Fail if a line of the baseline is gone. Recording only adds lines, so it cannot hide a break."""
        path, current = features.HERE / f"baseline/{interface}.txt", set(current)
        if missing := sorted(set(path.read_text().splitlines()) - current):
            self.fail(f"these features in {path} were changed or removed; restore them:\n  " + "\n  ".join(missing))
        if RECORD:
            path.write_text("".join(f"{line}\n" for line in sorted(current)))

    def check_subset(self, heading, descriptions):
        names = features.documented_names(heading)
        self.assertFalse(names - descriptions.keys(), "docs/compatibility.md lists these names, but they do not exist")
        self.check(heading.lower(), (descriptions[name] for name in names))

    def start_node(self, *options, saved_state=None):
        return Node(BUILD, self.enterContext(contextlib.ExitStack()), *options, saved_state=saved_state)

    def test_wire_vectors_and_type_numbers_are_kept(self):
        self.check("wire", features.wire())

    def test_c_constants_and_symbols_are_kept(self):
        self.check("c", [*features.c_constants(), *features.c_symbols(BUILD / "lib/starling/libstarling.so"),
                         *features.c_symbols(BUILD / "dataplane/libstarling-dpdk.so")])

    @unittest.skipUnless(shutil.which("go"), "Go is not installed")
    def test_go_api_is_kept(self):
        self.check("go", features.go(BUILD))

    def test_options_keep_their_defaults_and_choices(self):
        self.check("options", features.options(BUILD / "starlingd"))

    def test_commands_flags_exit_codes_and_hook_variables_are_kept(self):
        commands = [line for program in ("starling", "starlingd", "starling-web") for line in features.commands(BUILD / program)]
        self.check("commands", [*commands, *features.exit_codes(), *features.hook_variables()])

    def test_control_requests_and_fields_are_kept(self):
        self.check("control", [*self.start_node().control_features(), *features.json_schemas(), *features.control_names()])

    def test_stable_metrics_keep_their_types_and_labels(self):
        self.check_subset("Metrics", self.start_node().metrics())

    def test_stable_events_are_kept(self):
        self.check_subset("Events", {name: name for name in features.table_names("lib/host/event_types.h", "SL_EVENTS")})

    def test_stable_alarms_are_kept(self):
        self.check_subset("Alarms", {name: name for name in features.table_names("ports/management/alarms/alarms.h", "SL_ALARMS")})

    def test_policy_store_file_is_readable(self):
        node = self.start_node("--authority.cache_file=", "--authority.store=file:@DIRECTORY@/policy.json")
        self.assertIn("member/stolen", [item["key"] for item in node.items("policy")])

    def test_saved_files_restore_drain_members_and_revocation(self):
        node = self.start_node()
        self.assertEqual({item["key"]: item["operation"] for item in node.items("policy")},
                         {"member/stolen": "revoke", "set/limit": "set"})
        node.wait_for("its saved drain", lambda: node.items("members")[0].get("service") == "draining")
        # The node rewrites its state file before it replies. An older release must find the lines that it knows.
        node.exchange({"request": "set-service", "service": "maintenance", "duration_ns": 60 * 10**9, "force": True})
        saved = (node.directory / "compat.node1.saved").read_text()
        self.assertRegex(saved, r"(?m)^service maintenance 60 \d+$")
        self.assertRegex(saved, r"(?m)^member 127\.0\.0\.1:9$")

    def test_saved_departures_are_read_and_written_back(self):
        for line in "left", "members none":
            with self.subTest(line):
                node = self.start_node(saved_state=f"service serving\n{line}\n")
                node.exchange({"request": "set-service", "service": "draining", "force": True})
                saved = (node.directory / "compat.node1.saved").read_text().splitlines()
                self.assertIn("service draining", saved)
                self.assertIn(line, saved)

    def test_sigusr2_saves_bfd_state_where_the_next_release_reads_it(self):
        """A unit test of BfdRestart compares the records with the same frozen file."""
        node = self.start_node("--port.device=ring", "--port.address=192.0.2.1/24", "--bfd.peers=192.0.2.2")
        path = node.directory / "control.bfd"
        self.assertFalse(path.exists(), "deleting the file is what releases the previous daemon's broker")
        signaled_ns = time.monotonic_ns()
        node.daemon.send_signal(signal.SIGUSR2)
        self.assertEqual(node.daemon.wait(TIMEOUT_S), 0)
        saved = path.read_bytes()
        self.assertEqual(saved[:8], (features.HERE / "files/control.bfd").read_bytes()[:8])
        deadline_ns = int.from_bytes(saved[8:16], "big")
        self.assertIn(deadline_ns - 5 * 10**9, range(signaled_ns, time.monotonic_ns()))


unittest.main(argv=[word for word in sys.argv if word != "--record"])
