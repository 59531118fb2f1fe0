# SPDX-License-Identifier: BSD-3-Clause
"""A TCP client of the VIP, and the service on both nodes. One thread runs them all, so that many labs can share a core."""
import collections
import contextlib
import dataclasses
import socket
import struct
import time

from network import CLIENT, HOSTS, VIP
from lab import TIMEOUT_S
from observers import move_thread_to, with_checksum
from topology import ROUTER, host_number

TICK_S = 0.1
CONNECT_TICKS = 3  # a connection that takes longer has failed
STEADY_TICKS = 20
SILENCE_S = 7  # after this long, the lasting connection counts as broken
RECONNECT_S = 0.6
PORT = 80
ETH_P_IP, ETH_P_ARP, ETH_P_IPV6 = 0x0800, 0x0806, 0x86DD
ECHO_REPLY, ECHO_REQUEST = 0, 8
ARP_REPLY, ND_SOLICITATION, ND_ADVERTISEMENT = 2, 135, 136


@dataclasses.dataclass
class Sample:
    at: float
    has_two_owners: bool
    server: str | None = None  # the host that accepted this tick's connection
    broke_connection: bool = False
    seconds: float = 0


def open_socket(host, *arguments):
    move_thread_to(host)
    sock = socket.socket(*arguments)
    sock.setblocking(False)
    return sock


def drain(receive):
    """Yield the results of a nonblocking call until it fails."""
    with contextlib.suppress(OSError):
        while True:
            yield receive()


class OwnerCounter:
    """Resolves the VIP from the router's port. No host has the sender's address, so the client's cache does not change."""

    def __init__(self, family):
        mac = bytes([2, 0, 0, 0, 0x0a, host_number(ROUTER)])
        self.sender, self.vip = (socket.inet_pton(family.number, family.address(host)) for host in ("x253", VIP))
        self.is_ipv4 = family.number == socket.AF_INET
        if self.is_ipv4:
            protocol, destination_mac = ETH_P_ARP, b"\xff" * 6
            self.request = struct.pack("!HHBBH6s4s6s4s", 1, 0x0800, 6, 4, 1, mac, self.sender, b"", self.vip)
        else:
            group = socket.inet_pton(socket.AF_INET6, "ff02::1:ff00:0")[:13] + self.vip[13:]
            protocol, destination_mac = ETH_P_IPV6, b"\x33\x33" + group[12:]
            self.request = self.solicitation(group, mac)
        self.destination = ("etha", protocol, 0, 0, destination_mac)
        self.sock = open_socket(ROUTER, socket.AF_PACKET, socket.SOCK_DGRAM)
        self.sock.bind(self.destination[:2])

    def solicitation(self, group, mac):
        """Return an IPv6 packet with a neighbor solicitation (RFC 4861, section 4.3)."""
        message = struct.pack("!B7x16sBB6s", ND_SOLICITATION, self.vip, 1, 1, mac)
        pseudo_header = struct.pack("!16s16sII", self.sender, group, len(message), socket.IPPROTO_ICMPV6)
        message = with_checksum(pseudo_header + message, len(pseudo_header) + 2)[len(pseudo_header):]
        return struct.pack("!IHBB16s16s", 6 << 28, len(message), socket.IPPROTO_ICMPV6, 255, self.sender, group) + message

    def is_answer(self, packet):
        if self.is_ipv4:
            return (packet[7], packet[14:18], packet[24:28]) == (ARP_REPLY, self.vip, self.sender)
        return (packet[40], packet[48:64], packet[24:40]) == (ND_ADVERTISEMENT, self.vip, self.sender)

    def poll(self):
        """Return how many hosts answered the previous request, and send the next one."""
        macs = {source[-1] for packet, source in drain(lambda: self.sock.recvfrom(128)) if self.is_answer(packet)}
        self.sock.sendto(self.request, self.destination)
        return len(macs)


class LastingConnection:
    """Exchanges a byte in every tick, and reconnects after a reset or a long silence."""

    def __init__(self, connect):
        self.connect = connect
        self.open()

    def open(self):
        self.sock, self.heard_at, self.is_established = self.connect(), time.monotonic(), False

    def is_alive(self):
        try:
            with contextlib.suppress(BlockingIOError):
                self.sock.send(b".")
                if self.sock.recv(1024):
                    self.heard_at, self.is_established = time.monotonic(), True
        except OSError:
            return False
        return time.monotonic() - self.heard_at < (SILENCE_S if self.is_established else RECONNECT_S)

    def poll(self):
        """Return True if an established connection has just broken."""
        if self.is_alive():
            return False
        was_established = self.is_established
        self.sock.close()
        self.open()
        return was_established


class Watcher:
    """Subclasses implement tick(), which adds a sample."""

    def __init__(self, family):
        self.family = family
        self.owner_counter = OwnerCounter(family)
        self.samples = []

    def watch(self, seconds):
        """Return the samples of this period, once their connections have had time to succeed."""
        deadline, first = time.monotonic() + seconds, len(self.samples)
        while time.monotonic() < deadline:
            self.tick()
        samples = self.samples[first:]
        for _ in range(CONNECT_TICKS - 1):
            self.tick()
        return samples

    def watch_until(self, what, condition):
        deadline = time.monotonic() + TIMEOUT_S
        while not condition():
            if time.monotonic() > deadline:
                raise TimeoutError(f"timed out after {TIMEOUT_S} s waiting until {what}")
            self.watch(TICK_S)

    def steady_server(self):
        """Return the host that has been the only owner, and has accepted every connection, for STEADY_TICKS."""
        recent = self.samples[-STEADY_TICKS - CONNECT_TICKS:-CONNECT_TICKS]
        servers = {None if sample.has_two_owners else sample.server for sample in recent}
        return servers.pop() if len(recent) == STEADY_TICKS and len(servers) == 1 else None


class Client(Watcher):
    def __init__(self, family):
        super().__init__(family)
        self.listeners = {host: open_socket(host, family.number) for host in HOSTS.values()}
        for listener in self.listeners.values():
            listener.bind(("", PORT))
            listener.listen()
        self.lasting = LastingConnection(self.connect)
        self.echoing = {}  # each host's end of the lasting connection
        self.connecting = collections.OrderedDict()  # the socket and sample of recent ticks, by the client's port

    def connect(self):
        sock = open_socket(CLIENT, self.family.number)
        sock.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
        sock.connect_ex((self.family.address(VIP), PORT))
        return sock

    def serve(self):
        for host, listener in self.listeners.items():
            for sock, (_, port, *_) in drain(listener.accept):
                if port in self.connecting:
                    self.connecting[port][1].server = host
                if port == self.lasting.sock.getsockname()[1]:
                    sock.setblocking(False)
                    self.echoing[host] = sock
                else:
                    sock.close()
        for sock in self.echoing.values():
            with contextlib.suppress(OSError):
                sock.send(sock.recv(1024))

    def tick(self):
        sample = Sample(time.monotonic(), self.owner_counter.poll() > 1)
        self.samples.append(sample)
        sock = self.connect()
        self.connecting[sock.getsockname()[1]] = sock, sample
        sample.broke_connection = self.lasting.poll()
        time.sleep(TICK_S)
        self.serve()
        if len(self.connecting) == CONNECT_TICKS:
            self.connecting.popitem(last=False)[1][0].close()
        sample.seconds = time.monotonic() - sample.at


class PingClient(Watcher):
    """Pings an IPv4 VIP, because a poll-mode port has no TCP. A reply's MAC address identifies the server."""

    def __init__(self, family):
        super().__init__(family)
        self.sender = open_socket(CLIENT, socket.AF_INET, socket.SOCK_RAW, socket.IPPROTO_ICMP)
        self.receiver = open_socket(CLIENT, socket.AF_PACKET, socket.SOCK_DGRAM)
        self.receiver.bind(("etha", ETH_P_IP))
        self.hosts = {host_number(host): host for host in HOSTS.values()}

    def tick(self):
        sample = Sample(time.monotonic(), self.owner_counter.poll() > 1)
        request = with_checksum(struct.pack("!B3xI", ECHO_REQUEST, len(self.samples)), 2)
        self.samples.append(sample)
        with contextlib.suppress(OSError):
            self.sender.sendto(request, (self.family.address(VIP), 0))
        time.sleep(TICK_S)
        for packet, source in drain(lambda: self.receiver.recvfrom(128)):
            number = int.from_bytes(packet[24:28], "big")
            is_recent = len(self.samples) - CONNECT_TICKS <= number < len(self.samples)
            if (packet[9], packet[20]) == (socket.IPPROTO_ICMP, ECHO_REPLY) and is_recent:
                self.samples[number].server = self.hosts[source[-1][-1]]
        sample.seconds = time.monotonic() - sample.at
