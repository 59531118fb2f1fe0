#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Speaks with starlingd over its control socket (ports/control/PROTOCOL.md), as a module or as a command that prints JSON."""
import argparse
import base64
import errno
import json
import math
import re
import socket
import struct
import time

SOCKET = "/run/starling/starling.sock"


class Client:
    """A connection. OSError: the node refuses a request; ConnectionError: the daemon has ended."""

    def __init__(self, path=SOCKET, timeout_s=5):
        self.path = path
        with socket.socket(socket.AF_UNIX) as connection:
            # After settimeout(), connect() would fail at once while the node's queue is full.
            connection.setsockopt(socket.SOL_SOCKET, socket.SO_SNDTIMEO, struct.pack("ll", math.ceil(timeout_s or 0), 0))
            connection.connect(path)
            connection.settimeout(timeout_s)
            self.stream = connection.makefile("rwb")  # keeps it open
        self.instance_id = self.ask("hello")[-1]["instance_id"]

    def answers(self, request, **fields):
        """Yields each line of the answer as it comes: the items, then the line that has "ok"."""
        self.stream.write(json.dumps({"request": request, **fields}).encode() + b"\n")
        self.stream.flush()
        line = {}
        while "ok" not in line:
            if not (text := self.stream.readline()).endswith(b"\n"):
                raise ConnectionResetError("the daemon closed the connection; see its log, or try again")
            line = json.loads(text)
            if line.get("ok") is False:
                raise OSError(getattr(errno, line["error"], errno.EIO), f"the node refuses this: {line['text']}")
            yield line

    def ask(self, request, **fields):
        return list(self.answers(request, **fields))

    def info(self):
        return self.ask("info")[-1]

    def members(self, **filters):
        return self.ask("members", **filters)[:-1]

    def stats(self):
        return self.ask("stats")[:-1]

    def events(self):
        """Yields the events that the node remembers, then later ones, also those of a daemon that was started again."""
        instance_id, last = self.instance_id, 0
        while True:
            try:
                follower = Client(self.path, timeout_s=None)  # such a connection can do nothing else
                instance_id, last = follower.instance_id, last if follower.instance_id == instance_id else 0  # each daemon counts anew
                for event in follower.answers("events", after=last, follow=True):
                    last = event["sequence"]
                    yield event
            except (ConnectionError, FileNotFoundError):
                time.sleep(1)

    def get(self, key, member=""):
        return self.ask("get", key=key, member=member)[-1]

    def set(self, key, value, ttl_s=0):
        """The value is bytes, a whole number or text. A whole number that fits 64 signed bits is stored as such, any other as text."""
        if isinstance(value, bytes):
            fields = {"base64": base64.b64encode(value).decode()}
        elif re.fullmatch("0|-?[1-9][0-9]{0,18}", str(value)) and -2**63 <= int(value) < 2**63:
            fields = {"value": int(value)}
        else:
            fields = {"value": str(value) if isinstance(value, int) else value}
        self.ask("set", key=key, ttl_ns=int(ttl_s) * 10**9, **fields)

    def join(self, *seeds):
        self.ask("join", seeds=seeds)

    def leave(self):
        self.ask("leave")


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--socket", default=SOCKET)
    parser.add_argument("request", choices=("info", "members", "stats", "events", "get", "set", "join", "leave"))
    parser.add_argument("words", nargs="*", help="get KEY [MEMBER], set KEY VALUE [SECONDS], join SEED...")
    given = parser.parse_args()
    try:
        found = getattr(Client(given.socket), given.request)(*given.words)
        for one in [found] if isinstance(found, dict) else found or ():
            print(json.dumps(one), flush=True)
    except KeyboardInterrupt:  # the user ends `events` this way
        pass
    except (OSError, TypeError, ValueError) as error:
        raise SystemExit(f"{given.socket}: {getattr(error, 'strerror', None) or error}") from None
