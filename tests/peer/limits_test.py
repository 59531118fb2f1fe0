#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""A certified member sends each field of variable length at its limit, one above, and at the most that the wire allows.
The nodes run a hook, and clients follow their events and keys. Arguments: starlingd, starling."""
import itertools
import os
import struct
import sys
import time
import unittest

import join_test
import wire
from join_test import Nodes, address, wait_for
from wire import Record, Type, record

DAY_MS = 86400 * 1000


class ReadNodes(Nodes):
    def certify(self, name):
        return *super().certify(name), "--hook.program=/bin/true", "--hook.events=all", "--protocol.byte_cap=10000000"

    def form(self):
        super().form()
        for command in ("events", "--follow"), ("watch",):
            self.start("starling", "--socket", self.path / "n2.sock", "--json", *command, name=command[0])


class Limits(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.nodes = cls.enterClassContext(ReadNodes("AES-128-GCM", signs=True))
        cls.peer = cls.enterClassContext(cls.nodes.peer())
        cls.peer.join(address(1))
        cls.n1 = cls.peer.cluster.id_of("n1")
        wait_for("n1 has probed the peer", lambda: cls.peer.pings[cls.n1, True] > 1)

    def tearDown(self):
        """Both nodes and their readers still work."""
        self.passes(self.item(self.id().encode()[-63:], b""), "watch", self.id()[-63:])
        for words in ("members", "--tags"), ("state", "--all"), ("info",):
            self.assertIsNotNone(self.nodes.ask(1, *words), words)
        self.assertEqual([name for name, process in self.nodes.processes.items() if process.poll() is not None], [])

    def send(self, text, kind=Type.GOSSIP, to=None, **header):
        """Returns once n1 has read the frame."""
        self.peer.send(address(1), self.peer.frame(kind, text, **header), to)
        self.peer.ping(self.n1)

    def output(self, reader):
        return (self.nodes.path / f"{reader}.log").read_text()

    def passes(self, text, reader, shown):
        """n1 passes the record on, so that a reader at n2 shows it."""
        wait_for(f"{reader} shows {shown}", lambda: self.send(text) or shown in self.output(reader))

    def is_refused(self, text):
        before = self.nodes.dropped("RECORD_MALFORMED")
        self.send(text)
        wait_for(f"n1 counts the refusal of {text[:60]}", lambda: self.nodes.dropped("RECORD_MALFORMED") > before)

    def item(self, key, value, ttl_ms=0):
        peer = self.peer
        return peer.signed(wire.item(peer.cluster, Record.STATE, peer.id, key, time.time_ns() // 1000, value, ttl_ms))

    def event(self, name, payload=b"", ttl_ms=300000):
        return self.peer.signed(wire.event(self.peer.cluster, self.peer.id, 1, time.time_ns() // 1000, name, payload, ttl_ms))

    def test_events(self):
        for length in 513, 560, 1016:
            self.is_refused(self.event(b"refused", b"p" * length))
        for length in 0, 64, 255:
            self.is_refused(self.event((b"refused" * 40)[:length]))
        for ttl_ms in 0, 300001, 2**32 - 1:
            self.is_refused(self.event(b"refused", ttl_ms=ttl_ms))
        self.passes(self.event(b"e" * 63, b"p" * 512), "events", "p" * 512)
        self.assertNotIn('"refused', self.output("events"))


if __name__ == "__main__":
    join_test.PROGRAMS = sys.argv[1:3]
    unittest.main(argv=sys.argv[:1] + sys.argv[3:])
