# SPDX-License-Identifier: BSD-3-Clause
"""Pings an address until killed, and prints the monotonic time of each reply: vip_client.py ADDRESS

ping(8) busy-waits at intervals below 10 ms, which would starve the processes under test.
"""
import contextlib
import select
import socket
import struct
import sys
import time

from observers import ICMP_ECHO, with_checksum

INTERVAL_S = 0.005
IP_HEADER_BYTES = 20
ICMP_ECHO_REPLY = 0
# The observers number their requests from 1, so their replies do not match.
REQUEST, REPLY = (with_checksum(struct.pack("!BBHI", kind, 0, 0, 1 << 31), 2) for kind in (ICMP_ECHO, ICMP_ECHO_REPLY))


def main(address):
    sock = socket.socket(socket.AF_INET, socket.SOCK_RAW | socket.SOCK_NONBLOCK, socket.IPPROTO_ICMP)
    while True:
        with contextlib.suppress(OSError):  # an unreachable address shows as a gap
            sock.sendto(REQUEST, (address, 0))
        due = time.monotonic() + INTERVAL_S
        while select.select([sock], [], [], max(due - time.monotonic(), 0))[0]:
            packet, (sender, _) = sock.recvfrom(64)
            if sender == address and packet[IP_HEADER_BYTES:] == REPLY:
                print(time.monotonic(), flush=True)


if __name__ == "__main__":
    main(sys.argv[1])
