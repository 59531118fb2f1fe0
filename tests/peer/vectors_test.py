#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Checks the test vectors in lib/wire/WIRE.md against wire.py. After a format change, run with `--write` to update
them. The C tests check the same vectors."""
import dataclasses
import pathlib
import re
import struct
import sys
import unittest

try:
    import change_log
    import tables
    import wire
except ModuleNotFoundError as error:
    print(f"{error}; install python3-cryptography")
    raise SystemExit(77) from error
from wire import Domain, Record, Status, Type

PAGE = pathlib.Path(__file__).resolve().parents[2] / "lib/wire/WIRE.md"
BLOCK = re.compile(r"^```([\w-]+)\n(.*?)```$", re.M | re.S)
ROW = re.compile(r"^\| ([^|]+) \| `([0-9a-f` ]+)` \|$", re.M)


def counting(first):
    return bytes(range(first, first + 32))


def dual_stack_claim(name, word):
    both = bytes([192, 0, 2, 1]) + bytes.fromhex("20010db8" + 23 * "0" + "1")
    head = struct.pack(">QQHH4B", CLUSTER.id_of(name), word, 7947, 7948, len(name), 5, 0, 0)
    return wire.record(Record.ALIVE, head + both + name.encode() + b"north")


CLUSTER = wire.Cluster("murmuration")
KESTREL, MERLIN, HOBBY = map(CLUSTER.id_of, ("kestrel", "merlin", "hobby"))
SOUTH = CLUSTER.id_of("south", Domain.ZONE_ID)
START_S = 1735689600
VERSION = START_S * 10**6
SALT = 0x1122334455667788
RUN = 0xa1b2c3d4
KESTREL_WORD, MERLIN_SUSPECT, MERLIN_ALIVE = wire.word(START_S), wire.word(START_S + 60, 1, Status.SUSPECT), wire.word(START_S + 60, 2)
HASHES = [CLUSTER.item_hash(dual_stack_claim(name, word), word)
          for name, word in (("kestrel", KESTREL_WORD), ("merlin", MERLIN_ALIVE))]
VIEW_HASH = sum(HASHES) & wire.ALL_BITS
KEYS = [wire.ClusterKey(suite, counting(0x00)) for suite in wire.SUITES]
KESTREL_KEY, MERLIN_KEY, AUTHORITY = (wire.SigningKey(counting(first)) for first in (0x40, 0x60, 0x80))
PING = wire.Frame(Type.PING, CLUSTER.id, KESTREL, 0x0102030405060708, 7, wire.PROBE_BODY.pack(MERLIN, KESTREL, MERLIN_SUSPECT),
                  lane=2, probe=42, revision=9, unsettled=3, view_hash=VIEW_HASH)
FIRST_PING = dataclasses.replace(PING, counter=START_S << 24 | 1)


def plain_frames():
    def digests(kind, bits, live, hashes):
        return wire.record(kind, struct.pack(">BBHI2I", 0, bits, live, 0, *(wire.digest(one, SALT) for one in hashes)))

    hobby_left = wire.word(START_S + 120, 0, Status.LEFT)
    records = (wire.record(129, struct.pack(">Q", SOUTH)),
               dual_stack_claim("kestrel", KESTREL_WORD),
               wire.left(HOBBY, hobby_left),
               wire.accusation(Record.SUSPECT, MERLIN, MERLIN_SUSPECT, KESTREL),
               wire.accusation(Record.DEAD, MERLIN, wire.word(START_S + 30, 0, Status.DEAD), HOBBY),
               wire.accusation(Record.REMOVED, HOBBY, hobby_left, KESTREL),
               wire.pad(6))
    comparison = wire.SYNC_BODY.pack(0, wire.ALL_BITS, SALT, 2, 0) + digests(130, 1, 0, (VIEW_HASH, 0)) + digests(131, 0, 2, HASHES)
    changes = {
        "ping": {},
        "ack": {"type": Type.ACK, "sender": MERLIN, "salt": 0x0a0b0c0d0e0f1011, "lane": 0, "counter": 0xabcdef012345,
                "unsettled": 0, "text": wire.PROBE_BODY.pack(MERLIN, KESTREL, MERLIN_ALIVE)},
        "compare": {"type": Type.SYNC_REQUEST, "text": comparison},
        "gossip": {"type": Type.GOSSIP, "counter": 8, "probe": 0, "text": b"".join(records)},
    }
    return {name: dataclasses.replace(PING, **change).write() for name, change in changes.items()}


def sealed_frames():
    old_counter = dataclasses.replace(FIRST_PING, type=Type.OLD_COUNTER, text=struct.pack(">QQ", MERLIN, 1 << 56 | 0xabcdef012345))
    own_death = wire.sign(CLUSTER, KESTREL_KEY, wire.crash_notice(KESTREL, KESTREL_WORD))
    notice = dataclasses.replace(FIRST_PING, type=Type.GOSSIP, lane=wire.CRASH_NOTICE_LANE, probe=0, unsettled=1, text=own_death)
    return {"sealed": FIRST_PING.write(KEYS[0]), "sealed-2": FIRST_PING.write(KEYS[1]), "sealed-3": FIRST_PING.write(KEYS[2]),
            "pair": FIRST_PING.write(KEYS[0], counting(0x20)), "old-counter": old_counter.write(KEYS[0]),
            "crash-notice": notice.write(KEYS[0])}


def signed_records():
    fields = wire.field(1, struct.pack(">H4B", 7947, 198, 51, 100, 1)) + wire.key_info(KEYS[:2])
    certificate = wire.certify(CLUSTER, AUTHORITY, KESTREL_KEY.public, "kestrel", "", START_S, START_S + 365 * 86400)
    unsigned = {
        "signed-alive": wire.alive(CLUSTER, "kestrel", KESTREL_WORD, ("192.0.2.1", 7947), fields=fields),
        "signed-left": wire.left(KESTREL, KESTREL_WORD | Status.LEFT),
        "signed-dead": wire.accusation(Record.DEAD, MERLIN, wire.word(START_S + 60, 1, Status.DEAD), KESTREL),
        "signed-state": change_log.Log(CLUSTER, KESTREL, RUN).change(b"load", VERSION, b"-300", 60000),
        "signed-event": wire.event(CLUSTER, KESTREL, 5, VERSION, b"deploy", b"v2", 60000),
    }
    return {name: wire.sign(CLUSTER, KESTREL_KEY, record, certificate) for name, record in unsigned.items()} | {
        "fact": wire.policy(CLUSTER, AUTHORITY, b"member/hobby", START_S, 1, b"stolen")}


def log_with_load():
    log = change_log.Log(CLUSTER, KESTREL, RUN)
    log.store(signed_records()["signed-state"])
    return log


def log_records():
    log = log_with_load()
    log.store(log.change(b"old", VERSION + 1, None))
    return {"range": log.range(0, change_log.LAST), "range-request": log.request(VERSION, 4),
            "relay": change_log.stream(change_log.WANTS_ACK) + log.relay(VERSION, HOBBY, 2, 0x0102030405060708, MERLIN),
            "stream-ack": change_log.stream_ack(0b1101, 2500), "audit": log.audit(SALT & 0xffffffff)}


def table_records():
    operations = [(tables.SET, [(VERSION + 1, RUN)], tables.entry(b"k", b"v", 60000)),
                  (tables.DELETE, [(VERSION + 201, RUN)], bytes(range(1, 9))),
                  (tables.ADD, [(VERSION + 202, RUN), (VERSION, 7)], tables.entry(b"n", b"5"))]
    return {"table-report": tables.report(0x1122334455667788, (7, 2000), (RUN, 1000, 1), [(VERSION, RUN)], 9, 3, b"\2"),
            "table-data": tables.data(9, 3, operations)}


def lease_records():
    instance_id, vip = 0x1122334455667788, wire.group_id(CLUSTER, "vip", "192.0.2.100", "2001:db8::100")
    return {"ask": wire.ask(MERLIN, instance_id, 3, 2, 1000, (MERLIN, HOBBY), [0], [vip], 0x6651728988000),
            "grant": wire.grant(instance_id, 3, 2, [], [(HOBBY, 400, [0])]), "handover": wire.handover(HOBBY, 2, [vip])}


def blocks():
    return plain_frames() | sealed_frames() | signed_records() | log_records() | table_records() | lease_records()


def rows():
    load = CLUSTER.item_id(KESTREL, b"load")
    numbers = {
        'id of "kestrel"': KESTREL, 'id of "merlin"': MERLIN, 'id of "hobby"': HOBBY, 'id of the zone "south"': SOUTH,
        "item hash of kestrel at incarnation 0019dd2160000000": HASHES[0],
        "item hash of merlin at incarnation 0019dd216f000002": HASHES[1],
        "view hash of the two": VIEW_HASH, "id of the authority": CLUSTER.authority_id,
        "id of the item": load, "entry hash of the item": log_with_load().entries[b"load"].hash,
        "item hash of the head of its log": log_with_load().head_hash(),
        'item hash of the event "deploy"': CLUSTER.item_hash(signed_records()["signed-event"], VERSION << 2),
    }
    values = {
        "public key of kestrel": KESTREL_KEY.public, "public key of merlin": MERLIN_KEY.public,
        "public key of the authority": AUTHORITY.public, "X of kestrel and merlin": KESTREL_KEY.agree(MERLIN_KEY.public),
        "secret of kestrel and merlin": KESTREL_KEY.pair_secret(KESTREL, MERLIN, MERLIN_KEY.public),
    }
    texts = {"k0, k1": f"{CLUSTER.k0:016x}` `{CLUSTER.k1:016x}", "cluster id": f"{CLUSTER.id:08x}",
             "mark of the item": f"{wire.digest(load, SALT, 16):04x}"}
    for key in KEYS:
        texts[f"c0, c1, fingerprint with suite {key.suite}"] = f"{key.c0:016x}` `{key.c1:016x}` `{key.fingerprint:08x}"
        values[f"frame key with suite {key.suite}"] = key.frame_key(FIRST_PING.write(key))
    return texts | {name: f"{one:016x}" for name, one in numbers.items()} | {name: one.hex() for name, one in values.items()}


def write_page():
    def block(found):
        data = all_blocks[found[1]]
        return f"```{found[1]}\n" + "".join(data[at:at + 16].hex(" ") + "\n" for at in range(0, len(data), 16)) + "```"

    all_blocks, all_rows = blocks(), rows()
    text = BLOCK.sub(block, PAGE.read_text(encoding="utf-8"))
    PAGE.write_text(ROW.sub(lambda found: f"| {found[1]} | `{all_rows[found[1]]}` |", text), encoding="utf-8")


class Vectors(unittest.TestCase):
    page = PAGE.read_text(encoding="utf-8")
    maxDiff = None

    def test_documented_byte_vectors_match(self):
        self.assertEqual({name: bytes.fromhex(digits) for name, digits in BLOCK.findall(self.page)}, blocks())

    def test_documented_derived_values_match(self):
        self.assertEqual(dict(ROW.findall(self.page)), rows())

    def test_both_members_of_a_pair_derive_one_secret(self):
        self.assertEqual(MERLIN_KEY.pair_secret(MERLIN, KESTREL, KESTREL_KEY.public).hex(), rows()["secret of kestrel and merlin"])

    def test_encrypted_frame_decrypts_only_if_unmodified(self):
        for key in KEYS:
            data = FIRST_PING.write(key)
            self.assertEqual(wire.Frame.read(data, KEYS), FIRST_PING)
            for at in range(len(data)):
                with self.assertRaises(wire.Refused):
                    wire.Frame.read(data[:at] + bytes([data[at] ^ 1]) + data[at + 1:], KEYS)


if __name__ == "__main__":
    if sys.argv[1:] == ["--write"]:
        write_page()
    else:
        unittest.main()
