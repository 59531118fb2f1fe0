# SPDX-License-Identifier: BSD-3-Clause
"""Runs one trial in the namespaces that matrix.py provides, and prints its rows as JSON: trial.py BUILD PROGRAM TRIAL LOGS"""
import datetime
import itertools
import json
import random
import sys
from pathlib import Path

from client import Client
from network import HOSTS, Network
from pairs import OWNER, PROGRAMS
from rows import NO_FAULT, Fault, all_trials
from verdict import FINAL_S, Result

WATCH_S = 10
LEAD_S = 8  # between a fault and a second one
MAX_PHASE_S = 4  # the longest period of a timer in either program


def summarize(samples, can_serve):
    """Nothing is down or broken if the fault leaves no node that a client could use."""
    def seconds(selected):
        return round(sum(sample.seconds for sample in selected), 1)

    down = [sample for sample in samples if can_serve and not sample.server]
    return Result(down_s=seconds(down),
                  final_down_s=seconds(sample for sample in down if sample.at > samples[0].at + WATCH_S - FINAL_S),
                  broken=sum(can_serve and sample.broke_connection for sample in samples),
                  two_owners_s=seconds(sample for sample in samples if sample.has_two_owners))


def format_timeline(samples):
    """Return each change of the server, and of whether there are two owners, with its time."""
    runs = itertools.groupby(samples, lambda sample: (sample.server or "down") + "*" * sample.has_two_owners)
    return ", ".join(f"{next(run).at - samples[0].at:.1f} {state}" for state, run in runs)


def measure(client, row, disabled_roles):
    print(f"{datetime.datetime.now():%T.%f} {row}", file=sys.stderr)
    samples = client.watch(WATCH_S)
    # A fault without effect would let every program pass.
    if samples[-1].server in [HOSTS[role] for role in disabled_roles]:
        raise RuntimeError(f"{samples[-1].server} still serves in {row}")
    print(format_timeline(samples), file=sys.stderr)
    return summarize(samples, len(disabled_roles) < len(HOSTS))


def run(build, program, trial, log_directory):
    """Yield the result of each row."""
    network = Network(trial.setup)
    client = Client(network.family)
    pair = PROGRAMS[program](build, trial.setup, network, log_directory)
    pair.form(client)
    client.watch_until("n1 is the only owner", lambda: client.steady_server() == OWNER)
    client.watch(random.uniform(0, MAX_PHASE_S))  # so that the fault meets the timers in any phase
    disabled_roles = trial.fault.disabled_roles(trial.setup.topology)
    if trial.fault != NO_FAULT:
        network.inject(trial.fault, network.faulty_planes)
    if trial.event == "heal":
        yield measure(client, trial.fault_row, disabled_roles)
        network.heal()
        yield measure(client, trial, set())
        return
    client.watch(0 if trial.fault == NO_FAULT else LEAD_S)
    if trial.event == "hb-cut":
        network.inject(Fault("both", "both", "hb"), network.heartbeat_plane)
    else:
        role = trial.event.removesuffix("-off")
        pair.power_off(HOSTS[role])
        disabled_roles = {role}
    yield measure(client, trial, disabled_roles)


def main(build, program, name, log_directory):
    trial = next(trial for trial in all_trials() if str(trial) == name)
    print(json.dumps(list(run(Path(build), program, trial, Path(log_directory)))))


if __name__ == "__main__":
    main(*sys.argv[1:])
