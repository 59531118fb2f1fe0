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
scrape_configs: [{job_name: starling, static_configs: [{targets: ["127.0.0.1:7980"]}]}]
"""


def query(expression):
    status, _, body = get("/api/v1/query?" + urllib.parse.urlencode({"query": expression}), at=PROMETHEUS)
    if status not in (0, 200, 503):
        raise AssertionError(f"{expression}: {body}")
    return json.loads(body)["data"]["result"] if status == 200 else []


def promtool(*words, **options):
    done = subprocess.run(["promtool", *words], capture_output=True, text=True, check=False, cwd=DIRECTORY, **options)
    return done.returncode, done.stdout + done.stderr


class Prometheus(unittest.TestCase):
    def test_metric_names_follow_prometheus_conventions(self):
        self.assertEqual(promtool("check", "metrics", input=get("/metrics")[2]), (0, ""))

    def test_alert_rules_pass_their_unit_tests(self):
        for words in (("check", "rules", "alerts.yml"), ("test", "rules", "alerts_test.yml")):
            code, text = promtool(*words)
            self.assertEqual(code, 0, text)

    def test_every_metric_is_ingested(self):
        wait_for("a scrape", lambda: query('up{job="starling"} == 1'))
        families = set(re.findall(r"^# TYPE (\S+) (?:counter|gauge)$", get("/metrics")[2], re.M))
        self.assertGreater(len(families), 50)
        # The first scrape can precede metrics that the node exports later.
        wait_for("every metric is ingested", lambda: families <= {one["metric"]["__name__"] for one in query('{job="starling"}')})

    def test_alerts_refer_to_existing_metrics(self):
        """An alert on a missing metric would never fire, so check that its input exists."""
        expressions = re.findall(r"^ +expr: (.*)$", (DIRECTORY / "alerts.yml").read_text(encoding="utf-8"), re.M)
        self.assertGreater(len(expressions), 5)
        for expression in expressions:
            left = re.fullmatch(r"(.*) (?:[<>]|!=) [\d.]+", expression)
            self.assertTrue(left, f"{expression} does not end with a comparison")
            if "starling_kube_" not in expression:  # deploy/kube_test.py checks the controller's metrics
                wait_for(left[1], lambda promql=left[1]: query(promql))

    def test_grafana_panels_refer_to_existing_metrics(self):
        dashboard = json.loads((DIRECTORY / "dashboard.json").read_text(encoding="utf-8"))
        expressions = [target["expr"] for panel in dashboard["panels"] for target in panel.get("targets", [])]
        self.assertGreater(len(expressions), 10)
        for expression in expressions:
            expression = expression.replace("$__rate_interval", "1m").replace("$instance", ".+")
            wait_for(expression, lambda promql=expression: query(promql))

    def test_table_series_name_owner_and_standby(self):
        def write_on_owner():
            owners = query('starling_table_has_owner{table="sessions"} == 1')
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
