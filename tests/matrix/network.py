# SPDX-License-Identifier: BSD-3-Clause
"""The hosts of one trial, and the faults between them. Plane a is the clients' network, and plane b is the cable."""
import socket
import sys
from pathlib import Path
from typing import NamedTuple

from rows import HOST_FILTERS, SILENT_ROUTER

sys.path.append(str(Path(__file__).resolve().parents[1] / "chaos"))
from lab import create_network, serial_numbers, shell  # noqa: E402
from topology import ROUTER, SWITCH, host_number  # noqa: E402

HOSTS = {"owner": "n1", "standby": "n2"}
CLIENT = "c200"
VIP = "v100"
HEARTBEATS = ["udp dport 7947", "udp sport 7947", "meta l4proto vrrp"]
# Like ARP in IPv4, neighbor discovery passes every filter that does not name it.
ACCEPT_ND = "icmpv6 type { nd-neighbor-solicit, nd-neighbor-advert } accept"
ANY_ICMP = "meta l4proto { icmp, ipv6-icmp }"
HOST_FILTER_MATCHES = {
    "hb": HEARTBEATS,
    "ping": [*HEARTBEATS, "icmp type echo-request", "icmpv6 type echo-request"],
    "icmp": [*HEARTBEATS, ANY_ICMP],
    "ip": [""],
    "ip+nd": [""],
}


class Family(NamedTuple):
    number: int
    prefixes: dict
    prefix_length: int

    def address(self, host, plane="a"):
        return f"{self.prefixes[plane]}{host_number(host)}"

    def with_length(self, host, plane="a"):
        return f"{self.address(host, plane)}/{self.prefix_length}"


FAMILIES = {
    "ipv4": Family(socket.AF_INET, {"a": "192.0.2.", "b": "198.51.100."}, 24),
    "ipv6": Family(socket.AF_INET6, {"a": "2001:db8:a::", "b": "2001:db8:b::"}, 64),
}


class Network:
    def __init__(self, setup):
        self.family = FAMILIES[setup.family]
        self.has_cable = setup.topology != "one"
        self.heartbeat_plane = "b" if self.has_cable else "a"
        self.faulty_planes = {"cable": "b", "lan&cable": "ab"}.get(setup.topology, "a")
        self.repairs = []  # a command and its host for each part of a fault
        planes = {ROUTER: "a", CLIENT: "a"} | dict.fromkeys(HOSTS.values(), "ab" if self.has_cable else "a")
        create_network({host: {plane: self.family.with_length(host, plane) for plane in planes[host]} for host in planes})

    def add_filter(self, host, table_family, chains):
        """Install {hook: rules} in a table of its own."""
        table = f"{table_family} fault{next(serial_numbers)}"
        body = "".join(f"chain {hook} {{ type filter hook {hook} priority 0; {'; '.join(rules)}; }}; " for hook, rules in chains.items())
        shell(f"nft 'table {table} {{ {body}}}'", host)
        self.repairs.append((f"nft delete table {table}", host))

    def filter_in_host(self, host, fault, planes):
        hooks = {"in": ["input"], "out": ["output"], "both": ["input", "output"]}[fault.direction]
        exceptions = [] if fault.what == "ip+nd" else [ACCEPT_ND]
        self.add_filter(host, "inet", {
            hook: exceptions + [f'{hook[0]}ifname "eth{plane}" {match} drop' for plane in planes for match in HOST_FILTER_MATCHES[fault.what]]
            for hook in hooks})

    def filter_in_switch(self, ports, fault):
        sides = {"in": ["oifname"], "out": ["iifname"], "both": ["oifname", "iifname"]}[fault.direction]
        exceptions = ["ether type arp accept", ACCEPT_ND] if fault.what == "acl" else []
        self.add_filter(SWITCH, "bridge", {"forward": exceptions + [f'{side} "{port}" drop' for side in sides for port in ports]})

    def unplug(self, ports):
        shell("; ".join(f"ip link set {port} down" for port in ports), SWITCH)
        self.repairs.append(("; ".join(f"ip link set {port} up" for port in ports), SWITCH))

    def unplug_host(self, host):
        """A direct cable loses carrier at both ends."""
        self.unplug([f"a{host}"] + [f"b{end}" for end in HOSTS.values() if self.has_cable])

    def inject(self, fault, planes):
        hosts = [host for role, host in HOSTS.items() if role in fault.roles]
        ports = [plane + host for plane in planes for host in hosts]
        if fault == SILENT_ROUTER:
            self.add_filter(ROUTER, "inet", {"input": [ACCEPT_ND, f"{ANY_ICMP} drop"]})
        elif fault.what in HOST_FILTERS:
            for host in hosts:
                self.filter_in_host(host, fault, planes)
        elif fault.what == "carrier":
            self.unplug(ports)
        else:
            self.filter_in_switch(ports, fault)

    def heal(self):
        while self.repairs:
            shell(*self.repairs.pop())
