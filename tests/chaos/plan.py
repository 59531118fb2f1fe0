# SPDX-License-Identifier: BSD-3-Clause
"""Fault plans. A plan is a sequence of rounds, and the steps of a round run concurrently."""
import random
from typing import NamedTuple

from faults import FAULTS
from topology import NODES, SOAK_NODE

DURATIONS_S = [0.3, 1, 2, 3, 5, 8, 12, 20]
MAX_START_S = 6

FIXED_PLAN = """
0 5 maintenance n1; 0 5 maintenance n2; 2 1 kill_seeds; 1 6 crash_service n2 /
0 5 partition n1 n4 e7; 1 0 reload n2; 1 3 fill_disk n3; 2 3 kill_etcd; 1 3 step_clock n5 ahead /
0 5 pause n3; 0 0 rotate_key; 1 4 loss n5; 2 2 stop n6; 0 1 service_crash_loop n4 /
0 4 drain_candidates vipa; 1 3 fail_check n4; 5 0 move_vips n2; 0 9 misadvertise /
0 4 block_plane b; 5 3 link_down n2 a; 1 4 block_one_way n4 n5; 1 4 crash_loop n1 /
0 8 revoke e7; 3 2 blackout e7
"""


class Step(NamedTuple):
    start_s: float
    seconds: float
    fault: str
    arguments: list

    def __str__(self):
        return " ".join([f"{self.start_s:g}", f"{self.seconds:g}", self.fault, *self.arguments])


def parse_step(text):
    words = text.split()
    if len(words) < 3 or words[2] not in FAULTS:
        raise ValueError(f"invalid step '{text}': expected START SECONDS FAULT ARGUMENT..., with one of {list(FAULTS)}")
    start, seconds, fault, *arguments = words
    domains = FAULTS[fault]
    if len(arguments) != len(domains) or any(value not in domain for value, domain in zip(arguments, domains)):
        raise ValueError(f"invalid step '{text}': expected one argument from each of {domains}")
    return Step(float(start), float(seconds), fault, arguments)


def parse_plan(text):
    return [[parse_step(step) for step in steps.split(";")] for steps in text.split("/")]


def format_round(steps):
    return "; ".join(map(str, steps))


def random_step(rng, focus):
    fault = rng.choice(sorted(FAULTS))
    arguments = []
    for domain in FAULTS[fault]:
        unused = [value for value in domain if value not in arguments]
        arguments.append(rng.choice([value for value in unused if value in focus] or unused))
    return Step(rng.randrange(10 * MAX_START_S) / 10, rng.choice(DURATIONS_S), fault, arguments)


def random_plan(seed, max_faults):
    """Yield rounds forever. Most focus on a few nodes, so that faults often coincide on one of them."""
    rng = random.Random(seed)
    while True:
        focus = rng.sample(NODES, min(rng.choice([2, 4, len(NODES)]), len(NODES)))
        yield sorted(random_step(rng, focus) for _ in range(rng.randint(1, max_faults)))


def restarts_soak_node(step):
    if step.fault == "blackout":
        return SOAK_NODE not in step.arguments
    return step.fault in ("kill", "power_off", "stop", "restart", "crash_loop") and SOAK_NODE in step.arguments


def soak_plan(seed, max_faults):
    """Yield the rounds of the random plan in which SOAK_NODE keeps running."""
    return (steps for steps in random_plan(seed, max_faults) if not any(map(restarts_soak_node, steps)))
