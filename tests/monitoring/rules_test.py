#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Checks the alerts and the tiles against the states in states.py, with promtool and made-up series."""
import collections
import json
import re
import shutil
import subprocess
import sys
import tempfile
import unittest

sys.dont_write_bytecode = True
from states import HEALTHY_TILES, PANELS, SHIPPED, STATES, TILES, color_of, query_of  # noqa: E402

STEP_S, FAULT_STEP, END_STEP = 15, 8, 36
RULES = (SHIPPED / "alerts.yml").read_text(encoding="utf-8")


def node(name, owner="n1", term=1, alarms=(), dead=0, verified=1, keys=10, rejected=0):
    """Returns the samples that starling-web would export, as (metric, labels, value)."""
    table = 'group="gateway", table="sessions"'
    samples = [("starling_node_info", f'cluster="$cluster", name="{name}"', 1),
               ("starling_members", 'status="dead"', dead),
               ("starling_alarms", 'kind="other"', 0),
               *(("starling_alarms", f'kind="{kind}"', 1) for kind in alarms),
               ("starling_group_owned", 'group="gateway"', int(owner == name)),
               ("starling_group_term", 'group="gateway"', term if owner == name else 0),
               ("starling_group_has_owner", f'group="gateway", owner="{owner}"', int(owner != ""))]
    if name != "n3":
        standby = {"n1": "n2", "n2": "n1"}[name] if owner == name else name
        samples += [("starling_table_standby_verified", f'{table}, standby="{standby}"', verified),
                    ("starling_table_keys", table, keys), ("starling_table_max_keys", table, 100),
                    ("starling_table_bytes", table, keys), ("starling_table_max_bytes", table, 12800),
                    ("starling_table_rejected_writes_total", table, rejected)]
    return samples


def cluster(down=(), **view):
    return {name: None if name in down else node(name, **view) for name in ("n1", "n2", "n3")}


def rolling_restart(step):
    if step == 0:
        return cluster(down=["n1"], owner="n2", term=2, verified=0)
    if step == 1:  # the scrapes straddle the handover
        return {**cluster(owner="n2", term=2), "n1": node("n1", term=3)}
    if step in (2, 3):
        return cluster(down=[f"n{step}"], term=3, verified=step - 2)
    return cluster(term=3)


def crash_loop(step):
    crashes = min(step + 1, 7)
    owner, crashed = ("n2", "n1") if crashes % 2 else ("n1", "n2")
    return cluster(down=[crashed] * (step < 7), owner=owner, term=1 + crashes, verified=int(step >= 7))


LOST_STANDBY = {"alarms": ["table-behind", "voter-unreachable"], "dead": 1, "verified": 0}
CUT_OFF = {"alarms": ["isolated", "table-behind", "voter-unreachable"], "dead": 1, "verified": 0}
NO_QUORUM = {"alarms": ["isolated", "no-owner", "no-quorum", "voter-unreachable"], "owner": "", "dead": 2, "verified": 0}
# What the nodes export at each step after the fault.
FAULTS = {
    "healthy": lambda step: cluster(),
    "rolling_restart": rolling_restart,
    "standby_killed": lambda step: cluster(down=["n2"], **LOST_STANDBY),
    "standby_of_pair_killed": lambda step: cluster(down=["n2"], **CUT_OFF),
    "standby_cut_off": lambda step: {**cluster(**LOST_STANDBY), "n2": node("n2", **NO_QUORUM)},
    "table_full": lambda step: {**cluster(), "n1": node("n1", keys=100, rejected=step + 1, alarms=["table-full"]),
                                "n2": node("n2", keys=100, alarms=["table-full"])},
    "crash_loop": crash_loop,
    "split_brain": lambda step: {"n1": node("n1", **CUT_OFF), "n2": node("n2", owner="n2", term=2, **CUT_OFF)},
    "candidates_killed": lambda step: cluster(down=["n1", "n2"], **NO_QUORUM),
    "owner_not_scraped": lambda step: cluster(down=["n1"]),
    "all_killed": lambda step: cluster(down=["n1", "n2", "n3"]),
}


def input_series(name):
    series = collections.defaultdict(lambda: ["stale"] * (END_STEP + 1))
    for step in range(END_STEP + 1):
        nodes = cluster() if step < FAULT_STEP else FAULTS[name](step - FAULT_STEP)
        for host in ("n1", "n2") if STATES[name].is_pair else nodes:
            for metric, labels, value in [("up", "", int(nodes[host] is not None)), *(nodes[host] or ())]:
                series[f'{metric}{{job="starling", instance="{name}-{host}", {labels}}}'][step] = str(value)
    return [{"series": key.replace("$cluster", name), "values": " ".join(values)} for key, values in series.items()]


def expect(expression, *label_sets):
    return {"expr": expression, "eval_time": f"{END_STEP * STEP_S}s", "exp_samples": [{"labels": labels, "value": 1} for labels in label_sets]}


def alert_checks(name):
    """The expected alerts must be firing at the end, and no others at any time."""
    labels = []
    for alert in STATES[name].alerts:
        severity, alertname, subject = (*alert.split(), "")[:3]
        labels.append(f'{{severity="{severity}", alertname="{alertname}", subject="{subject}"}}'.replace(', subject=""', ""))
    firing = f'ALERTS{{alertstate="firing", cluster=~"{name}|"}}'
    for expression in (firing, f"max_over_time({firing}[1h])"):
        for label in ("group", "standby", "name"):
            expression = f'label_replace({expression}, "subject", "$1", "{label}", "(.+)")'
        yield expect(f"count by (severity, alertname, subject) ({expression})", *labels)


def tile_checks(name):
    for title, shown in STATES[name].all_tiles().items():
        query = query_of(TILES[title], name)
        if shown.low is None:
            yield expect(query)
        else:
            yield expect(f"group(min({query}) >= {shown.low} and max({query}) <= {shown.high or shown.low})", "{}")


class Rules(unittest.TestCase):
    def run_promtool(self, path):
        done = subprocess.run(["promtool", "test", "rules", path], capture_output=True, text=True, check=False)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)

    def check_states(self, names):
        test = {"interval": f"{STEP_S}s", "input_series": [series for name in names for series in input_series(name)],
                "promql_expr_test": [check for name in names for check in (*alert_checks(name), *tile_checks(name))]}
        with tempfile.NamedTemporaryFile("w") as file:
            json.dump({"rule_files": [str(SHIPPED / "alerts.yml")], "evaluation_interval": f"{STEP_S}s", "tests": [test]}, file)
            file.flush()
            self.run_promtool(file.name)

    def test_each_state_has_exactly_its_alerts_and_tiles(self):
        for name in STATES:
            with self.subTest(name):
                self.check_states([name])

    def test_clusters_do_not_affect_each_other(self):
        self.check_states(STATES)

    def test_other_rules(self):
        self.run_promtool(SHIPPED / "alerts_test.yml")

    def test_tiles_have_the_expected_colors(self):
        for name, state in STATES.items():
            for title, shown in state.all_tiles().items():
                colors = {color_of(TILES[title], value) for value in (shown.low, shown.high or shown.low)}
                self.assertEqual(colors, {shown.color}, f"{title} in {name}")

    def test_tiles_show_the_present_and_are_not_green_without_data(self):
        self.assertEqual(TILES.keys(), HEALTHY_TILES.keys())
        for title, tile in TILES.items():
            self.assertTrue(all(target["instant"] and not target["range"] for target in tile["targets"]), title)
            self.assertEqual(color_of(tile, None), "text", title)

    def test_dashboard_is_small_and_shows_one_cluster(self):
        self.assertLessEqual(len(PANELS), 12)
        for panel in PANELS:
            for target in panel["targets"]:
                self.assertIn('cluster="$cluster"', target["expr"])
                self.assertNotIn("instance", target["legendFormat"])

    def test_each_alert_links_to_its_remedy(self):
        page = (SHIPPED.parents[2] / "docs/reference/alarms.md").read_text(encoding="utf-8")
        anchors = {heading.lower() for heading in re.findall(r"^### `(.+)`$", page, re.M)}
        for rule in RULES.split("- alert: ")[1:]:
            name, anchor = rule.split()[0], re.search(r'runbook_url: "\S+/reference/alarms\.html#(.+)"', rule)[1]
            self.assertEqual(anchor, "{{ $labels.kind }}" if name == "StarlingAlarm" else name.lower())
            self.assertIn(name.lower(), anchors)
        for kinds in re.findall(r'kind[!=]~?"(.+?)"', RULES):
            self.assertLessEqual(set(kinds.split("|")), anchors)


if shutil.which("promtool") is None:
    print("promtool is not installed")
    sys.exit(77)
unittest.main()
