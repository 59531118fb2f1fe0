# SPDX-License-Identifier: BSD-3-Clause
"""Injects faults, ends them when they are due, and records whom they disturbed."""
import dataclasses
import math
import signal
from time import monotonic

from cluster import TIMEOUT_S, address, drop_packets
from workload import BURST

FAULTS = ["kill", "restart", "leave", "move", "pause", "isolate", "split", "cut", "loss", "delay", "clock", "consumer"]
DELAY_S_MAX = 2  # of a packet; see agent.c


@dataclasses.dataclass
class Disturbance:
    """A period in which these members may not reach some of their peers."""
    names: str
    start: float
    end: float = math.inf
    is_leave: bool = False


def link(source, destination):
    return f"ip saddr {address(source)} ip daddr {address(destination)}"


class Faults:
    """Each name in FAULTS is a method that takes an available member and a duration. It does nothing if it does not apply."""

    def __init__(self, cluster, workload, report):
        self.cluster, self.workload, self.report, self.random = cluster, workload, report, cluster.random
        self.disturbances, self.pending, self.has_network_fault = [], [], False

    def inject(self, fault, targets_owner):
        owners = [term.process for term in self.workload.owners()] if targets_owner else []
        if members := owners or self.cluster.available():
            getattr(self, fault)(self.random.choice(members), self.random.choice([0.3, 1, 2.5, 5]) * self.random.uniform(0.7, 1.3))

    def run_due(self):
        now = monotonic()
        due = [action for time, action in self.pending if time <= now]
        self.pending = [(time, action) for time, action in self.pending if time > now]
        for action in due:
            action()

    def begin(self, text, seconds=0, names="", undo=lambda: None, is_leave=False):
        """Record a fault before it takes effect, and schedule its end."""
        self.report.note(f"{text} for {seconds:.1f} s" if seconds else text)
        self.report.totals["faults"] += 1
        disturbance = Disturbance(names, monotonic(), is_leave=is_leave)
        if names:
            self.disturbances.append(disturbance)

        def end():
            undo()
            disturbance.end = monotonic()
        self.pending.append((monotonic() + seconds, end))

    # ---- Processes ----

    def stop(self, member, seconds, is_leave):
        if sum(other.end is None for other in self.cluster.members.values()) <= 2:
            return

        def start_again():
            if (status := member.popen.wait(TIMEOUT_S)) != (0 if is_leave else -signal.SIGKILL):
                raise member.crash(f"exited with {status}")
            self.cluster.start_member(member.name)
            self.report.note(f"start {self.cluster.members[member.name].label}")
        self.begin(f"{'leave' if is_leave else 'kill'} {member.label}", seconds, member.name, start_again, is_leave)
        member.end, member.has_left = monotonic(), is_leave
        if is_leave:
            member.popen.stdin.close()
        else:
            member.popen.kill()

    def kill(self, member, seconds):
        self.stop(member, seconds + 1, is_leave=False)

    def restart(self, member, _seconds):
        self.stop(member, 0, is_leave=False)

    def create_backlog(self):
        for term in self.workload.owners():
            self.workload.write(term, BURST)

    def leave(self, member, seconds):
        self.create_backlog()
        self.stop(member, seconds + 1, is_leave=True)

    def move(self, member, _seconds):
        target = self.random.choice(self.cluster.candidates.replace(member.name, ""))
        self.create_backlog()
        if member.call("move", target) == ["0"]:
            self.begin(f"move the group to {target}")

    def pause(self, member, seconds):
        def set_paused(is_paused):
            member.popen.send_signal(signal.SIGSTOP if is_paused else signal.SIGCONT)
            member.is_paused = is_paused
        self.begin(f"pause {member.label}", seconds, member.name, lambda: set_paused(False))
        set_paused(True)

    def clock(self, member, _seconds):
        offset_s = self.random.choice([0, 0, -3600, -20, 20, 3600])
        self.begin(f"offset the clock of {member.name} by {offset_s} s")
        self.cluster.set_clock(member.name, offset_s)
        self.cluster.has_stepped_clocks |= offset_s != 0

    def consumer(self, member, seconds):
        self.begin(f"stall the consumer of {member.label}", seconds)
        member.call("stall-consumer", seconds)

    # ---- The network ----

    def delay(self, member, seconds):
        self.begin(f"delay the packets of {member.label}", seconds + DELAY_S_MAX, member.name)
        member.call("delay-packets", seconds)

    def drop(self, seconds, names, matches):
        def set_matches(current):
            drop_packets(current)
            self.has_network_fault = bool(current)
        if not self.has_network_fault:
            self.begin(f"drop {matches}", seconds, names, lambda: set_matches([]))
            set_matches(matches)

    def isolate(self, member, seconds):
        directions = self.random.choice([["saddr", "daddr"], ["saddr"], ["daddr"]])
        self.drop(seconds, member.name, [f"ip {direction} {address(member.name)}" for direction in directions])

    def split(self, _member, seconds):
        names = self.cluster.names
        side = self.random.sample(names, len(names) // 2)
        self.drop(seconds, names, [link(a, b) for a in names for b in names if (a in side) != (b in side)])

    def cut(self, member, seconds):
        other = self.random.choice(self.cluster.names.replace(member.name, ""))
        self.drop(seconds, member.name + other, [link(member.name, other)])

    def loss(self, _member, seconds):
        self.drop(seconds, self.cluster.names, [f"numgen random mod 100 < {self.random.choice([2, 10, 30])}"])
