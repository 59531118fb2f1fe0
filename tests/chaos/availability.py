# SPDX-License-Identifier: BSD-3-Clause
"""Which candidates can serve a VIP, according to the injected faults alone. A hold-down does not count as a fault."""
from topology import LEASE_S, ROUTER, TOPOLOGY, VIPS

FAILOVER_S = LEASE_S + 1
RECOVERY_S = 4  # after a fault: a voter abstains, a check rises, or a tracker needs three replies
TRACKER_S = 4  # track_ip needs three lost pings, at intervals of a second
ANNOUNCE_S = 4  # the interval between gratuitous ARPs

DRAINS = {"draining", "maintenance"}
PLANNED_STOPS = {"stop", "restart"}
HARMLESS_TO_VOTERS = DRAINS | {"crash_service", "fail_check"}


def affects(fault, node, vip):
    if fault["name"] == "fail_check":
        return VIPS[vip].has_check and fault.get("candidate") == node
    return node in fault["nodes"] and fault["name"] != "hold_down"


class Period:
    """The candidates of one VIP, from a given time until now."""

    def __init__(self, model, vip, since):
        self.model = model
        self.vip = vip
        self.candidates = VIPS[vip].candidates
        self.window_s = model.now - since + RECOVERY_S

    def faults_of(self, node):
        return {fault["name"] for fault in self.model.recent_faults(self.window_s) if affects(fault, node, self.vip)}

    def reaches_client(self, node):
        return self.model.linked(node, ROUTER, self.window_s, [VIPS[self.vip].plane])

    def reaches_quorum(self, node):
        votes = sum(voter == node or self.faults_of(voter) <= HARMLESS_TO_VOTERS and self.model.linked(node, voter, self.window_s)
                    for voter in self.model.voters)
        return 2 * votes > len(self.model.voters) or not TOPOLOGY.require_quorum

    def can_serve(self, node, despite=frozenset()):
        return self.faults_of(node) <= despite and self.reaches_client(node) and self.reaches_quorum(node)

    def excuses_interruption(self, owner):
        """An unplanned fault of the owner does, and so does a handover to a candidate that turns out to be faulty."""
        if not self.can_serve(owner, despite=DRAINS | PLANNED_STOPS):
            return True
        operations = self.faults_of(owner)
        may_be_preempted = VIPS[self.vip].preempts and owner != self.candidates[0]
        if not (operations or may_be_preempted or "move_vips" in self.model.recent_fault_names(self.window_s)):
            return False
        # A drain must be refused if all other candidates are drained, but nothing guards a stop.
        despite = set() if operations & PLANNED_STOPS else DRAINS
        return not all(self.can_serve(node, despite) and self.model.linked(owner, node, self.window_s)
                       for node in self.candidates if node != owner)

    def failover_deadline_s(self):
        """A lease does not reveal a broken link to the client, so the tracker's time adds to it."""
        if not TOPOLOGY.require_quorum and not self.model.hear_each_other(*self.candidates, self.window_s):
            return FAILOVER_S + ANNOUNCE_S  # in a split brain, neither owner knows which one the client uses
        return FAILOVER_S + (0 if all(map(self.reaches_client, self.candidates)) else TRACKER_S)
