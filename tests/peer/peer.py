# SPDX-License-Identifier: BSD-3-Clause
"""A member that implements the "Node behavior" section of lib/wire/WIRE.md, and little more: it joins, keeps a view, answers
and refutes, and serves its own keys. It neither probes nor gossips, and it accepts each accusation that it can verify.

Tests may also attack with it: `frame()` makes any frame, `send()` seals it, and `watch` sees all that opens.

    with Peer("demo", "python", ("10.77.0.9", wire.PORT), wire.read_keys(text)) as peer:
        peer.join(("10.77.0.1", wire.PORT))
"""
import collections
import secrets
import select
import socket
import struct
import threading
import time

import change_log
import wire
from wire import Record, Status, Type

AWAIT_SECONDS = 60  # generous, because nothing here checks speed
RETRY_SECONDS = 0.2


class Peer:
    """A context manager that receives and replies on a background thread. Other threads may send requests."""

    def __init__(self, cluster, name, address, keys=(), node_key=None, certificate=b"", authorities=(), fields=b""):
        """`keys` is empty for an unencrypted cluster. `node_key` is a wire.SigningKey if members sign."""
        self.cluster, self.name, self.address, self.fields = wire.Cluster(cluster), name, address, fields
        self.keys, self.node_key, self.certificate, self.authorities = keys, node_key, certificate, authorities
        self.id = self.cluster.id_of(name)
        started_s = int(time.time())
        self.word, self.counter, self.salt = wire.word(started_s), started_s << 24, secrets.randbits(64)
        self.log = change_log.Log(self.cluster, self.id, secrets.randbits(32) or 1)
        self.has_joined = False
        self.claims, self.words = {}, {}  # of the other members, by id
        self.newest = {}  # the greatest counter accepted, by sender and lane
        self.replies = {}  # replies to pending requests, by probe number
        self.pings = collections.Counter()  # PINGs acknowledged, by (sender, used the pair key)
        self.refused = collections.Counter()  # frames and records, by reason
        self.watch = lambda frame, source: None
        self.changed = threading.Condition()  # guards all of the above
        self.socket = socket.socket(socket.AF_INET6 if ":" in address[0] else socket.AF_INET, socket.SOCK_DGRAM)
        self.socket.bind(address)
        self.stop, self.stopped = socket.socketpair()
        self.thread = threading.Thread(target=self.serve)

    def __enter__(self):
        self.thread.start()
        return self

    def __exit__(self, *error):
        self.stop.close()
        self.thread.join()
        self.stopped.close()
        self.socket.close()

    # ---- the view ----

    def signed(self, record):
        return wire.sign(self.cluster, self.node_key, record, self.certificate) if self.node_key else record

    def claim(self):
        return self.signed(wire.alive(self.cluster, self.name, self.word, self.address, fields=self.fields))

    def live(self):
        """Returns {ID: state word} for all live members, including this one."""
        with self.changed:
            return {member: word for member, word in self.words.items() if word & 3 <= Status.SUSPECT} | {self.id: self.word}

    def view_hash(self):
        own = wire.alive(self.cluster, self.name, self.word, self.address, fields=self.fields)
        return sum(self.cluster.item_hash(own if member == self.id else self.claims[member].record, word)
                   for member, word in self.live().items()) & wire.ALL_BITS

    def pair_secret(self, member):
        claim = self.claims.get(member)
        return self.node_key.pair_secret(self.id, member, claim.public) if self.node_key and claim else None

    def merge(self, record):
        """Merges a claim or an accusation into the view. Raises wire.Refused."""
        member, word = struct.unpack_from(">QQ", record, 4)
        if member == self.id:
            self.refute(word)
        elif record[0] == Record.ALIVE and record[wire.MARK_AT]:
            self.merge_marked_claim(record, member, word)
        elif record[0] == Record.ALIVE and self.supersedes(record, member, word):
            self.merge_claim(wire.Claim.read(record))
        elif member in self.words and word > self.words[member]:
            author = self.claims.get(member if record[0] == Record.LEFT else int.from_bytes(record[20:28], "big"))
            if self.node_key and not author:
                raise wire.Refused("its author is not known")
            if self.node_key:
                wire.verify_record(self.cluster, author.public, record)
            self.words[member] = word

    def merge_marked_claim(self, record, member, word):
        """Treats an outdated claim as a suspicion. This peer never requests the claims of departed members."""
        if record[wire.MARK_AT] != wire.MARK_OUTDATED or record[1] or self.node_key or word <= self.words.get(member, 0):
            return
        if member not in self.claims:
            self.merge_claim(wire.Claim.read(record))
        self.words[member] = word | Status.SUSPECT

    def is_outdated(self, member):
        claim = self.claims[member]
        return claim.record[wire.MARK_AT] == wire.MARK_OUTDATED or claim.word < self.words[member] & ~3

    def relayed_claim(self, member):
        record = bytearray(self.claims[member].record)
        if self.is_outdated(member) and not record[1]:
            struct.pack_into(">Q", record, 12, self.words[member] & ~3)
            record[wire.MARK_AT] = wire.MARK_OUTDATED
        return bytes(record)

    def supersedes(self, claim, member, word):
        """The greater incarnation wins, then a current claim, and then the greater content hash."""
        if word != self.words.get(member, 0) & ~3:
            return word > self.words.get(member, 0)
        if self.is_outdated(member):
            return True
        return self.cluster.content_hash(claim) > self.cluster.content_hash(self.claims[member].record)

    def merge_claim(self, claim):
        if claim.id != self.cluster.id_of(claim.name):
            raise wire.Refused("not the name's id")
        if self.node_key:
            claim.verify(self.cluster, self.authorities, time.time())
            if not self.authorities and self.claims.get(claim.id, claim).public != claim.public:
                raise wire.Refused("not the first key seen")
        self.claims[claim.id], self.words[claim.id] = claim, max(claim.word, self.words.get(claim.id, 0))

    def refute(self, word):
        if word > self.word:
            self.word = (word | 3) + 1
            self.broadcast(self.claim())

    # ---- sending ----

    def frame(self, kind, text, **header):
        """Builds this member's next frame. `header` overrides fields of wire.Frame."""
        with self.changed:
            self.counter += 1
            usual = {"cluster": self.cluster.id, "sender": self.id, "salt": self.salt, "counter": self.counter,
                     "view_hash": self.view_hash(), "unsettled": 0 if self.has_joined else wire.JOINING}
            if kind in (Type.GOSSIP, Type.PULL):
                usual["probe"] = int(time.time())
            return wire.Frame(kind, text=text, **usual | header)

    def send(self, address, frame, to=None):
        """Sends a frame, encrypted for member `to` if a pairwise secret exists."""
        self.socket.sendto(frame.write(self.keys[0] if self.keys else None, to and self.pair_secret(to)), address)

    def broadcast(self, records):
        with self.changed:
            for member in self.live().keys() - {self.id}:
                self.send(self.claims[member].address, self.frame(Type.GOSSIP, records))

    def request(self, address, kind, text, to=None):
        """Retransmits a request until a reply arrives, and returns the reply."""
        end = time.monotonic() + AWAIT_SECONDS
        with self.changed:
            while time.monotonic() < end:
                number = secrets.randbits(31) | 1
                self.replies[number] = None
                self.send(address, self.frame(kind, text, probe=number), to)
                self.changed.wait_for(lambda number=number: self.replies[number], RETRY_SECONDS)
                if reply := self.replies.pop(number):
                    return reply
        raise TimeoutError(f"{address} does not answer")

    def ping(self, member):
        return self.request(self.claims[member].address, Type.PING, wire.PROBE_BODY.pack(member, self.id, self.words[member]), member)

    def pull(self, address, first=0, last=wire.ALL_BITS):
        """Fetches a member's records for an ID range, merges them, and returns them."""
        records = []
        while first <= last:
            body = wire.SYNC_BODY.pack(first, last, 0, len(self.live()), 0)
            reply = self.request(address, Type.SYNC_REQUEST, body + wire.pad(wire.FRAME_BYTES - wire.HEADER_BYTES - len(body)))
            records += reply.records()
            first = wire.SYNC_BODY.unpack_from(reply.text)[1] + 1
        return records

    def join(self, seed):
        self.pull(seed)
        self.has_joined = True
        self.broadcast(self.claim())

    def leave(self):
        with self.changed:
            self.word |= Status.LEFT
            self.broadcast(self.signed(wire.left(self.id, self.word)))

    # ---- key-value state ----

    def write(self, key, value, ttl_ms=0):
        """Appends a change to this member's log, and returns its STATE record without sending it."""
        with self.changed:
            version = max(wire.current_version(), self.log.newest() + 1)
            return self.log.store(self.signed(self.log.change(key, version, value, ttl_ms)))

    def request_log(self, member, record):
        """Sends a record in a LOG frame, and returns the first record of the reply."""
        return self.request(self.claims[member].address, Type.LOG, record, member).records()[0]

    def read_log(self, member, writer):
        """Fetches a member's copy of a writer's log."""
        log = change_log.Log(self.cluster, writer)
        while not log.store_range(self.request_log(member, log.request(log.newest()))):
            pass
        return log

    # ---- receiving ----

    def serve(self):
        while self.stopped not in select.select([self.socket, self.stopped], [], [])[0]:
            data, source = self.socket.recvfrom(65535)
            with self.changed:
                try:
                    self.handle_frame(self.open(data), len(data), source)
                except wire.Refused as reason:
                    self.refused[str(reason)] += 1
                self.changed.notify_all()

    def open(self, data):
        """Decrypts and validates a frame. The replay window has size 1, so reordered frames are rejected."""
        frame = wire.Frame.read(data, self.keys, self.pair_secret)
        if frame.cluster != self.cluster.id:
            raise wire.Refused("of another cluster")
        if self.keys and frame.counter <= self.newest.get((frame.sender, frame.lane), 0):
            raise wire.Refused("an old counter")
        self.newest[frame.sender, frame.lane] = frame.counter
        return frame

    def handle_frame(self, frame, length, source):
        for record in frame.records():
            try:
                if record[0] <= Record.REMOVED:
                    self.merge(record)
            except wire.Refused as reason:
                self.refused[str(reason)] += 1
        if frame.type in (Type.PING, Type.PING_REQ):
            self.handle_ping(frame, source)
        elif frame.type == Type.SYNC_REQUEST:
            self.handle_sync(frame, length, source)
        elif frame.type in (Type.ACK, Type.SYNC, Type.LOG) and frame.probe in self.replies:
            self.replies[frame.probe] = frame
        elif frame.type == Type.LOG:
            self.handle_log(frame, source)
        self.watch(frame, source)

    def handle_ping(self, frame, source):
        target, prober, word = wire.PROBE_BODY.unpack_from(frame.text)
        if target != self.id:
            return
        self.refute(word)
        by_pair = frame.is_of_pair or frame.type == Type.PING and frame.probe & wire.PROBE_EITHER
        ack = self.frame(Type.ACK, wire.PROBE_BODY.pack(target, prober, self.word), probe=frame.probe)
        self.send(source, ack, frame.sender if by_pair else None)
        self.pings[frame.sender, frame.is_of_pair] += 1

    def handle_log(self, frame, source):
        """Serves this member's log. A real node would first validate the address, because the reply is larger."""
        for record in frame.records():
            if record[0] != Record.RANGE_REQUEST:
                continue
            writer, run, position, _, frame_bytes = change_log.POSITION.unpack_from(record, 4)
            if writer == self.id:
                reply = self.log.range(position if run == self.log.run else 0, change_log.LAST, frame_bytes)
                self.send(source, self.frame(Type.LOG, reply, probe=frame.probe), frame.sender if frame.is_of_pair else None)

    def handle_sync(self, frame, length, source):
        """Replies without comparing digests. This peer validates no addresses, so the reply is no larger than the
        request."""
        first, last, salt, _, _ = wire.SYNC_BODY.unpack_from(frame.text)
        claims = {member: self.relayed_claim(member) for member in self.live().keys() - {self.id}} | {self.id: self.claim()}
        records = b""
        for member in sorted(member for member in claims if first <= member <= last and salt == 0):
            if wire.HEADER_BYTES + wire.SYNC_BODY.size + len(records) + len(claims[member]) > length:
                last = member - 1
                break
            records += claims[member]
        if last >= first:
            body = wire.SYNC_BODY.pack(first, last, salt, len(claims), 0)
            self.send(source, self.frame(Type.SYNC, body + records, probe=frame.probe), frame.sender if frame.is_of_pair else None)
