# SPDX-License-Identifier: BSD-3-Clause
"""The "Tables" section of lib/wire/WIRE.md. A dot is a pair of a version and a run."""
import struct

import wire
from wire import Record

SET, ADD, DELETE = 1, 2, 3
DEFAULT_QUOTA = 65536, 65536 * 128


def report(table, sent, echoed, history, transfer, next_frame, buffered):
    """`sent` is a run and a time. `echoed` is the same, and a delay."""
    head = struct.pack(">QIQIQ7I3B", table, *sent, *echoed, *DEFAULT_QUOTA, transfer, next_frame, 0, 0, 0, 1,
                       len(history))
    dots = b"".join(struct.pack(">QI", *dot) for dot in [(0, 0)] + history)
    return wire.record(Record.TABLE_REPORT, head + dots + buffered)


def leb128(number):
    return bytes([number]) if number < 0x80 else bytes([number & 0x7f | 0x80]) + leb128(number >> 7)


def entry(key, value, ttl_ms=None):
    ttl = b"" if ttl_ms is None else struct.pack(">I", ttl_ms)
    return bytes([len(key) | (0x40 if ttl else 0)]) + leb128(len(value)) + ttl + key + value


def data(transfer, number, operations):
    """Each operation is its type, a list of its dots, and its remaining bytes."""
    body, (last_version, last_run) = struct.pack(">II", transfer, number), (0, 0)
    for kind, dots, rest in operations:
        body += bytes([kind])
        for version, run in dots:
            body += leb128(4 * abs(version - last_version) + 2 * (version < last_version) + (run != last_run))
            body += struct.pack(">I", run) if run != last_run else b""
            last_version, last_run = version, run
        body += rest
    return wire.record(Record.TABLE_DATA, body)
