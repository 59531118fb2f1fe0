# SPDX-License-Identifier: BSD-3-Clause
"""Generates the situations of the matrix. README.md explains their names."""
import itertools
from typing import NamedTuple

ROLES = {"owner", "standby"}
HOST_FILTERS = ["hb", "ping", "icmp", "ip", "ip+nd"]
SWITCH_FAULTS = ["acl", "frames", "carrier"]
SHUTDOWNS = ["off", "stop"]


class Setup(NamedTuple):
    family: str
    topology: str
    tracking: str

    @property
    def tracks_router(self):
        return self.tracking == "track"


class Fault(NamedTuple):
    where: str
    direction: str
    what: str

    def __str__(self):
        return "-".join(filter(None, self))

    @property
    def roles(self):
        return ROLES if self.where == "both" else {self.where}

    def disabled_roles(self, topology):
        """Return the nodes that no client can use."""
        stops_service = self.what in ["ip", "ip+nd", *SWITCH_FAULTS]
        return self.roles if self.what in SHUTDOWNS or stops_service and topology != "cable" else set()


NO_FAULT = Fault("", "", "none")
SILENT_ROUTER = Fault("", "", "gateway-silent")
HEARTBEAT_CUT = Fault("both", "both", "hb")
SHUTDOWN_FAULTS = [Fault(role, "", what) for role in sorted(ROLES) for what in SHUTDOWNS]
EVENTS = {"hb-cut": HEARTBEAT_CUT} | {str(fault): fault for fault in [SILENT_ROUTER, *SHUTDOWN_FAULTS]}


class Trial(NamedTuple):
    """One run of a lab: a fault, and then an event."""
    setup: Setup
    fault: Fault
    event: str

    def __str__(self):
        return f"{self.fault_row}+{self.event}"

    @property
    def fault_row(self):
        return "/".join([*self.setup, str(self.fault)])

    @property
    def silences_router(self):
        return SILENT_ROUTER in (self.fault, EVENTS.get(self.event))

    @property
    def is_link_fault(self):
        """A poll-mode port bypasses the host's firewall, so only faults in the switch apply to it."""
        return self.setup == ("ipv4", "one", "plain") and self.fault.what in SWITCH_FAULTS

    @property
    def rows(self):
        """Each fault has one trial that heals it, and only that one measures the fault itself."""
        return [self.fault_row, str(self)] if self.event == "heal" else [str(self)]


def is_distinct(setup, fault):
    """Return False if the fault is impossible, has no effect, or has the same effect as another."""
    topology, (where, direction, what) = setup.topology, fault
    if what == "carrier":  # it has no direction, and a cable loses it at both ends
        return direction == "both" and (topology != "cable" or where == "both")
    if what in ("ping", "acl") and topology != "one" or what == "ip+nd" and setup.family != "ipv6":
        return False
    if what == "ping":  # a stateful firewall that admits only the service
        return direction == "in"
    if topology == "cable" and what in ("icmp", "ip") or topology in ("lan", "lan&cable") and what == "hb":
        return False  # nothing else is on the cable, and no heartbeat is off it
    if what == "hb" or topology == "cable":  # one node's input is the other's output
        return (where, direction) in (("owner", "in"), ("owner", "out"), ("both", "both"))
    if topology == "lan" and what == "icmp":  # only the tracking notices
        return setup.tracks_router and direction == "both"
    return where != "both" or direction == "both" or (what, direction) == ("icmp", "in")


def events_after(fault, topology):
    yield "heal"
    disabled = fault.disabled_roles(topology)
    if topology in ("one", "cable") and (fault.direction == "both" or fault.what == "ping" or disabled):
        yield from (f"{role}-off" for role in sorted(ROLES) if disabled <= {role})  # the survivor must be able to serve
    if topology == "lan" and len(disabled) == 1:
        yield "hb-cut"


def trials_of(setup):
    for fields in itertools.product(["owner", "standby", "both"], ["in", "out", "both"], HOST_FILTERS + SWITCH_FAULTS):
        if is_distinct(setup, fault := Fault(*fields)):
            yield from (Trial(setup, fault, event) for event in events_after(fault, setup.topology))
    if setup.topology in ("one", "cable"):
        yield Trial(setup, NO_FAULT, "owner-off")
        if setup.tracks_router:
            yield from (Trial(setup, SILENT_ROUTER, event) for event in ("heal", "owner-off", "standby-off", "hb-cut"))
            yield from (Trial(setup, fault, str(SILENT_ROUTER)) for fault in (*SHUTDOWN_FAULTS, HEARTBEAT_CUT))


def all_trials():
    """IPv6 needs only the topology that has every kind of fault, because the others differ in nothing that depends on the family."""
    networks = [("ipv4", topology) for topology in ("one", "lan", "cable", "lan&cable")] + [("ipv6", "one")]
    return [trial for network in networks for tracking in ("plain", "track") for trial in trials_of(Setup(*network, tracking))]
