# SPDX-License-Identifier: BSD-3-Clause
"""A switch with one link aggregation group: lag_switch.py lacp|static UPLINK MEMBER...

With lacp, it requests the short timeout of IEEE 802.1AX, and a member forwards only while its partner's LACPDUs are
current. With static, the members are ordinary ports, as active-backup needs: each forwards while it has a link, and
gets all broadcasts. It prints each LACPDU's arrival, and each change.
"""

import contextlib
import select
import socket
import struct
import sys
import time
from pathlib import Path

ETH_P_ALL = 3
SLOW_PROTOCOLS = bytes.fromhex("0180c2000002")
SYSTEM = bytes.fromhex("0200000000fe")
ACTOR = slice(18, 36)  # the sender's information in an LACPDU
STATE_AT = 14  # the state's offset in that information
ACTIVE_FAST_AGGREGATE, SYNC, COLLECT_DISTRIBUTE, EXPIRED = 0x07, 0x08, 0x30, 0x80
TIMEOUT_S = 3
TICK_S = 0.2


class Port:
    def __init__(self, number, name):
        self.number, self.name = number, name
        self.partner, self.expires, self.forwards = bytes(18), 0.0, False
        self.socket = socket.socket(socket.AF_PACKET, socket.SOCK_RAW, socket.htons(ETH_P_ALL))
        self.socket.bind((name, 0))

    def fileno(self):
        return self.socket.fileno()

    def send(self, frame):
        with contextlib.suppress(OSError):  # the link is down
            self.socket.send(frame)

    def receive(self):
        """Returns the next incoming frame, or None."""
        with contextlib.suppress(OSError):
            frame, address = self.socket.recvfrom(16384)
            if address[2] != socket.PACKET_OUTGOING:
                return frame
        return None

    def has_link(self):
        return Path(f"/sys/class/net/{self.name}/operstate").read_text().strip() != "down"

    def send_lacpdu(self, state):
        actor = struct.pack("!H6sHHHB3x", 1, SYSTEM, 1, 1, self.number, ACTIVE_FAST_AGGREGATE | state)
        tlvs = b"\x01\x14" + actor + b"\x02\x14" + self.partner + b"\x03\x10" + bytes(66)
        self.send(SLOW_PROTOCOLS + SYSTEM + b"\x88\x09\x01\x01" + tlvs)

    def tick(self, uses_lacp):
        forwards = self.has_link()
        if uses_lacp:
            is_current = time.monotonic() < self.expires
            forwards = forwards and is_current and bool(self.partner[STATE_AT] & SYNC)
            self.send_lacpdu((SYNC if is_current else EXPIRED) | (COLLECT_DISTRIBUTE if forwards else 0))
        if forwards != self.forwards:
            print(self.name, "forwards" if forwards else "blocks", flush=True)
        self.forwards = forwards


def main():
    uses_lacp = sys.argv[1] == "lacp"
    uplink, *members = (Port(number, name) for number, name in enumerate(sys.argv[2:]))
    learned, due = members[0], 0.0
    while True:
        if time.monotonic() >= due:
            due = time.monotonic() + TICK_S
            for member in members:
                member.tick(uses_lacp)
        for port in select.select([uplink, *members], [], [], TICK_S)[0]:
            frame = port.receive()
            if frame is None:
                continue
            if frame.startswith(SLOW_PROTOCOLS):
                port.partner, port.expires = frame[ACTOR], time.monotonic() + TIMEOUT_S
                print(port.name, "LACPDU", flush=True)
            elif port is uplink:
                learned = next((member for member in (learned, *members) if member.forwards), learned)
                is_flooded = not uses_lacp and frame[0] & 1
                for member in members if is_flooded else [learned]:
                    if member.forwards:
                        member.send(frame)
            elif port.forwards:
                learned = port
                uplink.send(frame)


if __name__ == "__main__":
    main()
