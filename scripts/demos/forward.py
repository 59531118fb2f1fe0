#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Traffic source and sink for demo-forward. They use raw sockets because lab interfaces have no kernel addresses.

forward.py send INTERFACE MAC SERVICE     send 1,000 packets per second, varying the source port
forward.py watch INTERFACE SERVICE FILE   write the packet count and the last arrival time to FILE
"""
import socket
import struct
import sys
import time


def checksum(header):
    total = sum(struct.unpack("!10H", header))
    total = (total & 0xffff) + (total >> 16)
    return struct.pack("!H", ~(total + (total >> 16)) & 0xffff)


def send(interface, mac, service):
    out = socket.socket(socket.AF_PACKET, socket.SOCK_RAW)
    out.bind((interface, 0))
    ethernet = bytes.fromhex(mac.replace(":", "")) + out.getsockname()[4] + b"\x08\x00"
    # Bridge netfilter drops packets with an invalid IP checksum.
    ip = bytes.fromhex("4500001c0000000040110000") + socket.inet_aton("10.77.0.200") + socket.inet_aton(service)
    ip = ip[:10] + checksum(ip) + ip[12:]
    number = 0
    while True:
        number = (number + 1) % 60000
        out.send((ethernet + ip + struct.pack("!4H", 1024 + number, 9, 8, 0)).ljust(60, b"\0"))
        time.sleep(0.001)


def watch(interface, service, path):
    received = socket.socket(socket.AF_PACKET, socket.SOCK_RAW, socket.htons(0x0800))
    received.bind((interface, 0))
    count, address = 0, socket.inet_aton(service)
    with open(path, "wb", buffering=0) as file:
        while True:
            packet = received.recv(64)
            if packet[30:34] == address:
                count += 1
                file.seek(0)
                file.write(f"{count} {time.time_ns()}\n".encode())


{"send": send, "watch": watch}[sys.argv[1]](*sys.argv[2:])
