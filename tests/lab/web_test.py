#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Validates starling-web's responses against its OpenAPI schema. Argument: the build directory."""
import http.client
import json
import os
import signal
import sys
import unittest

from web_cluster import TIMEOUT_S, WEB, Cluster, get, skip, wait_for

try:
    import jsonschema
except ImportError:
    skip("python3-jsonschema is not installed")


def make_strict(schema):
    """Returns a schema that rejects additional properties, so that undocumented fields fail the test."""
    if isinstance(schema, list):
        return [make_strict(part) for part in schema]
    if not isinstance(schema, dict):
        return schema
    closed = {key: make_strict(value) for key, value in schema.items()}
    if "properties" in schema and isinstance(schema.get("required"), list):
        closed.setdefault("additionalProperties", False)
    return closed


class Web(unittest.TestCase):
    def setUp(self):
        self.description = json.loads(get("/v1/openapi.json")[2])
        self.schemas = make_strict(self.description["components"]["schemas"])

    def check(self, name, value):
        schema = {"$ref": f"#/components/schemas/{name}", "components": {"schemas": self.schemas}}
        jsonschema.Draft202012Validator(schema).validate(value)

    def test_every_response_matches_schema(self):
        cluster.starling("kv", "set", "load", "750")
        cluster.starling("kv", "set", "motto", "fly together")
        cluster.starling("policy", "set", "region", "north", "--authority", str(cluster.directory / "authority"),
                         "--store", f"file:{cluster.directory}/facts.json")
        wait_for("the policy record is listed", lambda: json.loads(get("/v1/policy")[2]).get("records"))
        wait_for("the node is ready", lambda: get("/v1/ready")[0] == 200)
        for path, methods in self.description["paths"].items():
            content = methods["get"]["responses"]["200"]["content"]
            if "application/json" not in content:
                continue
            with self.subTest(path):
                status, fields, body = get(path)
                self.assertEqual((status, fields["Content-Type"]), (200, "application/json"), body)
                self.check(content["application/json"]["schema"]["$ref"].rsplit("/", 1)[1], json.loads(body))

    def test_errors_match_schema(self):
        status, _, body = get("/v1/nothing")
        self.assertEqual(status, 404)
        self.check("Error", json.loads(body))

    def test_killed_node_appears_in_event_stream(self):
        events = http.client.HTTPConnection(WEB, timeout=TIMEOUT_S)
        events.request("GET", "/v1/events")
        response = events.getresponse()
        os.kill(cluster.processes["n2"].pid, signal.SIGKILL)
        died = False
        while not died:
            line = response.readline().decode()
            self.assertNotEqual(line, "", "the stream has ended")
            if line.startswith("data: "):
                event = json.loads(line[len("data: "):])
                self.check("Event", event)
                died = event["name"] == "n2" and event["type"] == "dead"
        events.close()

    def test_a_list_of_members_names_the_last_event_that_it_includes(self):
        def last_event():
            return json.loads(cluster.starling("events", "--json").splitlines()[-1])
        before = last_event()
        members = json.loads(cluster.starling("members", "--json"))
        self.assertEqual(members["instance_id"], before["instance_id"])
        self.assertLessEqual(before["sequence"], members["sequence"])
        self.assertLessEqual(members["sequence"], last_event()["sequence"])

    def test_foreign_origin_cannot_read_data(self):
        self.assertEqual(get("/v1/members", Host="evil.example:7980")[0], 403)
        self.assertEqual(get("/v1/members", Host="node.example:7980")[0], 200)
        self.assertNotIn("Access-Control-Allow-Origin", get("/v1/members", Origin="http://evil.example")[1])

    def test_csp_restricts_page_to_same_origin(self):
        status, fields, _ = get("/")
        self.assertEqual(status, 200)
        self.assertIn("default-src 'none'", fields["Content-Security-Policy"])
        self.assertEqual(fields["X-Content-Type-Options"], "nosniff")


with Cluster(sys.argv[1]) as cluster:
    result = unittest.main(argv=sys.argv[:1], exit=False).result
sys.exit(0 if result.wasSuccessful() else 1)
