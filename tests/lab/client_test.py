#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Tests ports/bindings/python/starling_client.py against real nodes. Argument: the build directory."""
import concurrent.futures
import errno
import json
import pathlib
import re
import subprocess
import sys
import time
import unittest

from web_cluster import Cluster, wait_for

PROGRAM = pathlib.Path(__file__).resolve().parents[2] / "ports/bindings/python/starling_client.py"
sys.path.insert(0, str(PROGRAM.parent))
import starling_client  # noqa: E402


class Nodes(Cluster):
    """Forms a cluster of two nodes; the client makes the second join."""
    profile = "wan"  # with the fast profile, even a short scheduling delay makes a member suspect

    def form(self):
        for number in (1, 2):
            self.start_node(number)
        self.client(2).join("10.77.0.1")
        wait_for("both nodes are members", lambda: self.statuses() == self.statuses(2) == {"n1": "alive", "n2": "alive"})

    def start_node(self, number, *options):
        config = self.directory / "group.conf"
        config.write_text("[failover]\nvoters = n1\nlease_duration = 4s\n[group g]\ncandidates = n1\nrequire_quorum = no\ntable = t\n")
        super().start_node(number, f"--config={config}", *options)

    def client(self, number):
        name = f"n{number}"
        client = starling_client.Client(self.socket(name))
        self.wait_for(name, "it answers", client.info)
        return client

    def statuses(self, number=1):
        return {one["name"]: one["status"] for one in self.client(number).members()}

    def end(self, number):
        self.processes[f"n{number}"].terminate()
        self.processes[f"n{number}"].wait()


class Client(unittest.TestCase):
    def setUp(self):
        self.client = nodes.client(1)

    def test_results_match_cli_output(self):
        info, shown = self.client.info(), json.loads(nodes.starling("--json", "info"))
        self.assertEqual((info["name"], info["cluster"], info["members"]["alive"]), ("n1", "web", 2))
        self.assertEqual(info["port"], shown["port"])
        wait_for("both list the same alarms", lambda: [one["kind"] for one in self.client.info()["alarms"]] ==
                 [one["kind"] for one in json.loads(nodes.starling("--json", "info"))["alarms"]])
        members = {one["name"]: one["address"] for one in self.client.members()}
        self.assertEqual(members, {"n1": "10.77.0.1:7947", "n2": "10.77.0.2:7947"})
        self.assertIn("probes.started", [one["name"] for one in self.client.stats()])

    def test_state_is_read_by_other_members(self):
        for value, field, expected in (("750", "value", "750"), (-3, "value", "-3"), (b"a\0b\0", "base64", "YQBiAA==")):
            self.client.set("load", value, ttl_s=60)
            wait_for(f"n2 reads {value}", lambda field=field, expected=expected: self.read_by_other("load")[field] == expected)
        self.assertGreater(self.read_by_other("load")["ttl_ns"], 0)

    def test_ttl_below_one_second_expires_key(self):
        for ttl_s in 0.05, "0.05", 1e-12:
            self.client.set("brief", "v")
            wait_for("n2 reads the key", lambda: self.read_by_other("brief")["value"] == "v")
            self.client.set("brief", "v", ttl_s=ttl_s)
            wait_for("the key expires", lambda: self.read_by_other("brief")["value"] is None)

    @staticmethod
    def read_by_other(key):
        try:
            return nodes.client(2).get(key, "n1")
        except OSError as error:
            assert error.errno == errno.ENOENT, error
            return {"base64": None, "value": None, "ttl_ns": 0}

    def test_threads_and_unfinished_replies_do_not_mix_up_answers(self):
        def read(key):
            self.client.set(key, key)
            unfinished = self.client.responses("members")
            next(unfinished)
            return {self.client.get(key)["value"] for _ in range(100)}
        with concurrent.futures.ThreadPoolExecutor(4) as pool:
            self.assertEqual(list(pool.map(read, "abcd")), [{key} for key in "abcd"])

    def test_keys_of_node_and_table_are_listed_watched_and_deleted(self):
        nodes.wait_for("n1", "it owns the table", lambda: self.client.set("ready", "", table="t") is None)
        for table in None, "t":
            self.client.set("w/1", "old", table=table)
            changes = (line for line in self.client.watch("w/", table=table) if "key" in line)
            self.assertEqual(next(changes)["value"], "old")
            self.assertEqual([item["key"] for item in self.client.list("w/", table=table)], ["w/1"])
            self.client.delete("w/1", table=table)
            self.assertEqual(next(changes)["change"], "delete")
            self.assertEqual(self.client.list("w/", table=table), [])

    def test_watch_of_table_confirms_handovers_and_reports_term(self):
        nodes.wait_for("n1", "it owns the table", lambda: self.client.set("ready", "", table="t") is None)
        changes = (line["change"] for line in self.client.watch("none", table="t", handovers=True))
        self.assertEqual([next(changes), next(changes)], ["snapshot-begin", "term-begin"])
        for service, expected in ("draining", ["term-ending", "term-end"]), ("serving", ["checkpoint", "term-begin"]):
            self.client.ask("set-service", service=service, force=True)
            self.assertEqual([next(changes), next(changes)], expected)
        self.assertRaises(OSError, next, self.client.watch(handovers=True))

    def test_hook_receives_term(self):
        term = nodes.wait_for("n1", "it owns the table", lambda: self.client.ask("tables")[0]["term"])
        hook = nodes.directory / "hook"
        hook.write_text('#!/bin/sh\necho "$STARLING_EVENT,$STARLING_GROUP,$STARLING_TERM"\n')
        hook.chmod(0o755)
        wait_for("the hook has the term", lambda: f"group-acquired,g,{term}\n" in nodes.starling("events", "--exec", hook))
        self.assertIn("alive,,\n", nodes.starling("events", "--exec", hook))

    def test_close_ends_streams_of_other_threads(self):
        events = self.client.events()
        next(events)
        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            rest = pool.submit(list, events)
            self.client.close()
            self.assertEqual(rest.exception().errno, errno.EBADF)
        self.assertRaises(OSError, self.client.info)

    def test_misspelled_filter_is_rejected(self):
        self.assertRaisesRegex(OSError, "no field 'tag'", self.client.members, tag="role=web")

    def test_rejected_request_raises_error(self):
        with self.assertRaises(OSError) as refused:
            self.client.get("nothing")
        self.assertEqual(refused.exception.errno, errno.ENOENT)
        self.assertEqual(self.client.info()["cluster"], "web")

    def test_documented_protocol_examples_succeed(self):
        page = (PROGRAM.parents[3] / "ports/management/control/PROTOCOL.md").read_text(encoding="utf-8")
        examples = [json.loads(line) for line in re.findall(r"^\$ ask '(.*)'", page, re.M)]
        self.assertGreater(len(examples), 3)
        for example in examples:
            self.assertTrue(next(nodes.client(1).responses(**example)), example)

    def test_event_stream_resumes_after_daemon_restart(self):
        events = self.client.events()
        before = next(event for event in events if event["name"] == "n2")
        self.assertEqual((before["type"], before["endpoint"]), ("alive", "10.77.0.2:7947"))
        nodes.end(1)
        end_ns = time.time_ns()
        nodes.start_node(1, "--join.seeds=10.77.0.2")
        next(event for event in events if event["type"] == "joined" and event["time_ns"] > end_ns)
        wait_for("both are members again", lambda: nodes.statuses() == {"n1": "alive", "n2": "alive"})

    def test_a_leave_request_marks_member_as_left(self):
        nodes.client(2).leave()
        wait_for("n1 knows", lambda: nodes.statuses()["n2"] == "left")
        nodes.end(2)
        nodes.start_node(2, "--join.seeds=10.77.0.1")
        wait_for("it is back", lambda: nodes.statuses()["n2"] == "alive")

    def test_command_prints_json_or_one_line_error(self):
        def command(*words):
            return subprocess.run([sys.executable, PROGRAM, "--socket", nodes.socket("n1"), *words], capture_output=True, text=True, check=False)
        self.assertEqual(command("set", "motto", "fly together").stderr, "")
        self.assertEqual(json.loads(command("get", "motto").stdout)["value"], "fly together")
        self.assertEqual({json.loads(line)["name"] for line in command("members").stdout.splitlines()}, {"n1", "n2"})
        for words, reason in ((("get", "nothing"), "name not found"), (("set", "motto"), "missing 1 required")):
            failed = command(*words)
            self.assertEqual((failed.returncode, failed.stdout, failed.stderr.count("\n")), (1, "", 1), failed.stderr)
            self.assertIn(reason, failed.stderr)


with Nodes(sys.argv[1]) as nodes:
    result = unittest.main(argv=sys.argv[:1], exit=False).result
sys.exit(0 if result.wasSuccessful() else 1)
