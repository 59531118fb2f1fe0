#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Shows that every rule of the chaos test can fail, by appending one defect at a time to a healthy history."""
import io
import itertools
import unittest

from checker import EXIT_INCONCLUSIVE, Checker
from faults import FAULTS, links_between
from plan import format_round, parse_plan, random_plan
from rules import RULES
from topology import NODES, VIPS, VOTER_SETS

NEXT_SEQUENCE = len(NODES) + 2


def record(kind, t=100, **fields):
    return {"t": t, "kind": kind, "node": "n3", **fields}


def event(event_type, sequence=NEXT_SEQUENCE, name="n2", **fields):
    return record("event", type=event_type, sequence=sequence, name=name, **fields)


def operation(request, **fields):
    return record("operation", request=request, ok=True, began=100, **fields)


def watch(change, **fields):
    return record("watch", change=change, member="n3", key="k", **fields)


def fault(name, nodes=(), links=(), fault_id=1, **fields):
    return record("fault", id=fault_id, name=name, nodes=nodes, links=links, **fields)


def soak(data_kb=(1000, 1000, 1000), rss_kb=(100, 100, 100), fds=(10, 10, 10)):
    samples = zip(data_kb, rss_kb, fds)
    return [*(record("usage", data_kb=data, rss_kb=rss, fds=count) for data, rss, count in samples), record("soak")]


def snapshot(node="n3", **defects):
    healthy = {"up": NODES, "hook_up": NODES, "incarnations": {}, "paths_down": [], "keys": {}, "alarms": {}, "policy": {},
               "freshness": "fresh", "owners": dict.fromkeys(VIPS, "n3"), "bfd": ["up"]}
    return record("snapshot", 120, final=False, nodes={**dict.fromkeys(NODES, healthy), node: {**healthy, **defects}})


def check(records, strict=True):
    history = [record("setup", 0, strict=strict, voters=VOTER_SETS[0])]
    for node in NODES:
        history += [event("up", index + 1, member, node=node, t=0) for index, member in enumerate(NODES)]
        history.append(event("joined", NEXT_SEQUENCE - 1, node=node, t=0))
    history += [record("vip", 0, vip=name, owners=["n3"]) for name in VIPS]
    history += records
    if history[-1]["kind"] == "snapshot":
        history.append(record("verdict", 120))
    checker = Checker(io.StringIO())
    for entry in history:
        checker.feed(entry)
    return checker


def failed_rules(records, strict=True):
    return check(records, strict).failed_rules()


def failed_requests(seconds):
    """The client of vipa gets no answer, although n3 has the address."""
    return [record("http", vip="vipa", server=None), record("http", 100 + seconds, vip="vipa", server="n1"),
            record("tick", 100 + seconds)]


LATER = record("tick", 120)
VIP_LOST = record("vip", vip="vipa", owners=[])
TTL_WRITE = operation("set", key="k", value="1:", ttl_ns=6 * 10**9)
DEFECTS = {
    "no_crash": [record("exit", status=-6, expected=0)],
    "no_hang": [record("timeout", action="start")],
    "one_owner": [record("vip", vip="vipa", owners=["n1", "n3"])],
    "events_consecutive": [event("alive", NEXT_SEQUENCE + 1)],
    "up_down_alternate": [event("up")],
    "delivered_once": [event("user", NEXT_SEQUENCE + index, payload="1:n2:all:") for index in range(2)],
    "delivered_as_addressed": [event("message", payload="1:n2:n4:")],
    "values_monotonic": [watch("set", value="2:"), watch("set", value="1:")],
    "no_leak": [record("usage", rss_kb=1000, fds=10), record("usage", rss_kb=1000, fds=30)],
    "never_restarted": [record("stop"), record("start"), *soak()],
    "usage_levels_off": soak(data_kb=[1000, 1300, 1600]),
    "healthy_stays_up": [event("down")],
    "healthy_comes_up": [record("start"), LATER],
    "excluded_is_down": [record("exclude", reason="unreachable"), LATER],
    "ttl_honored": [TTL_WRITE, watch("set", value="1:"), watch("delete", expired=True, t=103)],
    "deleted_stays_deleted": [watch("set", value="1:"), watch("delete"), watch("set", value="1:")],
    "writes_accepted": [record("operation", request="set", ok=False, error="ENOSPC")],
    "messages_arrive": [operation("send", member="n2", payload="1:n3:n2:"), snapshot()],
    "vip_stays_up": failed_requests(1),
    "ineligible_owner_releases": [fault("crash_service", ["n3"]), LATER],
    "split_brain_ends": [record("vip", vip="vipa", owners=["n1", "n3"]), LATER],
    "arp_prevents_split_brain": [fault("firewall", links=links_between(["n1"], ["n3"]), spares_arp=True),
                                 record("vip", vip="vipa", owners=["n1", "n3"]), record("tick", 101)],
    "vip_fails_over": [fault("kill", ["n3"]), VIP_LOST, LATER],
    "bfd_stays_up": [event("bfd-down")],
    "no_false_alarm": [record("alarms", alarms={"auth-failed": "text"})],
    "no_storm": [record("traffic", bytes_per_s={"n1": 10**6})],
    "doctor_clean": [record("doctor", output="warning: loss: text")],
    "all_up": [snapshot(up=["n3"])],
    "events_match_members": [event("down"), snapshot()],
    "hook_matches_members": [snapshot(hook_up=[])],
    "views_agree": [snapshot(incarnations={"n2": "7"})],
    "paths_up": [snapshot(paths_down=["n2"])],
    "keys_agree": [snapshot(keys={"n2 data/1": "1:"})],
    "keys_as_written": [operation("set", key="data/1", value="1:"), snapshot()],
    "keys_expire": [TTL_WRITE, snapshot(keys={"n3 k": "1:"})],
    "watch_matches_keys": [watch("set", value="1:"), snapshot()],
    "user_events_arrive": [operation("send-event", payload="1:n3:all:"), snapshot()],
    "policy_agrees": [snapshot(policy={"setting": ["1"]})],
    "policy_as_written": [record("policy", key="setting", value="1", ok=True), snapshot()],
    "policy_fresh": [snapshot(freshness="stale")],
    "vips_served": [VIP_LOST, snapshot()],
    "owners_known": [snapshot(owners={"vipa": "n1"})],
    "bfd_up": [snapshot("n6", bfd=["down"])],
    "alarms_clear": [snapshot(alarms={"isolated": "text"})],
}


class CheckerTest(unittest.TestCase):
    def test_healthy_history_passes(self):
        self.assertFalse(failed_rules([LATER, snapshot()]))

    def test_every_rule_detects_its_defect(self):
        for name in RULES:
            with self.subTest(name):
                self.assertNotIn(name, failed_rules(DEFECTS[name][:-1]))
                self.assertIn(name, failed_rules(DEFECTS[name]))

    def test_fixed_plan_ignores_only_timing_rules(self):
        for name, rule in RULES.items():
            with self.subTest(name):
                self.assertEqual(name in failed_rules(DEFECTS[name], strict=False), not rule.timing)

    def test_fault_excuses_only_its_nodes_and_only_briefly(self):
        self.assertFalse(failed_rules([fault("kill", ["n2"]), event("down")]))
        self.assertTrue(failed_rules([fault("kill", ["n4"]), event("down")]))
        self.assertTrue(failed_rules([fault("kill", ["n2"]), record("heal", id=1), event("down", t=110)]))

    def test_member_must_stay_up_while_one_plane_works(self):
        self.assertTrue(failed_rules([fault("block", links=links_between(["n2"], ["n3"], ["a"])), event("down")]))
        self.assertFalse(failed_rules([fault("block", links=links_between(["n2"], ["n3"])), event("down")]))

    def test_stall_excuses_only_nearby_timing_violations(self):
        stall = record("stall", seconds=1)
        self.assertEqual(failed_rules([event("down"), stall, *DEFECTS["one_owner"]]), {"one_owner"})
        self.assertTrue(failed_rules([stall, event("down", t=120)]))

    def test_run_is_inconclusive_if_stalls_excuse_over_a_fifth(self):
        overlapping = [record("stall", t, seconds=1) for t in (50, 51, 56)]
        self.assertAlmostEqual(check([*overlapping, LATER]).excused_share(), 18 / 120)
        self.assertEqual(check([*overlapping, LATER]).report(), 0)
        many = [*overlapping, record("stall", seconds=1), LATER]
        self.assertEqual(check(many).report(), EXIT_INCONCLUSIVE)
        self.assertEqual(check(many, strict=False).report(), 0)

    def test_planned_operation_or_standby_fault_excuses_no_interruption(self):
        for name, nodes in ("restart", ["n3"]), ("draining", VIPS["vipa"].candidates), ("kill", ["n1"]), ("fail_check", []):
            self.assertEqual(failed_rules([fault(name, nodes), *failed_requests(1)]), {"vip_stays_up"}, name)

    def test_owner_crash_excuses_one_failover_even_if_standbys_are_held_down(self):
        faults = [fault("kill", ["n3"]), fault("hold_down", ["n1", "n2"], fault_id=2)]
        self.assertFalse(failed_rules([*faults, *failed_requests(2.5)]))
        self.assertEqual(failed_rules([*faults, *failed_requests(4)]), {"vip_fails_over"})

    def test_lost_quorum_excuses_outage(self):
        self.assertFalse(failed_rules([fault("kill", ["n1", "n5"]), *failed_requests(20)]))

    def test_partition_of_clients_network_excuses_split_brain(self):
        partition = fault("partition", links=links_between(["n1"], ["n3"]))
        self.assertEqual(failed_rules([partition, *DEFECTS["split_brain_ends"]]), {"one_owner"})

    def test_unrelated_link_does_not_excuse_late_detection(self):
        link = fault("block_pair", links=links_between(["n5"], ["n6"], ["b"]))
        self.assertIn("excluded_is_down", failed_rules([link, record("stop"), LATER]))

    def test_soak_allows_only_early_growth(self):
        self.assertFalse(failed_rules(soak(data_kb=[1000, 3000, 3100], fds=[10, 15, 15])))
        self.assertEqual(failed_rules(soak(fds=[10, 12, 14])), {"usage_levels_off"})

    def test_soak_allows_first_use_of_preallocated_memory(self):
        self.assertFalse(failed_rules(soak(rss_kb=[100, 500, 900])))

    def test_soak_without_samples_fails(self):
        self.assertEqual(failed_rules([record("soak")]), {"usage_levels_off"})

    def test_late_convergence_passes(self):
        self.assertFalse(failed_rules([snapshot(up=[]), snapshot()]))


class PlanTest(unittest.TestCase):
    def test_seed_gives_replayable_rounds_with_every_fault(self):
        rounds, again = (list(itertools.islice(random_plan(1, 4), 200)) for _ in range(2))
        self.assertEqual(parse_plan(" / ".join(map(format_round, rounds))), again)
        self.assertEqual({step.fault for steps in rounds for step in steps}, set(FAULTS))


if __name__ == "__main__":
    unittest.main()
