#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Client for the starlingd control socket (ports/management/control/PROTOCOL.md). Import it, or run it to print JSON."""
import argparse
import base64
import contextlib
import errno
import json
import math
import socket
import struct
import threading
import time

SOCKET = "/run/starling/starling.sock"


class Client:
    """Talks to one node. Each request has its own connection, so threads can share a client.

    The methods raise OSError if the node is unreachable or rejects the request. Keys are strings, as in the protocol.
    """

    def __init__(self, path=SOCKET, timeout_s=5):
        self.path, self.timeout_s = path, timeout_s
        self._lock = threading.RLock()  # the garbage collector can end an abandoned reply at any point
        self._connections = set()  # None once the client is closed

    def __enter__(self):
        return self

    def __exit__(self, *exception):
        self.close()

    def close(self):
        """Makes requests and streams fail with EBADF, including those that other threads are waiting for."""
        with self._lock:
            connections, self._connections = self._connections or (), None
            for connection in connections:
                with contextlib.suppress(OSError):
                    connection.shutdown(socket.SHUT_RDWR)

    def _check_open(self):
        if self._connections is None:
            raise OSError(errno.EBADF, "the client is closed")

    @contextlib.contextmanager
    def _connect(self, is_stream):
        self._check_open()
        with socket.socket(socket.AF_UNIX) as connection:
            # With settimeout(), connect() would fail immediately if the listen backlog is full.
            connection.setsockopt(socket.SOL_SOCKET, socket.SO_SNDTIMEO, struct.pack("ll", math.ceil(self.timeout_s or 0), 0))
            connection.connect(self.path)
            connection.settimeout(None if is_stream else self.timeout_s)
            with self._lock:
                self._check_open()
                self._connections.add(connection)
            try:
                yield connection
            except ConnectionError:
                self._check_open()
                raise
            finally:
                with self._lock:
                    if self._connections is not None:
                        self._connections.remove(connection)

    def exchange(self, request, **fields):
        """Sends a request and yields each response line as it arrives. The last line contains "ok", which can be false.

        Fields that are None are omitted.
        """
        fields = {name: value for name, value in fields.items() if value is not None}
        with self._connect(request == "watch" or fields.get("follow")) as connection, connection.makefile("rb") as stream:
            connection.sendall(json.dumps({"request": request, **fields}).encode() + b"\n")
            line = {}
            while "ok" not in line:
                if not (text := stream.readline()).endswith(b"\n"):
                    raise ConnectionResetError("the daemon closed the connection; see its log, or try again")
                yield (line := json.loads(text))
                if line.get("change") in ("checkpoint", "term-ending"):
                    connection.sendall(b'{"request": "confirm"}\n')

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
        instance_id, last = None, 0
        while True:
            try:
                current_id = self.ask("hello")[-1]["instance_id"]
                instance_id, last = current_id, last if current_id == instance_id else 0  # sequence numbers restart
                for event in self.responses("events", after=last, follow=True):
                    last = event["sequence"]
                    yield event
            except (ConnectionError, FileNotFoundError):
                if instance_id is None:
                    raise
                time.sleep(1)

    def get(self, key, member=None, *, table=None):
        """Returns a key of a member or a table, or by default of this node."""
        return self.ask("get", key=key, member=member, table=table)[-1]

    def list(self, prefix=None, member=None, *, table=None):
        """Returns the keys of a member or a table, or by default of all members."""
        return self.ask("list", prefix=prefix, member=member, table=table)[:-1]

    def watch(self, prefix=None, member=None, *, table=None, handovers=None):
        """Yields a snapshot of the keys, and then changes; see PROTOCOL.md. Raises ConnectionError if the daemon exits.

        With `handovers`, asking for the next change confirms a "checkpoint" or a "term-ending".
        """
        return self.responses("watch", prefix=prefix, member=member, table=table, handovers=handovers)

    def delete(self, key, *, table=None, term=None):
        self.ask("delete", key=key, table=table, term=term)

    def set(self, key, value, ttl_s=0, *, table=None, term=None):
        """Sets a bytes or text value. An integer is stored as decimal text. With `term`, it fails in any other term."""
        if isinstance(value, bytes):
            fields = {"base64": base64.b64encode(value).decode()}
        else:
            fields = {"value": str(value) if isinstance(value, int) else value}
        self.ask("set", key=key, table=table, term=term, ttl_ns=math.ceil(float(ttl_s) * 10**9), **fields)

    def join(self, *seeds):
        self.ask("join", seeds=seeds)

    def leave(self):
        self.ask("leave")


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--socket", default=SOCKET)
    parser.add_argument("--table")
    parser.add_argument("request", choices=("info", "members", "stats", "events", "get", "list", "watch", "set", "delete", "join", "leave"))
    parser.add_argument("words", nargs="*", help="get KEY [MEMBER], list|watch [PREFIX [MEMBER]], set KEY VALUE [SECONDS], delete KEY, join SEED...")
    args = parser.parse_args()
    try:
        found = getattr(Client(args.socket), args.request)(*args.words, **{"table": args.table} if args.table else {})
        for item in [found] if isinstance(found, dict) else found or ():
            print(json.dumps(item), flush=True)
    except KeyboardInterrupt:  # the normal way to stop `events` or `watch`
        pass
    except (OSError, OverflowError, TypeError, ValueError) as error:
        raise SystemExit(f"{args.socket}: {getattr(error, 'strerror', None) or error}") from None
