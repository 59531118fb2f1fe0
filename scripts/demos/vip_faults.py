#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""vip_faults.py CONTENDER LAB DIRECTORY PROGRAMS ADDRESS KINDS COUNT: one lab of scripts/demo-vip.

Runs in the client's namespace, starts the nodes, and injects faults into the VIP owner. Prints one JSON line per fault.

  kill     SIGKILL for all of the node's processes; its kernel keeps running
  power    the node's port on the switch is disabled, and then its processes are killed
  stop     SIGSTOP for all of its processes, for 2 s
  one-way  its frames to the other nodes are lost; the client reaches all nodes
  cut      all frames between it and the other nodes are lost; the client reaches all nodes
  starve   its processes run for 2 ms, and then wait for 50 to 700 ms, repeatedly
  move     no fault: `starling group move`
"""
import itertools
import json
import os
import random
import shutil
import signal
import socket
import struct
import subprocess
import sys
import threading
import time
from pathlib import Path

NODES = range(1, 6)
VOTER_STARTUP_S = 4.2
LATE_S = 0.1  # a later reply counts as lost
ETH_P_ARP = 0x0806


class Tick:
    """One sample: whether the ping got a reply, and which nodes hold the VIP."""

    def __init__(self):
        self.at, self.has_reply, self.owners = time.monotonic(), False, set()


class Client(threading.Thread):
    """Pings the VIP through the kernel's neighbor table, like a normal client, and finds its owners with ARP probes.

    The probes use a separate source MAC, which encodes the tick number, so that replies do not update the table."""

    def __init__(self, address, tick_s):
        super().__init__(daemon=True)
        self.address, self.tick_s, self.ticks = address, tick_s, []
        self.arp = socket.socket(socket.AF_PACKET, socket.SOCK_RAW | socket.SOCK_NONBLOCK, socket.htons(ETH_P_ARP))
        self.arp.bind(("eth0", ETH_P_ARP))
        self.icmp = socket.socket(socket.AF_INET, socket.SOCK_RAW | socket.SOCK_NONBLOCK, socket.IPPROTO_ICMP)

    def send_probes(self, number):
        mac = bytes([2, 0x43, 0, 0, 0, number % 256])
        self.arp.send(b"\xff" * 6 + mac + bytes.fromhex("08060001080006040001") + mac + bytes(10) + socket.inet_aton(self.address))
        total = 0x0800 + number % 256
        try:
            self.icmp.sendto(struct.pack("!BBHHH", 8, 0, ~total & 0xFFFF, 0, number % 256), (self.address, 0))
        except OSError:
            pass  # the address is unresolved, so the ping counts as lost

    def find_tick(self, low_byte):
        last = len(self.ticks) - 1
        return self.ticks[max(0, last - (last - low_byte) % 256)]

    @staticmethod
    def drain(source):
        try:
            while True:
                yield source.recv(128)
        except BlockingIOError:
            return

    def run(self):
        for number in itertools.count():
            self.ticks.append(Tick())
            self.send_probes(number)
            for frame in self.drain(self.arp):
                if frame[:2] == b"\x02\x43" and frame[21] == 2:
                    self.find_tick(frame[5]).owners.add(frame[11])  # the last MAC byte is the node number
            for packet in self.drain(self.icmp):
                tick = self.find_tick(packet[27])
                tick.has_reply |= packet[20] == 0 and time.monotonic() < tick.at + LATE_S
            time.sleep(max(0, self.ticks[-1].at + self.tick_s - time.monotonic()))

    def await_owner(self, stable_s):
        """Returns the node that has been the only owner, and has replied to every ping, for stable_s."""
        end = time.monotonic() + 120
        while time.monotonic() < end:
            time.sleep(stable_s)
            ticks = self.ticks[-int(stable_s / self.tick_s):-2]
            if ticks and all(tick.has_reply and len(tick.owners) == 1 and tick.owners == ticks[0].owners for tick in ticks):
                return min(ticks[0].owners)
        raise TimeoutError("timed out waiting for a single responsive VIP owner")


def measure(ticks):
    """Returns the longest outage and the total time with two owners and with none."""
    gap_s = two_s = none_s = run_s = 0
    for tick, following in zip(ticks, ticks[1:]):
        lasted_s = following.at - tick.at
        run_s = 0 if tick.has_reply else run_s + lasted_s
        gap_s = max(gap_s, run_s)
        two_s += lasted_s * (len(tick.owners) > 1)
        none_s += lasted_s * (not tick.owners)
    return {"gap_ms": round(gap_s * 1000, 2), "two_s": round(two_s, 4), "none_s": round(none_s, 4),
            "lost": sum(not tick.has_reply for tick in ticks), "moved": ticks[0].owners != ticks[-1].owners}


class Lab:
    def __init__(self, contender, prefix, directory, programs, address):
        program, time_ms = contender.split("-")
        self.is_starling, self.time_s = program == "starling", int(time_ms) / 1000
        self.prefix, self.directory, self.programs, self.address = prefix, Path(directory), Path(programs), address
        # A fault must outlast a failover, which takes one lease duration or just over three VRRP advertisements.
        self.fault_s = max(2, self.time_s * (2 if self.is_starling else 5))
        self.processes, self.ready_at = {}, 0

    def run(self, where, *command, check=True):
        subprocess.run(["ip", "netns", "exec", f"{self.prefix}{where}", *command], check=check, capture_output=True)

    def start(self, node):
        base = self.directory / f"n{node}"
        command = [self.programs / "starlingd", "--config", f"{base}.conf", "--join.seeds=10.77.0.1,10.77.0.2,10.77.0.3"]
        if not self.is_starling:
            for stale in ("pid", "vrrp"):
                Path(f"{base}.{stale}").unlink(missing_ok=True)
            command = ["keepalived", "-n", "-l", "-P", "-f", f"{base}.conf", "-p", f"{base}.pid", "-r", f"{base}.vrrp"]
        with open(f"{base}.log", "a", encoding="utf-8") as log:
            self.processes[node] = subprocess.Popen(["ip", "netns", "exec", f"{self.prefix}{node}", *command], stdout=log, stderr=log,
                                                    start_new_session=True)
        self.ready_at = time.monotonic() + 0.5 + (VOTER_STARTUP_S if self.is_starling else 0)

    def signal(self, node, number):
        os.killpg(self.processes[node].pid, number)

    def kill_processes(self, node):
        """Kills a node. Its processes are stopped first so that none can react to another's exit."""
        process = self.processes[node]
        self.signal(node, signal.SIGSTOP)
        self.signal(node, signal.SIGKILL)
        del self.processes[node]
        process.wait()
        shutil.rmtree(f"/run/dpdk/starling-{process.pid}", ignore_errors=True)

    def kill(self, node):
        self.kill_processes(node)
        time.sleep(self.fault_s)
        self.start(node)

    def power(self, node):
        self.run("sw", "bridge", "link", "set", "dev", f"p{node}", "state", "disabled")
        self.kill_processes(node)
        time.sleep(self.fault_s)
        self.run(node, "ip", "address", "del", f"{self.address}/24", "dev", "eth0", check=False)
        self.run(node, "tc", "qdisc", "del", "dev", "eth0", "clsact", check=False)
        self.run("sw", "bridge", "link", "set", "dev", f"p{node}", "state", "forwarding")
        self.start(node)

    def stop(self, node):
        self.signal(node, signal.SIGSTOP)
        time.sleep(2)
        self.signal(node, signal.SIGCONT)

    def one_way(self, node, directions=("iifname p{} oifname != p6",)):
        self.run("sw", "nft", "; ".join(f"add rule bridge lab cut {direction.format(node)} drop" for direction in directions))
        time.sleep(self.fault_s)
        self.run("sw", "nft", "flush chain bridge lab cut")

    def cut(self, node):
        self.one_way(node, ("iifname p{} oifname != p6", "oifname p{} iifname != p6"))

    def starve(self, node):
        end = time.monotonic() + self.fault_s
        while time.monotonic() < end:
            self.signal(node, signal.SIGSTOP)
            time.sleep(random.uniform(0.05, 0.7))
            self.signal(node, signal.SIGCONT)
            time.sleep(0.002)

    def move(self, node):
        to = random.choice([other for other in NODES if other != node])
        subprocess.run([self.programs / "starling", "--socket", self.directory / f"n{node}.sock", "group", "move", "vip", f"n{to}"],
                       check=True, stdout=subprocess.DEVNULL)


def inject_faults(contender, lab, client, kinds, count):
    for node in NODES:
        lab.start(node)
    client.start()
    for kind in itertools.islice(itertools.cycle(kinds), count):
        time.sleep(max(0, lab.ready_at - time.monotonic()))
        client.await_owner(0.3)
        time.sleep(random.uniform(0, lab.time_s))  # randomize the phase relative to renewals and advertisements
        owner = client.await_owner(0.05)
        first = len(client.ticks) - 3
        getattr(lab, kind.replace("-", "_"))(owner)
        client.await_owner(0.3 if kind == "move" else 1)
        print(json.dumps({"contender": contender, "kind": kind, **measure(client.ticks[first:-2])}), flush=True)


def main(contender, prefix, directory, programs, address, kinds, count):
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    lab = Lab(contender, prefix, directory, programs, address)
    try:
        inject_faults(contender, lab, Client(address, 0.0005 if kinds == "move" else 0.002), kinds.split(","), int(count))
    except (TimeoutError, subprocess.CalledProcessError) as error:
        logs = (f"{log.name}: {line}" for log in sorted(lab.directory.glob("*.log")) for line in log.read_text().splitlines()[-6:])
        sys.exit("\n".join([f"{contender}: {error}", *logs]))
    finally:
        for node in list(lab.processes):
            lab.kill_processes(node)


if __name__ == "__main__":
    main(*sys.argv[1:])
