# SPDX-License-Identifier: BSD-3-Clause
"""Ports for servers that cannot bind port 0. tests/unit/reserved_port.h uses the same locks."""
import contextlib
import socket

PORTS = range(11000, 17000)  # below the kernel's ephemeral range, so that no client gets one


def reserve_port():
    """Returns a TCP and UDP port that belongs to this process until it exits, even while unbound."""
    for port in PORTS:
        with socket.socket(socket.AF_UNIX) as lock, contextlib.suppress(OSError):
            lock.bind(f"\0starling-port-{port}")
            for kind in socket.SOCK_STREAM, socket.SOCK_DGRAM:
                with socket.socket(type=kind) as probe:
                    probe.bind(("", port))
            lock.detach()
            return port
    raise OSError(f"no free port from {PORTS[0]} to {PORTS[-1]}")
