#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Speaks with starlingd over its control socket (ports/control/PROTOCOL.md), as a module or as a command that prints JSON."""
import argparse
import errno
import json
import os
import re
import socket
import struct
import time

SOCKET, MAGIC, VERSION, MORE = "/run/starling/starling.sock", 0x4C525453, 28, 1
HELLO, INFO, STATS, MEMBERS, EVENTS, JOIN, LEAVE, GET, SET = 1, 2, 3, 4, 5, 6, 7, 11, 12
PHASES = "alone joining member leaving left".split()
TYPES = ("alive suspect dead left updated forgotten accused joined self-left conflict conflict-yield members-full zone-unreachable "
         "zone-reachable link-down link-up address-conflict path-short path-long removed service user key-refused revoked allowed "
         "authority-stale authority-fresh neighbour-down neighbour-up neighbour-degraded neighbour-ok bfd-down bfd-up cut-off in-reach traffic "
         "owner-taken owner-given owner-other plane-down plane-up path-down path-up").split()
LAYOUTS = {  # fields by name and format of Python's module struct, which aligns them as C does; x is a byte that is left out
    "control_hello": "magic:I version:I pid:I life:I",
    "member_info": "id:Q word:Q accuser_id:Q v4_ip:16s v4_port:H2x v6_ip:16s v6_port:H2x second_ip:16s second_port:H2x refused:I "
                   "status:B service:B revoked:B up:B tags_are_cut:B self:B indirect:B path_a:B path_b:B2x version:12s "
                   "name:64s zone:64s accuser:64s tags:257s",
    "node_info": "uptime_ns:Q view_hash:Q last_event:Q revocation:Q phase:I alive:I suspect:I dead:I left:I removed:I revoked:I "
                 "unreachable:I pending:I maintenance:I draining:I max_members:I workers:I trouble_count:I cluster:64s profile:8s port:64s version:16s link:8s "
                 "second_port:64s second_link:8s security:80s revocation_reason:240s",
    "trouble": "since_ns:Q kind:24s subject:64s text:240s advice:240s",
    "control_metric": "value:Q is_gauge:I unit:12s name:40s label:12s item:28s help:72s",
    "node_event": "sequence:Q time_ns:Q type:I4x id:Q word:Q previous_word:Q accuser_id:Q endpoint_ip:16s endpoint_port:H2x name:64s accuser:64s4x "
                  "lasted_ns:Q lamport_time:Q detail:64s payload_bytes:H payload:518s",
    "soft_item": "id:Q owner_id:Q version:Q left_ns:Q number:q value_bytes:H type:B is_orphan:B3x key:64s owner_name:64s value:1025s"}


def read(layout, data):
    """A struct as a dictionary. `data` may lack zeros at its end, and may go on after the struct."""
    names, formats = zip(*(field.split(":") for field in LAYOUTS[layout].split()))
    found = dict(zip(names, struct.unpack_from("".join(formats), data.ljust(struct.calcsize("".join(formats)), b"\0"))))
    for name, value in found.items():
        if name.endswith("_ip"):
            found[name] = socket.inet_ntop(socket.AF_INET6, value).removeprefix("::ffff:")
        elif isinstance(value, bytes):
            used = found.get(f"{name}_bytes")  # only fields that are not text have this
            found[name] = value[:used] if used is not None else value.partition(b"\0")[0].decode(errors="replace")
    if "word" in found:  # the struct describes a member
        found |= {"generation": found["word"] >> 24, "refutations": found["word"] >> 2 & 0x3FFFFF}
    return found


class Client:
    """A connection. OSError: the node refuses a request, errno is the answer's status; ConnectionError: the daemon has ended."""
    def __init__(self, path=SOCKET, timeout_s=5):
        self.path = path
        with socket.socket(socket.AF_UNIX) as connection:
            connection.settimeout(timeout_s)
            connection.connect(path)
            self.stream = connection.makefile("rwb")  # keeps it open
        self.life = read("control_hello", self.ask(HELLO, struct.pack("4I", MAGIC, VERSION, 0, 0))[0])["life"]

    def receive(self, size):
        if len(data := self.stream.read(size)) < size:
            raise ConnectionResetError("the daemon closed the connection; see its log, or try again")
        return data

    def answers(self, request, payload=b""):
        """Yields the payload of each answer as it comes."""
        self.stream.write(struct.pack("IHHI", 1, request, 0, len(payload)) + payload)
        self.stream.flush()
        flags = MORE
        while flags & MORE:
            _, status, flags, size = struct.unpack("IiII", self.receive(16))
            answer = self.receive(size)
            if status == errno.EPROTONOSUPPORT:
                theirs = read("control_hello", answer)["version"]
                raise OSError(status, f"the daemon speaks version {theirs} of the control protocol, not {VERSION}; take both from one release")
            if status != 0:
                raise OSError(status, f"the node refuses this: {os.strerror(status)}")
            yield answer

    def ask(self, request, payload=b""):
        return list(self.answers(request, payload))

    def info(self):
        data = self.ask(INFO)[0]
        info = {"self": read("member_info", data), **read("node_info", data[560:])}
        troubles = [read("trouble", data[1200 + 576 * i:]) for i in range(info["trouble_count"])]
        return {**info, "phase": PHASES[info["phase"]], "troubles": troubles}

    def members(self):
        found, page = [], bytes(16)
        while page != b"\0":  # the next page's request; zeros at its end are missing
            *members, page = self.ask(MEMBERS, page.ljust(16, b"\0"))
            found += [read("member_info", member) for member in members]
        return found

    def stats(self):
        return [read("control_metric", metric) for metric in self.ask(STATS)[:-1]]

    def events(self):
        """Yields the events that the node remembers, then later ones, also those of a daemon that was started again."""
        life, last = self.life, 0
        while True:
            try:
                follower = Client(self.path, timeout_s=None)  # such a connection can do nothing else
                life, last = follower.life, last if follower.life == life else 0  # each daemon counts anew
                for event in (read("node_event", answer) for answer in follower.answers(EVENTS, struct.pack("QII", last, 1, 0))):
                    last = event["sequence"]
                    yield {**event, "type": TYPES[event["type"]]}
            except (ConnectionError, FileNotFoundError):
                time.sleep(1)

    def get(self, key, owner=""):
        return read("soft_item", self.ask(GET, struct.pack("64s64s", owner.encode(), key.encode()))[0])

    def set(self, key, value, ttl_s=0):
        """The value is bytes or text, of which a whole number is stored as such."""
        is_number, name = re.fullmatch("0|-?[1-9][0-9]*", str(value)) is not None, key.encode()
        data = b"" if is_number else value if isinstance(value, bytes) else value.encode()
        head = struct.pack("QqBBH", int(ttl_s) * 10**9, int(value) if is_number else 0, is_number, len(name), len(data))
        self.ask(SET, head + name + data)

    def join(self, *seeds):
        self.ask(JOIN, "".join(seed + "\0" for seed in seeds).encode())

    def leave(self):
        self.ask(LEAVE)


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--socket", default=SOCKET)
    parser.add_argument("request", choices=("info", "members", "stats", "events", "get", "set", "join", "leave"))
    parser.add_argument("words", nargs="*", help="get KEY [OWNER], set KEY VALUE [SECONDS], join SEED...")
    given = parser.parse_args()
    try:
        found = getattr(Client(given.socket), given.request)(*given.words)
        for one in [found] if isinstance(found, dict) else found or ():
            print(json.dumps(one, default=lambda data: data.decode(errors="replace")), flush=True)
    except KeyboardInterrupt:  # the user ends `events` this way
        pass
    except (OSError, TypeError, struct.error) as error:
        raise SystemExit(f"{given.socket}: {getattr(error, 'strerror', None) or error}") from None
