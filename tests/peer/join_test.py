#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""peer.py as a member among real nodes, in a network namespace that ends with this process. Argument: the build directory."""
import json
import os
import pathlib
import struct
import subprocess
import sys
import time
import unittest

import change_log
import wire
from peer import Peer
from wire import Record, Type

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "lab"))
from web_cluster import Cluster, run, wait_for  # noqa: E402

NAME = "peers"  # cluster name
NUMBERS = (1, 2)
PINGS = 10  # PINGs required from each node to show that membership is stable


def address(number):
    return f"10.77.0.{number}", wire.PORT


class Nodes(Cluster):
    """Two UDP nodes, with 10.77.0.9 reserved for a peer. With `signs`, an authority certifies all three."""

    def __init__(self, suite, signs):
        super().__init__(BUILD)
        self.suite, self.signs = suite, signs

    def form(self):
        for number in (*NUMBERS, 9):
            run("ip", "address", "add", f"10.77.0.{number}/24", "dev", "eth1")
        (self.directory / "keys").write_text(f"# made by the test\n{self.suite} {os.urandom(32).hex()}\n")
        (self.directory / "keys").chmod(0o600)
        run(self.build / "starling", "cert", "init-authority", self.directory / "ca")
        for number in NUMBERS:
            name = f"n{number}"
            self.start_daemon(name, f"--node.name={name}", f"--cluster.name={NAME}", "--cluster.profile=lan",
                              "--protocol.max_pause=2s", "--port.device=udp:eth1", f"--port.address=10.77.0.{number}/24",
                              "--join.seeds=10.77.0.1", f"--authority.cache_file={self.directory}/{name}.facts", "--eal.memory=64MiB",
                              *(self.certify(name) if self.signs else ()))
        wait_for("both nodes are members", lambda: self.statuses("n1") == self.statuses("n2") == ["alive", "alive"])

    def certify(self, name):
        """Issues a certificate and returns the daemon options that use it."""
        key, certificate = self.directory / f"{name}.key", self.directory / f"{name}.cert"
        public = json.loads(run(self.build / "starling", "cert", "keygen", key, "--json"))["key"]
        run(self.build / "starling", "cert", "sign", certificate, "--authority", self.directory / "ca", "--cluster", NAME,
            "--name", name, "--key", public)
        return ("--security.signing=on", f"--security.node_key_file={key}", f"--security.cert_file={certificate}",
                f"--security.authority_key_file={self.directory}/ca.pub")

    def authority(self):
        return wire.SigningKey(bytes.fromhex(wire.read_credential((self.directory / "ca").read_text())["private"]))

    def peer(self, **more):
        if self.signs:
            key, now_s = wire.SigningKey(os.urandom(32)), int(time.time())
            certificate = wire.certify(wire.Cluster(NAME), self.authority(), key.public, "python", "", now_s - 60, now_s + 3600)
            more |= {"node_key": key, "certificate": certificate, "authorities": [self.authority().public]}
        return Peer(NAME, "python", address(9), wire.read_keys((self.directory / "keys").read_text()), **more)

    def query(self, number, *words):
        """Runs a CLI command and returns its JSON output, or None on failure."""
        try:
            return json.loads(self.run_cli(f"n{number}", "--json", *words))
        except subprocess.CalledProcessError:
            return None

    def statuses(self, name):
        """Returns a member's status as seen by each node."""
        replies = (self.query(number, "members") or {"members": []} for number in NUMBERS)
        return [next((one["status"] for one in response["members"] if one["name"] == name), None) for response in replies]

    def dropped(self, *reasons):
        return sum(one["count"] for one in self.query(1, "stats", "--interval", "100ms")["drops"] if one["reason"] in reasons)


class Member(unittest.TestCase):
    def join(self, suite, signs, **more):
        nodes = self.enterContext(Nodes(suite, signs))
        peer = self.enterContext(nodes.peer(**more))
        peer.join(address(1))
        self.assertEqual({claim.name for claim in peer.claims.values()}, {"n1", "n2"})
        wait_for("both nodes hold the peer alive", lambda: nodes.statuses("python") == ["alive", "alive"])
        return nodes, peer

    def expect_to_stay(self, nodes, peer):
        """Checks that the peer stays alive. A node probes with the pair key only after accepting a reply under
        it."""
        before = peer.pings.copy()
        wait_for("each node has probed the peer", lambda: all(
            peer.pings[member, nodes.signs] >= before[member, nodes.signs] + PINGS for member in peer.claims))
        self.assertEqual(nodes.statuses("python"), ["alive", "alive"])
        self.assertEqual(peer.word & 0xffffff, 0, f"it was accused; refused: {peer.refused}, PINGs: {peer.pings}")
        for member in peer.claims:
            wait_for("the views are equal", lambda member=member: peer.ping(member).view_hash == peer.view_hash())
            self.assertEqual(peer.ping(member).is_of_pair, nodes.signs)

    def test_peer_joins_and_leaves_encrypted_cluster(self):
        nodes, peer = self.join("ChaCha20-Poly1305", signs=False)
        self.expect_to_stay(nodes, peer)
        peer.leave()
        wait_for("the peer has left", lambda: nodes.statuses("python") == ["left", "left"])

    def test_peer_joins_signing_cluster_and_its_signatures_are_accepted(self):
        nodes, peer = self.join("AES-128-GCM", signs=True)
        self.expect_to_stay(nodes, peer)
        now_us = time.time_ns() // 1000
        peer.broadcast(peer.write(b"load", b"-300", 600000))
        wait_for("n2 reads the peer's state", lambda: "-300" in json.dumps(nodes.query(2, "kv", "get", "python", "load")))
        peer.broadcast(wire.policy(peer.cluster, nodes.authority(), b"member/python", now_us // 10**6, 1))
        wait_for("the peer is revoked", lambda: nodes.statuses("python") == ["revoked", "revoked"])

    def test_crash_notice_is_accepted_and_relayed(self):
        nodes, peer = self.join("AES-128-GCM", signs=True)
        notice = peer.frame(Type.GOSSIP, peer.signed(wire.crash_notice(peer.id, peer.word)), lane=wire.CRASH_NOTICE_LANE)
        self.expect_to_stay(nodes, peer)
        peer.send(address(1), notice)
        wait_for("both nodes report the death", lambda: all(
            "its own crash notice" in nodes.read_log(f"n{number}") for number in NUMBERS))

    def test_nodes_pull_acknowledge_relay_and_audit_the_log_of_the_peer(self):
        nodes, peer = self.join("AES-128-GCM", signs=True)
        self.expect_to_stay(nodes, peer)
        n1, n2 = map(peer.cluster.id_of, ("n1", "n2"))
        for number in range(30):
            peer.write(b"key%d" % number, b"%d" % number)
        newest = peer.write(b"key0", None)
        wait_for("n2 pulls the log", lambda: peer.broadcast(newest) or peer.read_log(n2, peer.id).is_complete())
        wait_for("n1 pulls the log", lambda: peer.read_log(n1, peer.id).head() == peer.log.head())

        position = peer.log.newest()
        peer.write(b"pushed", b"value", 600000)
        ack = peer.request_log(n1, change_log.stream(change_log.WANTS_ACK) + peer.log.relay(position, n1))
        self.assertEqual(ack, change_log.stream_ack(1))
        wait_for("n2 gets the change from n1", lambda: peer.read_log(n2, peer.id).head() == peer.log.head())
        for entry in peer.read_log(n2, peer.id).after(0):
            wire.verify_record(peer.cluster, peer.node_key.public, entry.record)

        seen = []
        peer.watch = lambda frame, _: seen.extend(frame.records())
        wait_for("an audit has the expected hash", lambda: any(
            one == peer.log.audit(int.from_bytes(one[28:32], "big")) for one in seen if one[0] == Record.AUDIT))

    def test_old_counter_gets_reply_with_highest_accepted_counter(self):
        _, peer = self.join("AES-256-GCM", signs=False)
        n1, replies = peer.cluster.id_of("n1"), []
        peer.watch = lambda frame, _: replies.append(frame.text) if frame.type == Type.OLD_COUNTER else None
        ping = peer.frame(Type.PING, wire.PROBE_BODY.pack(n1, peer.id, 0), lane=5)
        wait_for("n1 answers the replay", lambda: peer.send(address(1), ping) or replies)
        self.assertEqual(replies[0], struct.pack(">QQ", peer.id, 5 << 56 | ping.counter))

    def test_future_protocol_extensions_are_tolerated(self):
        """Covers each extension point in WIRE.md."""
        fields = wire.field(2, b"\x07") + wire.field(105, os.urandom(32)) + wire.field(106, os.urandom(81))
        self.assertEqual(len(fields), 120)
        nodes, peer = self.join("AES-128-GCM", signs=True, fields=fields)
        self.assertIn(peer.claim(), peer.pull(address(2), peer.id, peer.id), "the fields are passed on")
        n1 = peer.cluster.id_of("n1")
        body = wire.PROBE_BODY.pack(n1, peer.id, 0)
        for reason, header in (("KEY_UNKNOWN", {"suite": 4}), ("KEY_UNKNOWN", {"suite": 5}), ("WIRE_FLAGS", {"flags": 1})):
            before = nodes.dropped(reason)
            peer.send(address(1), peer.frame(Type.PING, body, **header))
            wait_for(f"n1 counts {header}", lambda reason=reason, before=before: nodes.dropped(reason) == before + 1)
        peer.send(address(1), peer.frame(13, os.urandom(64)), n1)
        wait_for("n1 counts the frame of a key exchange", lambda: nodes.dropped("WIRE_TYPE") == 1)
        notice = struct.pack(">QQ", peer.id, peer.word)
        peer.request(address(1), Type.PING, body + wire.record(191, notice) + wire.record(193, notice), n1)
        self.expect_to_stay(nodes, peer)


if __name__ == "__main__":
    BUILD = sys.argv[1]
    unittest.main(argv=sys.argv[:1] + sys.argv[2:])
