# SPDX-License-Identifier: BSD-3-Clause
"""Runs one trial in the namespaces that matrix.py provides, and prints its rows as JSON: trial.py BUILD PROGRAM TRIAL LOGS"""
import datetime
import itertools
import json
import random
import sys
from pathlib import Path

from client import Client, PingClient
from network import HOSTS, Network
from pairs import OWNER, POLL_MODE_COMPARISON, PROGRAMS
from rows import EVENTS, NO_FAULT, all_trials
from verdict import LONG_WATCH_S, WATCH_S, may_recur, summarize

LEAD_S = 8  # between a fault and a second one
MAX_PHASE_S = 4  # the longest period of a timer in either program


def format_timeline(samples):
    """Return each change of the server, and of whether there are two owners, with its time."""
    runs = itertools.groupby(samples, lambda sample: (sample.server or "down") + "*" * sample.has_two_owners)
    return ", ".join(f"{next(run).at - samples[0].at:.1f} {state}" for state, run in runs)


def measure(client, row, disabled_roles):
    print(f"{datetime.datetime.now():%T.%f} {row}", file=sys.stderr)
    can_serve = len(disabled_roles) < len(HOSTS)
    samples = client.watch(WATCH_S)
    if can_serve and may_recur(samples):
        samples += client.watch(LONG_WATCH_S - WATCH_S)
    # A fault without effect would let every program pass.
    if samples[-1].server in [HOSTS[role] for role in disabled_roles]:
        raise RuntimeError(f"{samples[-1].server} still serves in {row}")
    print(format_timeline(samples), file=sys.stderr)
    return summarize(samples, can_serve)


def inject(pair, fault, planes):
    if fault.what == "off":
        pair.power_off(HOSTS[fault.where])
    elif fault.what == "stop":
        pair.stop(HOSTS[fault.where])
    elif fault != NO_FAULT:
        pair.network.inject(fault, planes)


def run(build, program, trial, log_directory):
    """Yield the result of each row."""
    network = Network(trial.setup)
    client = (PingClient if program in POLL_MODE_COMPARISON else Client)(network.family)
    pair = PROGRAMS[program](build, trial, network, log_directory)
    pair.form(client)
    client.watch_until("n1 is the only owner", lambda: client.steady_server() == OWNER)
    client.watch(random.uniform(0, MAX_PHASE_S))  # so that the fault meets the timers in any phase
    disabled_roles = trial.fault.disabled_roles(trial.setup.topology)
    inject(pair, trial.fault, network.faulty_planes)
    if trial.event == "heal":
        yield measure(client, trial.fault_row, disabled_roles)
        network.heal()
        yield measure(client, trial, set())
        return
    client.watch(0 if trial.fault == NO_FAULT else LEAD_S)
    event = EVENTS[trial.event]
    inject(pair, event, network.heartbeat_plane)
    yield measure(client, trial, disabled_roles | event.disabled_roles(trial.setup.topology))


def main(build, program, name, log_directory):
    trial = next(trial for trial in all_trials() if str(trial) == name)
    print(json.dumps(list(run(Path(build), program, trial, Path(log_directory)))))


if __name__ == "__main__":
    main(*sys.argv[1:])
