# SPDX-License-Identifier: BSD-3-Clause
"""Names and addresses of the cluster under test."""
from typing import NamedTuple

CLUSTER = "chaos"
DAEMONS = ["n1", "n2", "n3", "n4", "n5", "n6"]
AGENT = "e7"  # embeds libstarling, and uses plane a only
NODES = DAEMONS + [AGENT]
SEEDS = ["n1", "n2"]
BFD_NODE = "n6"  # uses af_packet on plane a, and takes no part in VIP failover
SOAK_NODE = "n3"  # never restarted with --soak; it is a voter, and a candidate for both VIPs
ROUTER = "r254"  # runs etcd, FRR and the client of the VIPs
SWITCH = "switch"
PLANES = {"a": "192.0.2", "b": "198.51.100"}
BFD_ADDRESS = "192.0.2.106"
VOTER_SETS = [["n1", "n3", "n5"], ["n1", "n2", "n3", "n4", "n5"]]


class Vip(NamedTuple):
    plane: str
    address: str
    candidates: list


VIPS = {
    "vipa": Vip("a", "192.0.2.100", ["n1", "n2", "n3"]),
    "vipb": Vip("b", "198.51.100.100", ["n4", "n5", "n3"]),
}


def host_number(host):
    """Return the last byte of the host's IP and MAC addresses."""
    return int(host[1:])


def address(host, plane):
    return f"{PLANES[plane]}.{host_number(host)}"
