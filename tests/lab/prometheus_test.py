#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Tests starling-web with a real Prometheus. Arguments: the build directory, scripts/packaging/prometheus."""
import json
import pathlib
import re
import shutil
import subprocess
import sys
import unittest
import urllib.parse

from web_cluster import Cluster, get, skip, wait_for

PROMETHEUS = "127.0.0.1:9090"
DIRECTORY = pathlib.Path(sys.argv[2])
CONFIG = """
global: {scrape_interval: 1s, evaluation_interval: 1s}
rule_files: [%s]
scrape_configs: [{job_name: starling, metrics_path: /metrics/all, static_configs: [{targets: ["127.0.0.1:7980"]}]}]
"""


def query(expression):
    status, _, body = get("/api/v1/query?" + urllib.parse.urlencode({"query": expression}), at=PROMETHEUS)
    if status not in (0, 200, 503):
        raise AssertionError(f"{expression}: {body}")
    return json.loads(body)["data"]["result"] if status == 200 else []


class Prometheus(unittest.TestCase):
    def test_metric_names_follow_prometheus_conventions(self):
        done = subprocess.run(["promtool", "check", "metrics"], input=get("/metrics")[2], capture_output=True, text=True, check=False)
        self.assertEqual((done.returncode, done.stdout + done.stderr), (0, ""))

    def test_every_metric_is_ingested(self):
        wait_for("a scrape", lambda: query('up{job="starling"} == 1'))
        families = set(re.findall(r"^# TYPE (\S+) (?:counter|gauge)$", get("/metrics")[2], re.M))
        self.assertGreater(len(families), 50)
        # The first scrape can precede metrics that the node exports later.
        wait_for("every metric is ingested", lambda: families <= {one["metric"]["__name__"] for one in query('{job="starling"}')})

    def test_rules_and_panels_refer_to_existing_series(self):
        """A rule on a missing series would never fire. deploy/kube_test.py checks the controller's metrics."""
        panels = json.loads((DIRECTORY / "dashboard.json").read_text(encoding="utf-8"))["panels"]
        text = " ".join([(DIRECTORY / "alerts.yml").read_text(encoding="utf-8"), *(target["expr"] for panel in panels for target in panel["targets"])])
        selectors = set(re.findall(r"\bstarling_(?!kube_)\w+(?:{.*?})?", text))
        self.assertGreater(len(selectors), 20)
        for selector in selectors:
            wait_for(selector, lambda promql=selector: query(promql))

    def test_table_series_name_owner_and_standby(self):
        def write_on_owner():
            owners = query("starling:group_owner")
            return owners and cluster.ask(owners[0]["metric"]["owner"], "set", table="sessions", key="client", value="backend") == []

        cluster.wait_for("n1", "the owner accepts a key", write_on_owner)
        wait_for("the standby has a copy", lambda: query('starling_table_standby_verified{table="sessions"} == 1'))
        wait_for("the key counts", lambda: query("starling_table_keys / starling_table_max_keys == 0.01"))
        cluster.processes["n2"].kill()
        wait_for("the alert is pending", lambda: query('ALERTS{alertname="StarlingStandbyBehind", standby="n2"}'))


if shutil.which("prometheus") is None or shutil.which("promtool") is None:
    skip("prometheus is not installed")
with Cluster(sys.argv[1]) as cluster:
    # The rules and panels cover every module, and a node exports only those that it uses.
    with open(cluster.directory / "groups.conf", "a", encoding="utf-8") as node_config:
        node_config.write("[check always]\ncommand = true\n")
    cluster.starling("reload")
    config = cluster.directory / "prometheus.yml"
    config.write_text(CONFIG % (DIRECTORY / "alerts.yml"), encoding="utf-8")
    cluster.start("prometheus", "prometheus", f"--config.file={config}", f"--storage.tsdb.path={cluster.directory}/data",
                  f"--web.listen-address={PROMETHEUS}")
    result = unittest.main(argv=sys.argv[:1], exit=False).result
sys.exit(0 if result.wasSuccessful() else 1)
