# SPDX-License-Identifier: BSD-3-Clause
"""Threads that observe the cluster from the outside for the whole run."""
import contextlib
import ctypes
import http.client
import itertools
import os
import socket
import struct
import time
from pathlib import Path

from lab import start_thread
from topology import DAEMONS, NODES, ROUTER, SWITCH, VIPS, address, host_number

PING_INTERVAL_S = 0.05
HTTP_INTERVAL_S = 0.05
HTTP_TIMEOUT_S = 0.2
TICK_S = 0.5
STALL_S = 0.2  # a larger scheduling delay puts the protocol's timers at risk
ETH_P_IP = 0x0800
ICMP_ECHO = 8
NODE_BY_NUMBER = {host_number(node): node for node in NODES}


def move_thread_to(host):
    with open(f"/run/netns/{host}") as namespace:
        if ctypes.CDLL(None, use_errno=True).setns(namespace.fileno(), 0) != 0:
            raise OSError(ctypes.get_errno(), f"cannot enter the network namespace of {host}")


def with_checksum(data, offset):
    """Insert the Internet checksum (RFC 1071). A one's complement sum is a remainder modulo 0xffff."""
    checksum = -int.from_bytes(data, "big") % 0xffff
    return data[:offset] + struct.pack("!H", checksum) + data[offset + 2:]


def ping(sock, vip, sequence):
    """Return the nodes that reply to one echo request. It is an Ethernet broadcast, so ARP cannot hide a second owner."""
    source, target = socket.inet_aton(address(ROUTER, vip.plane)), socket.inet_aton(vip.address)
    header = with_checksum(struct.pack("!BBHIBBH4s4s", 0x45, 0, 28, 0, 64, socket.IPPROTO_ICMP, 0, source, target), 10)
    echo = with_checksum(struct.pack("!BBHI", ICMP_ECHO, 0, 0, sequence), 2)
    sock.sendto(header + echo, (f"eth{vip.plane}", ETH_P_IP, 0, 0, b"\xff" * 6))
    time.sleep(PING_INTERVAL_S)
    responders = set()
    with contextlib.suppress(BlockingIOError):
        while True:
            packet, (*_, mac) = sock.recvfrom(64)
            if packet[9] == socket.IPPROTO_ICMP and packet[12:16] == target and packet[24:28] == echo[4:]:
                responders.add(NODE_BY_NUMBER[mac[-1]])
    return sorted(responders)


def observe_vip(history, name):
    move_thread_to(ROUTER)
    sock = socket.socket(socket.AF_PACKET, socket.SOCK_DGRAM | socket.SOCK_NONBLOCK)
    sock.bind((f"eth{VIPS[name].plane}", ETH_P_IP))
    previous = None
    for sequence in itertools.count(1):
        owners = ping(sock, VIPS[name], sequence)
        if owners != previous:
            history.record("vip", vip=name, owners=owners)
        previous = owners


def fetch(vip):
    """Return the node that answers a request on a new connection, or None."""
    with contextlib.closing(http.client.HTTPConnection(vip.address, timeout=HTTP_TIMEOUT_S)) as connection:
        try:
            connection.request("GET", "/")
            return connection.getresponse().read().decode()
        except (OSError, http.client.HTTPException):
            return None


def observe_http(history, name):
    """Act as an ordinary client, which depends on its ARP cache and on the owner's service."""
    move_thread_to(ROUTER)
    previous = ""
    while True:
        server = fetch(VIPS[name])
        if server != previous:
            history.record("http", vip=name, server=server)
        previous = server
        time.sleep(HTTP_INTERVAL_S)


def observe_alarms(node):
    previous = {}
    while True:
        alarms = node.alarms()
        if alarms.keys() != previous.keys():
            node.record("alarms", alarms=alarms)
        previous = alarms
        time.sleep(1)


def read_sent_bytes():
    """Return what each node has sent, which is what its switch ports have received."""
    rows = [line.replace(":", " ").split() for line in Path("/proc/thread-self/net/dev").read_text().splitlines()]
    return {node: sum(int(row[1]) for row in rows if row[0][1:] == node) for node in NODES}


def observe_traffic(history):
    move_thread_to(SWITCH)
    while True:
        began, before = history.now(), read_sent_bytes()
        time.sleep(2)
        after, elapsed = read_sent_bytes(), history.now() - began
        history.record("traffic", bytes_per_s={node: round((after[node] - before[node]) / elapsed) for node in NODES})


def observe_stalls(history):
    previous = history.now()
    while True:
        time.sleep(STALL_S / 4)
        now = history.now()
        if now - previous > STALL_S * 5 / 4:
            history.record("stall", seconds=round(now - previous, 3), load=os.getloadavg()[0])
        previous = now


def tick(history):
    """Drive the rules that have a deadline."""
    while True:
        time.sleep(TICK_S)
        history.record("tick")


def start_observers(history, nodes):
    for name in VIPS:
        start_thread(observe_vip, history, name)
        start_thread(observe_http, history, name)
    for name in DAEMONS:
        start_thread(observe_alarms, nodes[name])
    for observer in observe_traffic, observe_stalls, tick:
        start_thread(observer, history)
