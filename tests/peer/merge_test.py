#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Checks that peer.py merges marked claims as lib/wire/WIRE.md specifies."""
import unittest

try:
    import wire
except ModuleNotFoundError as error:
    print(f"{error}; install python3-cryptography")
    raise SystemExit(77) from error
from peer import Peer
from wire import Status

FIRST, SECOND, SUSPECTED = wire.word(1000), wire.word(1001), wire.word(1001, 0, Status.SUSPECT)
OLD, NEW = ("192.0.2.1", wire.PORT), ("192.0.2.2", wire.PORT)


class MarkedClaim(unittest.TestCase):
    def run(self, result=None):
        with Peer("demo", "python", ("127.0.0.1", 0)) as self.peer:
            return super().run(result)

    def claim(self, word, address, mark=0):
        record = wire.alive(self.peer.cluster, "m", word, address)
        return record[:27] + bytes([mark]) + record[28:]

    def merge(self, *claim):
        """Returns the member's resulting word and address."""
        self.peer.merge(self.claim(*claim))
        member = self.peer.cluster.id_of("m")
        return self.peer.words[member], self.peer.claims[member].address

    def test_content_hash_ignores_mark(self):
        content_hash = self.peer.cluster.content_hash
        self.assertEqual(content_hash(self.claim(FIRST, OLD, 4)), content_hash(self.claim(FIRST, OLD)))

    def test_outdated_claim_is_suspicion_that_keeps_stored_contents(self):
        self.merge(FIRST, NEW)
        self.assertEqual(self.merge(FIRST, OLD, 4), (FIRST, NEW))
        self.assertEqual(self.merge(SECOND, OLD, 4), (SUSPECTED, NEW))

    def test_outdated_claim_is_relayed_with_mark_until_current_claim_arrives(self):
        member = self.peer.cluster.id_of("m")
        self.assertEqual(self.merge(SECOND, OLD, 4), (SUSPECTED, OLD))
        self.assertEqual(self.peer.relayed_claim(member), self.claim(SECOND, OLD, 4))
        self.assertEqual(self.merge(SECOND, NEW), (SUSPECTED, NEW))
        self.assertEqual(self.peer.relayed_claim(member), self.claim(SECOND, NEW))

    def test_departed_claim_does_not_add_live_member(self):
        for mark in (1, 2, 5, 6):
            self.peer.merge(self.claim(FIRST, OLD, mark))
        self.assertEqual(self.peer.live().keys(), {self.peer.id})


if __name__ == "__main__":
    unittest.main()
