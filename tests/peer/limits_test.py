#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""A certified member sends each field of variable length at its limit, one above, and at the most that the wire allows.
The nodes run a hook, and clients follow their events and keys. Argument: the build directory."""
import itertools
import os
import struct
import sys
import time
import unittest

import change_log
import join_test
import wire
from join_test import Nodes, address, wait_for
from wire import Record, Type, record

DAY_MS = 86400 * 1000


class ReadNodes(Nodes):
    def certify(self, name):
        return *super().certify(name), "--hook.program=/bin/true", "--hook.events=all", "--protocol.bandwidth_limit=10000000"

    def form(self):
        super().form()
        for name, command in {"events": ("events", "--follow"), "watch": ("kv", "watch")}.items():
            self.start(name, self.build / "starling", "--socket", self.socket("n2"), "--json", *command)


class Limits(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.nodes = cls.enterClassContext(ReadNodes("AES-128-GCM", signs=True))
        cls.peer = cls.enterClassContext(cls.nodes.peer())
        cls.peer.join(address(1))
        cls.n1 = cls.peer.cluster.id_of("n1")
        wait_for("n1 has probed the peer", lambda: cls.peer.pings[cls.n1, True] > 1)

    def tearDown(self):
        """Checks that both nodes and their clients still work."""
        self.assert_forwarded(self.peer.write(self.id().encode()[-63:], b""), "watch", self.id()[-63:])
        for words in ("members", "--tags"), ("kv", "list", "--all"), ("info",):
            self.assertIsNotNone(self.nodes.query(1, *words), words)
        self.assertEqual([name for name, process in self.nodes.processes.items() if process.poll() is not None], [])

    def send(self, text, kind=Type.GOSSIP, to=None, **header):
        """Returns once n1 has read the frame."""
        self.peer.send(address(1), self.peer.frame(kind, text, **header), to)
        self.peer.ping(self.n1)

    def output(self, reader):
        return self.nodes.read_log(reader)

    def assert_forwarded(self, text, reader, shown):
        """Checks that n1 forwards the record, so that a client of n2 sees it."""
        wait_for(f"{reader} shows {shown}", lambda: self.send(text) or shown in self.output(reader))

    def assert_rejected(self, text, kind=Type.GOSSIP, to=None):
        def refused():
            """Signature verification parses items first, so it may be what counts a malformed one."""
            return self.nodes.dropped("RECORD_MALFORMED", "CLAIM_UNSIGNED")
        before = refused()
        self.send(text, kind, to)
        wait_for(f"n1 counts the refusal of {text[:60]}", lambda: refused() > before)

    def item(self, key, value, ttl_ms=0):
        """Returns a STATE record that does not become part of the peer's log."""
        return self.peer.signed(self.peer.log.change(key, wire.current_version(), value, ttl_ms))

    def event(self, name, payload=b"", ttl_ms=300000):
        return self.peer.signed(wire.event(self.peer.cluster, self.peer.id, 1, wire.current_version(), name, payload, ttl_ms))

    def test_events_beyond_limits_are_rejected(self):
        for length in 513, 560, 1016:
            self.assert_rejected(self.event(b"refused", b"p" * length))
        for length in 0, 64, 255:
            self.assert_rejected(self.event((b"refused" * 40)[:length]))
        for ttl_ms in 0, 300001, 2**32 - 1:
            self.assert_rejected(self.event(b"refused", ttl_ms=ttl_ms))
        self.assert_forwarded(self.event(b"e" * 63, b"p" * 512), "events", "p" * 512)
        self.assertNotIn('"refused', self.output("events"))

    def test_kv_items_beyond_limits_are_rejected(self):
        longest = wire.FRAME_BYTES - 120 - len(self.item(b"refused", b""))
        for key, length in (b"refused", longest + 1), (b"r", 1025), (b"r", 1061), (b"tag/refused\xff", 0), (b"tag/refused\n", 0):
            self.assert_rejected(self.item(key, b"v" * length))
        for ttl_ms in 24 * DAY_MS + 1, 2**32 - 1:
            self.assert_rejected(self.item(b"refused", b"", ttl_ms))
        reserved_flag = bytearray(self.peer.log.change(b"refused", 1, b"v" * 200))
        reserved_flag[29] |= 0x80
        self.assert_rejected(self.peer.signed(bytes(reserved_flag)))
        self.assert_forwarded(self.peer.write(b"longest", b"l" * longest), "watch", "l" * longest)
        self.assert_forwarded(self.peer.write(b"tag/v", b"v" * longest), "watch", "v" * longest)
        self.assert_forwarded(self.peer.write(b"k" * 63, b"v", 24 * DAY_MS), "watch", "k" * 63)
        self.assertNotIn('"refused', self.output("watch"))

    def test_messages_beyond_limits_are_rejected(self):
        def message(payload, topic=b""):
            return wire.user_message(self.n1, self.peer.words[self.n1] >> 24, payload, topic)
        self.assert_rejected(message(b"m" * 513), to=self.n1)
        self.assert_rejected(message(b"", b"t" * 64), to=self.n1)

    def test_an_item_id_cannot_be_reused_for_another_key(self):
        first = self.peer.write(b"first", b"")
        self.assert_forwarded(first, "watch", "first")
        other = self.peer.log.change(b"other", wire.current_version(), b"")
        self.assert_rejected(self.peer.signed(other[:4] + first[4:12] + other[12:]))

    def test_maintenance_with_invalid_ttl_is_rejected(self):
        for ttl_ms in 0, DAY_MS + 1, 23 * DAY_MS:
            self.assert_rejected(self.item(b"starling/service", b"maintenance", ttl_ms))
        self.assert_forwarded(self.peer.write(b"starling/service", b"maintenance", DAY_MS), "events", "maintenance")
        self.assert_forwarded(self.peer.write(b"starling/service", b"serving"), "events", "serving")

    def test_log_records_beyond_limits_are_rejected(self):
        def pushed(key, value, ttl_ms=0):
            log = change_log.Log(self.peer.cluster, self.peer.id, self.peer.log.run)
            log.store(self.item(key, value, ttl_ms))
            return change_log.stream() + log.relay(log.newest() - 1, self.n1)
        short_records = (record(kind, bytes(11)) for kind in range(Record.RANGE, Record.AUDIT + 1))
        for text in (pushed(b"", b"v"), pushed(b"", None), pushed(b"refused", b"", 24 * DAY_MS + 1), *short_records):
            self.assert_rejected(text, Type.LOG, self.n1)
        self.assertNotIn('"refused', self.output("watch"))

    def test_claims_with_invalid_name_or_zone_length_are_rejected(self):
        def claim(name, zone, fields):
            cluster, key, now_s = self.peer.cluster, self.peer.node_key, int(time.time())
            head = struct.pack(">QQHHBBBx4B", cluster.id_of(name), self.peer.word, wire.PORT, 0, len(name), len(zone),
                               len(fields), 10, 77, 0, 100)
            certificate = wire.certify(cluster, self.nodes.authority(), key.public, name, zone, now_s - 60, now_s + 3600)
            return wire.sign(cluster, key, record(Record.ALIVE, head + name.encode() + zone.encode() + fields), certificate)
        for name, zone in (0, 1), (64, 1), (255, 1), (1, 64), (1, 255):
            self.assert_rejected(claim("r" * name, "z" * zone, wire.field(100)))
        for kind in range(1, 8):
            self.assert_forwarded(claim(str(kind) * 63, "z" * 63, wire.field(kind, b"\xfd" * 253)), "events", str(kind) * 63)

    def test_nodes_survive_other_records_at_and_beyond_limits(self):
        """Sends records that have no visible effect. tearDown() checks that the nodes survive them."""
        for count in 8, 9, 90:
            self.send(b"".join(record(129, struct.pack(">Q", zone + 1)) for zone in range(count)))
        for length in 276, 277, 1160:
            self.send(record(200, struct.pack(">QQ", length, 1).ljust(length - 4, b"p")))
        for kind, store, count in itertools.product((135, 136), (1, 2, 3, 255), (32, 33, 190)):
            self.send(record(kind, struct.pack("B3x", store) + os.urandom(6 * count)))
        for kind, depth, bits, count in itertools.product(range(130, 134), (24, 25, 255), (0, 8, 9), (256, 257)):
            digests = record(kind, struct.pack(">BB6x", depth, bits) + os.urandom(4 * count))
            self.send(wire.SYNC_BODY.pack(0, wire.ALL_BITS, 7, 2**32 - 1, 2**32 - 1) + digests, Type.SYNC_REQUEST, probe=5)
        for depth, form, count in itertools.product((24, 33, 255), range(4), (8, 9, 63)):
            buckets = record(138, struct.pack(">B9xB", depth, form << 6 | count) + b"\xfc" * 1024)
            self.send(wire.SYNC_BODY.pack(0, wire.ALL_BITS, 7, 2**32 - 1, 0x100ffff) + buckets, Type.STATE_REQUEST, probe=5)
        for instance_id, (count, duration_ms) in enumerate(itertools.product((90, 91, 92), (4000, 4001, 65535))):
            groups = [wire.group_id(self.peer.cluster, f"g{number}") for number in range(count)]
            self.send(wire.ask(self.n1, instance_id, 1, 1, duration_ms, [self.n1], range(96), groups), to=self.n1)
            self.send(wire.handover(self.n1, instance_id, groups), to=self.n1)
        for length in 1232, 1233, 8953, 65507:
            self.send(wire.pad(length - wire.HEADER_BYTES))


if __name__ == "__main__":
    join_test.BUILD = sys.argv[1]
    unittest.main(argv=sys.argv[:1] + sys.argv[2:])
