# SPDX-License-Identifier: BSD-3-Clause
"""An independent Python implementation of lib/wire/WIRE.md, which shows that the specification is complete. It covers
IDs, keys, frames, and records. I/O and state are in peer.py."""
import dataclasses
import functools
import hashlib
import hmac
import ipaddress
import struct
import time

from cryptography.exceptions import InvalidSignature, InvalidTag
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ed25519, x25519
from cryptography.hazmat.primitives.ciphers.aead import AESGCM, ChaCha20Poly1305
from cryptography.hazmat.primitives.kdf.hkdf import HKDFExpand

CRASH_NOTICE_LANE = 63
PORT = 7947
FRAME_BYTES, HEADER_BYTES, SIGNATURE_BYTES, CERTIFICATE_BYTES = 1232, 72, 64, 77
ALL_BITS = 2**64 - 1
MARK_AT, MARK_OUTDATED = 27, 4  # the departure mark of an ALIVE
LANE_PAIR, PROBE_EITHER, JOINING = 0x80, 1 << 31, 1 << 23
ED25519 = 1


class Type:
    """Types of frames."""
    PING, ACK, NACK, PING_REQ, GOSSIP, SYNC_REQUEST, SYNC, PULL, STATE_REQUEST, STATE, OLD_COUNTER, LOG = range(1, 13)


class Record:
    """Types of records."""
    ALIVE, LEFT, SUSPECT, DEAD, REMOVED = range(1, 6)
    PAD, SUMMARY, ASK, GRANT, HANDOVER, MESSAGE, POLICY, STATE, EVENT = 128, 134, 139, 140, 141, 142, 192, 224, 225
    RANGE, RANGE_REQUEST, STREAM_ACK, AUDIT = range(143, 147)
    STREAM, RELAY, TABLE_DATA, TABLE_REPORT = range(149, 153)


class Domain:
    """Hash domains."""
    MEMBER_ID, ZONE_ID, AUTHORITY_ID, ITEM_ID, LOG_ENTRY, VERSION = range(6)
    CLAIM_CONTENT, ITEM_CONTENT, TAG = range(6, 9)
    GROUP_NAME, GROUP_PREFIX = range(10, 12)


class Status:
    ALIVE, SUSPECT, DEAD, LEFT = range(4)


BODY_BYTES = {1: 24, 2: 24, 3: 24, 4: 24, 5: 0, 6: 32, 7: 32, 8: 0, 9: 32, 10: 32, 11: 16, 12: 0}
PROBE_BODY = struct.Struct(">QQQ")  # target, prober, target's word
SYNC_BODY = struct.Struct(">QQQII")  # first ID, last ID, salt, live count, maximum reply size


class Refused(Exception):
    """The frame or record is invalid and must be dropped."""


# ---- ids, words and hashes ----

def siphash(key, data):
    """Returns SipHash-2-4 as an integer."""
    k0, k1 = struct.unpack("<QQ", key)
    v = [k0 ^ 0x736f6d6570736575, k1 ^ 0x646f72616e646f6d, k0 ^ 0x6c7967656e657261, k1 ^ 0x7465646279746573]

    def rotate(number, bits):
        return (number << bits | number >> 64 - bits) & ALL_BITS

    def mix(rounds):
        for a, b, bits, half_turn in rounds * ((0, 1, 13, 32), (2, 3, 16, 0), (0, 3, 21, 0), (2, 1, 17, 32)):
            v[a] = v[a] + v[b] & ALL_BITS
            v[b] = rotate(v[b], bits) ^ v[a]
            v[a] = rotate(v[a], half_turn)

    for (block,) in struct.iter_unpack("<Q", data + bytes(7 - len(data) % 8) + bytes([len(data) % 256])):
        v[3] ^= block
        mix(2)
        v[0] ^= block
    v[2] ^= 0xff
    mix(4)
    return v[0] ^ v[1] ^ v[2] ^ v[3]


class Cluster:
    """The IDs and keyed hashes that are derived from a cluster name."""

    def __init__(self, name):
        self.k0, self.k1 = (siphash(label, name.encode()) for label in (b"starling wire k0", b"starling wire k1"))
        self.id = siphash(b"starling wire id", name.encode()) & 0xffffffff or 1
        self.authority_id = self.hash(Domain.AUTHORITY_ID, b"") or 1

    def hash(self, domain, data):
        return siphash(struct.pack("<QQ", self.k0, self.k1 ^ domain), data)

    def id_of(self, name, domain=Domain.MEMBER_ID):
        return self.hash(domain, name.encode()) or 1

    def item_id(self, originator, key):
        return self.hash(Domain.ITEM_ID, struct.pack(">Q", originator) + key) or 1

    def content_hash(self, data):
        """Hashes an ALIVE, EVENT, or POLICY record, signed or not."""
        if data[0] == Record.ALIVE:
            v4_port, v6_port, *lengths = struct.unpack_from(">HHBBB", data, 20)
            end = 28 + (4 if v4_port else 0) + (16 if v6_port else 0) + sum(lengths)
            return self.hash(Domain.CLAIM_CONTENT, data[20:MARK_AT] + b"\0" + data[MARK_AT + 1:end])
        start, end = 34 if data[29] & 0x40 else 30, -4 - SIGNATURE_BYTES if data[1] else None
        return self.hash(Domain.ITEM_CONTENT, data[20:28] + data[29:30] + data[start:end])

    def item_hash(self, data, state_word):
        """Hashes a member or an item, given its record and its current word."""
        version_hash = self.hash(Domain.VERSION, data[4:12] + struct.pack(">Q", state_word >> 2))
        return version_hash + self.content_hash(data) & ALL_BITS

    def message(self, purpose, text):
        """Returns the bytes to sign, prefixed with the purpose and the cluster's hash key."""
        return purpose.encode().ljust(16, b"\0") + struct.pack(">QQ", self.k0, self.k1) + text


def word(generation, refutations=0, status=Status.ALIVE):
    return generation << 24 | refutations << 2 | status


def digest(of_hash, salt, bits=32):
    """Returns a salted, truncated hash. A 16-bit digest is called a mark."""
    return (of_hash * (salt | 1) & ALL_BITS) >> 64 - bits


# ---- keys ----

SUITES = {1: ("AES-128-GCM", AESGCM, 16), 2: ("AES-256-GCM", AESGCM, 32), 3: ("ChaCha20-Poly1305", ChaCha20Poly1305, 32)}


def derive(secret, info, length):
    return HKDFExpand(hashes.SHA256(), length, info).derive(secret)


class ClusterKey:
    def __init__(self, suite, secret):
        self.suite, self.secret = suite, secret
        self.c0, c1, self.fingerprint = struct.unpack(">QQI", derive(secret, b"starling 1 group" + bytes([suite]), 20))
        self.c1, self.id = c1 | 1, self.fingerprint >> 16 or 1

    def check(self, sender, lane_counter):
        return ((sender ^ self.c0) * (2 * lane_counter & ALL_BITS ^ self.c1) & ALL_BITS) >> 48

    def frame_key(self, header, pair_secret=None):
        info = b"starling 1 frame" + header[3:24] + header[25:29]
        length = SUITES[self.suite][2]
        return derive(pair_secret, info + self.secret, length) if pair_secret else derive(self.secret, info, length)

    def cipher(self, header, pair_secret=None):
        return SUITES[self.suite][1](self.frame_key(header, pair_secret))


def read_keys(text):
    """Parses a key file. The first key is used for encryption."""
    numbers = {name.lower(): number for number, (name, _, _) in SUITES.items()}
    lines = (line.split() for line in text.splitlines())
    return [ClusterKey(numbers[words[0].lower()], bytes.fromhex(words[1])) for words in lines if words and words[0][0] != "#"]


def read_credential(text):
    """Parses a node key, certificate, or authority file into {field: text}."""
    return dict(line.split(" ", 1) for line in text.splitlines() if line and line[0] != "#")


class SigningKey:
    """The Ed25519 key of a member or an authority."""

    def __init__(self, seed):
        self.seed = seed
        self.private = ed25519.Ed25519PrivateKey.from_private_bytes(seed)
        self.public = self.private.public_key().public_bytes(serialization.Encoding.Raw, serialization.PublicFormat.Raw)

    def agree(self, other_public):
        """Returns the X25519 shared secret."""
        prime, y = 2**255 - 19, int.from_bytes(other_public, "little") & 2**255 - 1
        u = (1 + y) * pow(1 - y, -1, prime) % prime
        scalar = x25519.X25519PrivateKey.from_private_bytes(hashlib.sha512(self.seed).digest()[:32])
        return scalar.exchange(x25519.X25519PublicKey.from_public_bytes(u.to_bytes(32, "little")))

    @functools.cache  # An X25519 per frame would make the peer miss probes on a loaded host.
    def pair_secret(self, own_id, other_id, other_public):
        (lesser, first), (greater, second) = sorted([(own_id, self.public), (other_id, other_public)])
        uniform = hmac.digest(b"starling 1 pair", self.agree(other_public), "sha256")
        return derive(uniform, struct.pack(">QQ", lesser, greater) + first + second, 32)


def verify(public, message, signature):
    try:
        ed25519.Ed25519PublicKey.from_public_bytes(public).verify(signature, message)
    except InvalidSignature as error:
        raise Refused("a wrong signature") from error


# ---- frames ----

@dataclasses.dataclass
class Frame:
    """A frame's header, and `text`: its body and records. Tests may set any field to any value."""
    type: int
    cluster: int
    sender: int
    salt: int
    counter: int
    text: bytes = b""
    lane: int = 0
    probe: int = 0
    revision: int = 0
    unsettled: int = 0
    view_hash: int = 0
    flags: int = 0
    suite: int = None  # None selects the key's suite

    HEAD = struct.Struct(">BBBBIQQQHHI")

    def write(self, key=None, pair_secret=None):
        """Encodes the frame: unencrypted, with the cluster key, or with a pair key."""
        lane_counter = (self.lane | (LANE_PAIR if pair_secret else 0)) << 56 | self.counter
        suite, key_id, check = (key.suite, key.id, key.check(self.sender, lane_counter)) if key else (0, 0, 0)
        head = self.HEAD.pack(1, self.type, self.flags, self.suite or suite, self.cluster, self.sender, self.salt,
                              lane_counter, key_id, check, self.probe)
        text = struct.pack(">QQ", self.revision << 24 | self.unsettled, self.view_hash) + self.text
        if not key:
            return head + bytes(16) + text
        sealed = key.cipher(head, pair_secret).encrypt(head[20:32], text, head)
        return head + sealed[-16:] + sealed[:-16]

    @classmethod
    def read(cls, data, keys=(), pair_secret_of=lambda sender: None):
        """Opens a datagram with one of `keys`; without keys it must be in the clear. Raises Refused."""
        if len(data) < HEADER_BYTES:
            raise Refused("shorter than a header")
        version, kind, flags, suite, cluster, sender, salt, lane_counter, key_id, check, probe = cls.HEAD.unpack_from(data)
        if version != 1 or flags != 0 or kind not in BODY_BYTES or len(data) < HEADER_BYTES + BODY_BYTES[kind]:
            raise Refused("a malformed header")
        lane, text = lane_counter >> 56, data[56:]
        if keys or suite:
            key = next((key for key in keys if (key.id, key.suite) == (key_id, suite)), None)
            if not key or check != key.check(sender, lane_counter):
                raise Refused("not under a known key")
            pair_secret = pair_secret_of(sender) if lane & LANE_PAIR else None
            if lane & LANE_PAIR and not pair_secret:
                raise Refused("the pair's secret is not known")
            try:
                text = key.cipher(data, pair_secret).decrypt(data[20:32], text + data[40:56], data[:40])
            except InvalidTag as error:
                raise Refused("a wrong tag") from error
        summary, view_hash = struct.unpack_from(">QQ", text)
        return cls(kind, cluster, sender, salt, lane_counter & 2**56 - 1, text[16:], lane, probe, summary >> 24,
                   summary & 2**24 - 1, view_hash)

    @property
    def is_of_pair(self):
        return self.lane & LANE_PAIR != 0

    def records(self):
        rest, found = self.text[BODY_BYTES[self.type]:], []
        while rest:
            length = int.from_bytes(rest[2:4], "big")
            if not 4 <= length <= len(rest):
                raise Refused("a record does not end within the frame")
            found.append(rest[:length])
            rest = rest[length:]
        return found


# ---- records ----

def record(kind, contents, flags=0):
    return struct.pack(">BBH", kind, flags, 4 + len(contents)) + contents


def pad(length):
    return record(Record.PAD, bytes(length - 4))


def field(kind, value=b""):
    return bytes([kind, len(value)]) + value


def key_info(keys):
    return field(4, b"".join(struct.pack(">I", key.fingerprint) for key in keys))


def alive(cluster, name, state_word, address, zone="", fields=b""):
    """address: an IPv4 or IPv6 address as text, and a port."""
    ip = ipaddress.ip_address(address[0])
    ports = (address[1], 0) if ip.version == 4 else (0, address[1])
    lengths = len(name.encode()), len(zone.encode()), len(fields)
    return record(Record.ALIVE, struct.pack(">QQHHBBBB", cluster.id_of(name), state_word, *ports, *lengths, 0) + ip.packed
                  + name.encode() + zone.encode() + fields)


def left(member, state_word):
    return record(Record.LEFT, struct.pack(">QQ", member, state_word))


def accusation(kind, member, state_word, accuser):
    return record(kind, struct.pack(">QQQ", member, state_word, accuser))


def crash_notice(member, alive_word):
    return accusation(Record.DEAD, member, alive_word | Status.DEAD, member)


def item(cluster, kind, originator, key, version, value, ttl_ms=0, stamp=b""):
    """Encodes an item as its originator does. `value` is bytes, or None for a tombstone. Only a STATE record
    has a stamp, which change_log.py computes."""
    head = struct.pack(">QQQBB", cluster.item_id(originator, key), version << 2 | (2 if value is None else 0), originator, 0,
                       len(key) | (0x40 if ttl_ms else 0))
    ttl = struct.pack(">I", ttl_ms) if ttl_ms else b""
    return record(kind, head + ttl + stamp + key + (value or b""))


def current_version():
    return time.time_ns() // 1000 * 16


def event(cluster, originator, lamport_time, version, name, payload, ttl_ms):
    key = struct.pack(">QI", lamport_time, version & 0xffffffff)
    return item(cluster, Record.EVENT, originator, key, version, bytes([len(name)]) + name + payload, ttl_ms)


def user_message(receiver, generation, payload, topic=b"", flags=0):
    head = struct.pack(">Q5sHB", receiver, generation.to_bytes(5, "big"), flags, len(topic))
    return record(Record.MESSAGE, head + topic + payload)


def group_id(cluster, name, v4=None, v6=None):
    """Encodes the ID of a failover group. Addresses are given as text."""
    v6 = v6 and ipaddress.ip_address(v6).packed
    of_v6 = (cluster.hash(Domain.GROUP_PREFIX, v6[:12]) + int.from_bytes(v6[12:], "big") & 0xffffffff or 1) if v6 else 0
    of_name = cluster.hash(Domain.GROUP_NAME, name.encode()) & 0xffffffff or 1
    return struct.pack(">III", of_name, int(ipaddress.ip_address(v4 or 0)), of_v6)


def group_bits(indexes):
    return sum(1 << 95 - index for index in indexes).to_bytes(12, "big")


def ask(voter, instance_id, sequence, version, duration_ms, voters, wanted, groups=(), term=0):
    head = struct.pack(">QQIHHQ", voter, instance_id, sequence, version, duration_ms, sum(voters) & ALL_BITS)
    return record(Record.ASK, head + group_bits(wanted) + struct.pack(">QHBx", term, 1, len(groups)) + b"".join(groups))


def grant(instance_id, sequence, version, granted, holders=(), prior_term=0):
    """Encodes a GRANT. Each holder is (member ID, remaining ms, group indexes)."""
    held = b"".join(struct.pack(">QH", member, left_ms) + group_bits(indexes) for member, left_ms, indexes in holders)
    head = struct.pack(">QIH", instance_id, sequence, version)
    return record(Record.GRANT, head + group_bits(granted) + struct.pack(">Q", prior_term) + held)


def handover(receiver, step, groups):
    return record(Record.HANDOVER, struct.pack(">QI", receiver, step) + b"".join(groups))


# ---- signatures ----

def message_of(cluster, signed_part):
    """Returns the bytes that a record's signature covers. `signed_part` is the record without the signature."""
    text = bytearray(signed_part)
    if text[0] == Record.DEAD:
        text[0], text[19] = Record.SUSPECT, text[19] & ~3 | Status.SUSPECT
    elif text[0] in (Record.POLICY, Record.STATE, Record.EVENT):
        text[28] = 0
        if text[29] & 0x40:
            text[30:34] = bytes(4)
    return cluster.message("starling record", bytes(text))


def sign(cluster, key, unsigned, certificate=b""):
    """Returns the record with its type-specific trailer and signature appended."""
    tail = b""
    if unsigned[0] == Record.ALIVE:
        tail = key.public + certificate
    elif unsigned[0] in (Record.POLICY, Record.STATE, Record.EVENT):
        tail = unsigned[30:34] if unsigned[29] & 0x40 else bytes(4)
    signed_part = record(unsigned[0], unsigned[4:] + tail + bytes(SIGNATURE_BYTES), ED25519)[:-SIGNATURE_BYTES]
    return signed_part + key.private.sign(message_of(cluster, signed_part))


def verify_record(cluster, public, signed):
    if signed[1] != ED25519:
        raise Refused("not signed")
    verify(public, message_of(cluster, signed[:-SIGNATURE_BYTES]), signed[-SIGNATURE_BYTES:])


def certified(cluster, head, public, name, zone):
    """Returns the bytes that the authority signs in a certificate."""
    name, zone = name.encode(), (zone or "default").encode()
    return cluster.message("starling member", head + bytes([len(name), len(zone)]) + public + name + zone)


def certify(cluster, authority, public, name, zone, from_s, until_s, roles=0):
    head = struct.pack(">B2sIIH", ED25519, authority.public[:2], from_s, until_s, roles)
    return head + authority.private.sign(certified(cluster, head, public, name, zone))


def policy(cluster, authority, key, revision, operation, text=b"", from_s=0, until_s=0):
    value = struct.pack(">2sBxII", authority.public[:2], operation, from_s, until_s) + text
    return sign(cluster, authority, item(cluster, Record.POLICY, cluster.authority_id, key, revision << 16, value))


@dataclasses.dataclass
class Claim:
    """A parsed ALIVE record. `address` is the IPv4 endpoint if it has both families."""
    record: bytes
    id: int
    word: int
    address: tuple
    name: str
    zone: str
    fields: bytes
    public: bytes
    certificate: bytes

    @classmethod
    def read(cls, data):
        member, state_word, v4_port, v6_port, *lengths, _ = struct.unpack_from(">QQHHBBBB", data, 4)
        parts, at = [], 28
        for length in (4 if v4_port else 0, 16 if v6_port else 0, *lengths, 32):
            parts.append(data[at:at + length])
            at += length
        v4, v6, name, zone, fields, public = parts
        address = str(ipaddress.ip_address(v4 or v6)), v4_port or v6_port
        return cls(data, member, state_word, address, name.decode(), zone.decode(), fields, public, data[at:-SIGNATURE_BYTES])

    def verify(self, cluster, authorities, now_s):
        """Verifies the signature, and also the certificate if any authority public keys are given."""
        verify_record(cluster, self.public, self.record)
        if not authorities:
            return
        if len(self.certificate) != CERTIFICATE_BYTES:
            raise Refused("no certificate")
        algorithm, signer, from_s, until_s, roles = struct.unpack_from(">B2sIIH", self.certificate)
        authority = next((public for public in authorities if public[:2] == signer), None)
        if algorithm != ED25519 or roles or not authority or not from_s <= now_s <= until_s:
            raise Refused("no valid certificate")
        head, signature = self.certificate[:-SIGNATURE_BYTES], self.certificate[-SIGNATURE_BYTES:]
        verify(authority, certified(cluster, head, self.public, self.name, self.zone), signature)
