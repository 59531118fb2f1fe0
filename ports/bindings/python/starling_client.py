#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Client for the starlingd control socket (ports/management/control/PROTOCOL.md). Import it, or run it to print JSON."""
import argparse
import base64
import errno
import json
import math
import socket
import struct
import time

SOCKET = "/run/starling/starling.sock"


class Client:
    """A control connection. Raises OSError if a request is rejected, and ConnectionError if the daemon exits."""

    def __init__(self, path=SOCKET, timeout_s=5):
        self.path = path
        with socket.socket(socket.AF_UNIX) as connection:
            # With settimeout(), connect() would fail immediately if the listen backlog is full.
            connection.setsockopt(socket.SOL_SOCKET, socket.SO_SNDTIMEO, struct.pack("ll", math.ceil(timeout_s or 0), 0))
            connection.connect(path)
            connection.settimeout(timeout_s)
            self.stream = connection.makefile("rwb")  # keeps the socket open after the with block
        self.instance_id = self.ask("hello")[-1]["instance_id"]

    def exchange(self, request, **fields):
        """Sends a request and yields each response line as it arrives. The last line contains "ok", which can be false."""
        self.stream.write(json.dumps({"request": request, **fields}).encode() + b"\n")
        self.stream.flush()
        line = {}
        while "ok" not in line:
            if not (text := self.stream.readline()).endswith(b"\n"):
                raise ConnectionResetError("the daemon closed the connection; see its log, or try again")
            yield (line := json.loads(text))

    def responses(self, request, **fields):
        for line in self.exchange(request, **fields):
            if line.get("ok") is False:
                raise OSError(getattr(errno, line["error"], errno.EIO), f"the node refuses this: {line['text']}")
            yield line

    def ask(self, request, **fields):
        return list(self.responses(request, **fields))

    def info(self):
        return self.ask("info")[-1]

    def members(self, **filters):
        return self.ask("members", **filters)[:-1]

    def stats(self):
        return self.ask("stats")[:-1]

    def events(self):
        """Yields the node's buffered events and then new ones, reconnecting if the daemon restarts."""
        instance_id, last = self.instance_id, 0
        while True:
            try:
                follower = Client(self.path, timeout_s=None)  # following needs a dedicated connection
                instance_id, last = follower.instance_id, last if follower.instance_id == instance_id else 0  # sequence numbers restart
                for event in follower.responses("events", after=last, follow=True):
                    last = event["sequence"]
                    yield event
            except (ConnectionError, FileNotFoundError):
                time.sleep(1)

    def get(self, key, member=""):
        return self.ask("get", key=key, member=member)[-1]

    def set(self, key, value, ttl_s=0):
        """Sets a bytes or text value. An integer is stored as decimal text."""
        if isinstance(value, bytes):
            fields = {"base64": base64.b64encode(value).decode()}
        else:
            fields = {"value": str(value) if isinstance(value, int) else value}
        self.ask("set", key=key, ttl_ns=math.ceil(float(ttl_s) * 10**9), **fields)

    def join(self, *seeds):
        self.ask("join", seeds=seeds)

    def leave(self):
        self.ask("leave")


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--socket", default=SOCKET)
    parser.add_argument("request", choices=("info", "members", "stats", "events", "get", "set", "join", "leave"))
    parser.add_argument("words", nargs="*", help="get KEY [MEMBER], set KEY VALUE [SECONDS], join SEED...")
    args = parser.parse_args()
    try:
        found = getattr(Client(args.socket), args.request)(*args.words)
        for item in [found] if isinstance(found, dict) else found or ():
            print(json.dumps(item), flush=True)
    except KeyboardInterrupt:  # the normal way to stop `events`
        pass
    except (OSError, OverflowError, TypeError, ValueError) as error:
        raise SystemExit(f"{args.socket}: {getattr(error, 'strerror', None) or error}") from None
