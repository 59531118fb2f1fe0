# SPDX-License-Identifier: BSD-3-Clause
"""Names and addresses of the cluster under test. An environment variable selects one topology for the whole process."""
import os
import sys
from typing import NamedTuple


class Vip(NamedTuple):
    plane: str
    address: str
    candidates: list
    has_check: bool = False  # a check with scope = group
    tracks_router: bool = False
    preempts: bool = False


class Topology(NamedTuple):
    daemons: int
    planes: str
    vips: dict
    voter_sets: list
    signing: bool = False
    require_quorum: bool = True
    lease_s: int | None = None
    has_integrations: bool = False  # etcd, FRR, and an embedded node


TOPOLOGIES = {
    "full": Topology(6, "ab", {
        "vipa": Vip("a", "192.0.2.100", ["n1", "n2", "n3"]),
        "vipb": Vip("b", "198.51.100.100", ["n4", "n5", "n3"], has_check=True, tracks_router=True, preempts=True),
    }, [["n1", "n3", "n5"], ["n1", "n2", "n3", "n4", "n5"]], signing=True, lease_s=2, has_integrations=True),
    "pair": Topology(2, "a", {"vipa": Vip("a", "192.0.2.100", ["n1", "n2"], has_check=True)},
                     [["n1", "n2"]], require_quorum=False),
    "trio": Topology(3, "a", {"vipa": Vip("a", "192.0.2.100", ["n1", "n2"], has_check=True)}, [["n1", "n2", "n3"]]),
    "dual": Topology(3, "ab", {"vipb": Vip("b", "198.51.100.100", ["n1", "n2", "n3"], has_check=True, tracks_router=True)},
                     [["n1", "n2", "n3"]], signing=True),
}
TOPOLOGY_NAME = os.environ.get("STARLING_CHAOS_TOPOLOGY", "full")
TOPOLOGY = TOPOLOGIES[TOPOLOGY_NAME]

CLUSTER = "chaos"
DAEMONS = [f"n{number + 1}" for number in range(TOPOLOGY.daemons)]
AGENT = "e7"  # embeds libstarling, and uses plane a only
NODES = DAEMONS + [AGENT] if TOPOLOGY.has_integrations else DAEMONS
SEEDS = ["n1", "n2"]
BFD_NODE = "n6"  # uses af_packet on plane a, and takes no part in VIP failover
SOAK_NODE = "n3"  # never restarted with --soak; it is a voter, and a candidate for both VIPs
ADMIN_NODE = DAEMONS[:3][-1]  # a voter, on which the operator runs cluster-wide commands
ROUTER = "r254"  # runs etcd, FRR and the clients of the VIPs
SWITCH = "switch"
PLANES = {plane: {"a": "192.0.2", "b": "198.51.100"}[plane] for plane in TOPOLOGY.planes}
BFD_ADDRESS = "192.0.2.106"
VOTER_SETS = TOPOLOGY.voter_sets
VIPS = TOPOLOGY.vips
LEASE_S = TOPOLOGY.lease_s or 1  # the default of the lan profile


def select_topology(name):
    """Execute this program again, unless it already has this topology."""
    if name != TOPOLOGY_NAME:
        os.environ["STARLING_CHAOS_TOPOLOGY"] = name
        os.execv(sys.executable, [sys.executable, "-B", *sys.argv])


def host_number(host):
    """Return the last byte of the host's IP and MAC addresses."""
    return int(host[1:])


def address(host, plane):
    return f"{PLANES[plane]}.{host_number(host)}"
