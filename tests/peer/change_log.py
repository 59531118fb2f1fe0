# SPDX-License-Identifier: BSD-3-Clause
"""The "Change logs" section of lib/wire/WIRE.md."""
import struct

import wire
from wire import Domain, Record

LAST = 0x04  # flag of a RANGE
ZONES, VIA = 0x02, 0x04  # flags of a RELAY
WANTS_ACK = 0x02  # flag of a STREAM
SIGNED, TAIL_BYTES = 1 << 63, 4 + wire.SIGNATURE_BYTES
HEAD = struct.Struct(">QIIQ")  # writer, run, sum, newest version
POSITION = struct.Struct(">QIQHH")  # writer, run, position, ranges, frame size
ENTRY = struct.Struct(">QIBH")  # word, digest, flags and key length, value length
RANGE_HEAD_BYTES = 52


class Entry:
    """A parsed STATE record."""

    def __init__(self, cluster, record):
        self.record, self.form = record, record[29]
        self.word = int.from_bytes(record[12:20], "big")
        self.version, self.is_deleted = self.word >> 2, self.word & 2 != 0
        self.ttl = record[30:34] if self.form & 0x40 else b""
        self.run, self.digest = struct.unpack_from(">II", record, 30 + len(self.ttl))
        self.tail = record[-TAIL_BYTES:] if record[1] else b""
        text = record[38 + len(self.ttl):len(record) - len(self.tail)]
        self.key, self.value = text[:self.form & 0x3f], text[self.form & 0x3f:]
        self.hash = 0 if self.is_deleted else cluster.hash(Domain.LOG_ENTRY, record[4:20] + record[29:30] + self.value)

    def in_range(self):
        head = ENTRY.pack(self.word | (SIGNED if self.tail else 0), self.digest, self.form, len(self.value))
        return head + self.ttl + self.key + self.value + self.tail


class Log:
    """One run of a writer's log. It keeps all tombstones."""

    def __init__(self, cluster, writer, run=0):
        self.cluster, self.writer, self.run = cluster, writer, run
        self.entries = {}  # by key

    def after(self, version):
        return sorted((entry for entry in self.entries.values() if entry.version > version), key=lambda entry: entry.version)

    def newest(self):
        return max((entry.version for entry in self.entries.values()), default=0)

    def sum(self, without=None):
        return sum(entry.hash for key, entry in self.entries.items() if key != without) & 0xffffffff

    def is_complete(self):
        return bool(self.entries) and self.after(0)[-1].digest == self.sum()

    def head(self):
        return HEAD.pack(self.writer, self.run, self.sum(), self.newest())

    def head_hash(self):
        version_hash = self.cluster.hash(Domain.VERSION, struct.pack(">QQ", self.writer, self.newest()))
        return version_hash + (self.run << 32 | self.after(0)[-1].digest) & wire.ALL_BITS

    def change(self, key, version, value, ttl_ms=0):
        """Returns the STATE record of the next change, without storing it."""
        def stamped(digest):
            stamp = struct.pack(">II", self.run, digest & 0xffffffff)
            return wire.item(self.cluster, Record.STATE, self.writer, key, version, value, ttl_ms, stamp)
        return stamped(self.sum(without=key) + Entry(self.cluster, stamped(0)).hash)

    def store(self, record):
        entry = Entry(self.cluster, record)
        self.entries[entry.key] = entry
        return record

    def range(self, after, flags, frame_bytes=wire.FRAME_BYTES):
        """Encodes the entries that fit in one frame. The log must be complete."""
        entries, through = b"", after
        for entry in self.after(after):
            if wire.HEADER_BYTES + RANGE_HEAD_BYTES + len(entries + entry.in_range()) > frame_bytes:
                break
            entries, through = entries + entry.in_range(), entry.version
        return wire.record(Record.RANGE, self.head() + struct.pack(">QQQ", self.newest(), after, through) + entries, flags)

    def store_range(self, data):
        """Stores the entries of a RANGE. Returns True if they reach the end of the sender's copy."""
        _, self.run, _, newest = HEAD.unpack_from(data, 4)
        rest = data[RANGE_HEAD_BYTES:]
        while rest:
            word, digest, form, value_bytes = ENTRY.unpack_from(rest)
            key_at, key_bytes = ENTRY.size + (4 if form & 0x40 else 0), form & 0x3f
            end = key_at + key_bytes + value_bytes + (TAIL_BYTES if word & SIGNED else 0)
            item_id = self.cluster.item_id(self.writer, rest[key_at:key_at + key_bytes])
            head = struct.pack(">QQQBB", item_id, word & ~SIGNED, self.writer, 0, form) + rest[ENTRY.size:key_at]
            self.store(wire.record(Record.STATE, head + struct.pack(">II", self.run, digest) + rest[key_at:end], word >> 63))
            rest = rest[end:]
        return self.newest() >= newest

    def request(self, position, ranges=1):
        return wire.record(Record.RANGE_REQUEST, POSITION.pack(self.writer, self.run, position, ranges, wire.FRAME_BYTES))

    def relay(self, after, end, hops=0, end_zone=None, root=None):
        """Encodes all entries after a version, for the subtree that ends at the member ID `end`."""
        flags = (ZONES if end_zone is not None else 0) | (VIA if root is not None else 0)
        head = struct.pack(">QIQQB", self.writer, self.run, after, end, hops)
        options = b"".join(struct.pack(">Q", value) for value in (end_zone, root) if value is not None)
        return wire.record(Record.RELAY, head + options + b"".join(entry.in_range() for entry in self.after(after)), flags)

    def audit(self, salt):
        """Encodes an AUDIT of the whole log."""
        x = salt
        for entry in self.after(0):
            if entry.is_deleted:
                continue
            x ^= entry.hash * 0x9e3779b97f4a7c15 & wire.ALL_BITS
            for factor in 0xff51afd7ed558ccd, 0xc4ceb9fe1a85ec53, 1:
                x = (x ^ x >> 33) * factor & wire.ALL_BITS
        return wire.record(Record.AUDIT, self.head() + struct.pack(">IIQQ", salt, x & 0xffffffff, 0, self.newest()))


def stream(flags=0):
    return wire.record(Record.STREAM, b"", flags)


def stream_ack(received, pause_us=0):
    return wire.record(Record.STREAM_ACK, struct.pack(">QI", received, pause_us))
