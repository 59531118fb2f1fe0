# SPDX-License-Identifier: BSD-3-Clause
"""The faults. Each one declares what it affects, lasts for the given time, and then heals itself."""
import collections
import contextlib
import re
import signal
import threading
import time

from lab import RUN, run_parallel, serial_numbers, shell, wait_until
from topology import ADMIN_NODE, AGENT, DAEMONS, NODES, PLANES, ROUTER, SEEDS, SWITCH, TOPOLOGY, VIPS, address

FAULTS = {}  # name -> the possible values of each argument that follows the duration
CANDIDATES = sorted({name for vip in VIPS.values() for name in vip.candidates})
# Signed keys with a TTL tolerate a skew of one minute (docs/signing.md), and two clocks can step in opposite directions.
CLOCK_STEP_S = 25 if TOPOLOGY.signing else 3600


def fault(*domains, when=True):
    """Make a method of Injector available to plans, if the topology allows it."""
    def register(method):
        if when:
            FAULTS[method.__name__] = [list(domain) for domain in domains]
        return method
    return register


def one_way_links(sources, targets, planes=PLANES):
    return {(plane, source, target) for plane in planes for source in sources for target in targets if source != target}


def links_between(side, other_side, planes=PLANES):
    return one_way_links(side, other_side, planes) | one_way_links(other_side, side, planes)


def cable_links(node, plane):
    return links_between([node], NODES + [ROUTER], [plane])


class Injector:
    def __init__(self, lab, nodes, history):
        self.lab = lab
        self.nodes = nodes
        self.history = history
        self.locks = collections.defaultdict(threading.Lock)  # serializes faults on the same resource

    def inject(self, step):
        time.sleep(step.start_s)
        getattr(self, step.fault)(step.seconds, *step.arguments)

    @contextlib.contextmanager
    def declared(self, name, nodes=(), links=(), **fields):
        """Record which nodes and links the checkers must not expect to work."""
        fault_id = next(serial_numbers)
        self.history.record("fault", id=fault_id, name=name, nodes=list(nodes), links=sorted(links), **fields)
        yield
        self.history.record("heal", id=fault_id)

    def retry(self, node, action, attempt):
        if not wait_until(attempt, interval_s=0.5):
            self.history.record("timeout", node=node, action=action)

    # Processes

    @contextlib.contextmanager
    def stopped(self, name, node, graceful=False):
        with self.locks["process", node], self.declared(name, [node]):
            self.nodes[node].stop(graceful)
            yield
            self.nodes[node].start()

    @fault(NODES)
    def kill(self, seconds, node):
        with self.stopped("kill", node):
            time.sleep(seconds)

    @fault(NODES)
    def power_off(self, seconds, node):
        """Kill the daemon's child processes too, so that they cannot clean up. The web server keeps running."""
        with self.stopped("power_off", node):
            shell(f"for pid in $(ip netns pids {node}); do grep -q http_service /proc/$pid/cmdline || kill -KILL $pid || :; done")
            time.sleep(seconds)

    @fault(NODES)
    def stop(self, seconds, node):
        with self.stopped("stop", node, graceful=True):
            time.sleep(seconds)

    @fault(DAEMONS)
    def restart(self, _seconds, node):
        """A planned restart, as in a package upgrade."""
        with self.locks["process", node], self.declared("restart", [node]):
            self.nodes[node].stop_signal = signal.SIGUSR2
            self.nodes[node].stop(graceful=True)
            self.nodes[node].stop_signal = signal.SIGTERM
            self.nodes[node].start()

    @fault(NODES)
    def crash_loop(self, seconds, node):
        for _ in range(4):
            self.kill(0, node)
            time.sleep(seconds / 20)

    @fault()
    def kill_seeds(self, seconds):
        run_parallel(lambda node: self.kill(seconds, node), SEEDS)

    @fault(NODES)
    def blackout(self, seconds, survivor):
        """Power off all other nodes. The seeds return last."""
        victims = [node for node in reversed(NODES) if node != survivor]
        run_parallel(lambda node: self.power_off(seconds * victims.index(node) / len(victims), node), victims)

    @fault(NODES)
    def pause(self, seconds, node):
        with self.locks["process", node], self.declared("pause", [node]):
            self.nodes[node].pause(seconds)

    @fault(DAEMONS, ["ahead", "behind"])
    def step_clock(self, seconds, node, direction):
        """Step the wall clock, and then correct it. This excuses nothing."""
        with self.locks["clock", node], self.declared("step_clock"):
            self.nodes[node].set_clock_offset(CLOCK_STEP_S if direction == "ahead" else -CLOCK_STEP_S)
            time.sleep(seconds)
            self.nodes[node].set_clock_offset(0)

    # Network

    def drop(self, name, seconds, links, match="", **fields):
        table = f"bridge fault{next(serial_numbers)}"
        ports = ", ".join(f'"{plane}{source}" . "{plane}{target}"' for plane, source, target in links)
        with self.declared(name, links=links, **fields):
            shell(f"nft 'add table {table}; add chain {table} faults {{ type filter hook forward priority 0; }}; "
                  f"add rule {table} faults iifname . oifname {{ {ports} }} {match} drop'", SWITCH)
            time.sleep(seconds)
            shell(f"nft delete table {table}", SWITCH)

    @fault(NODES, NODES, NODES, when=len(NODES) > 3)
    def partition(self, seconds, *side):
        self.drop("partition", seconds, links_between(side, set(NODES) - set(side)))

    @fault(NODES)
    def isolate(self, seconds, node):
        self.partition(seconds, node)

    @fault(*[NODES] * min(2, len(NODES) - 1))
    def flap(self, seconds, *side):
        for _ in range(int(seconds / 3) + 1):
            self.partition(2, *side)
            time.sleep(0.7)

    @fault(NODES, NODES)
    def block_pair(self, seconds, node, peer):
        self.drop("block_pair", seconds, links_between([node], [peer]))

    @fault(NODES, NODES)
    def block_one_way(self, seconds, source, target):
        self.drop("block_one_way", seconds, one_way_links([source], [target]))

    @fault(NODES)
    def block_inbound(self, seconds, node):
        self.drop("block_inbound", seconds, one_way_links(NODES, [node]))

    @fault(NODES)
    def block_outbound(self, seconds, node):
        self.drop("block_outbound", seconds, one_way_links([node], NODES))

    @fault(NODES)
    def loss(self, seconds, node):
        self.drop("loss", seconds, links_between([node], NODES), "numgen random mod 100 < 30")

    @fault(NODES, PLANES)
    def block_port(self, seconds, node, plane):
        self.drop("block_port", seconds, cable_links(node, plane))

    @fault(PLANES)
    def block_plane(self, seconds, plane):
        self.drop("block_plane", seconds, links_between(NODES, NODES + [ROUTER], [plane]))

    @fault(NODES, PLANES)
    def link_down(self, seconds, node, plane):
        with self.declared("link_down", links=cable_links(node, plane)):
            shell(f"ip link set {plane}{node} down; sleep {seconds}; ip link set {plane}{node} up", SWITCH)

    @fault(NODES, PLANES)
    def remove_address(self, seconds, node, plane):
        target = f"{address(node, plane)}/24 dev eth{plane}"
        # A node refuses to start without its address, so this excludes faults of the process.
        with self.locks["process", node], self.declared("remove_address", links=cable_links(node, plane), spares_arp=True):
            shell(f"ip address del {target}; sleep {seconds}; ip address add {target}", node)

    # Faults that cut only gossip, and leave the clients' network working

    @fault(NODES, ["in", "out", "both"], when=not TOPOLOGY.require_quorum)
    def firewall(self, seconds, node, direction):
        links = {"in": one_way_links(NODES, [node]), "out": one_way_links([node], NODES), "both": links_between([node], NODES)}
        self.drop("firewall", seconds, links[direction], "meta l4proto udp", spares_arp=True)

    @fault(DAEMONS, when=not TOPOLOGY.require_quorum)
    def wrong_key(self, seconds, node):
        """Restart the daemon with another cluster key, and later with the right one."""
        daemon, links = self.nodes[node], links_between([node], NODES)
        other_key = RUN / f"key{next(serial_numbers)}"
        self.lab.cli(f"keygen {other_key}")

        def restart_with(key_file):
            with self.stopped("stop", node, graceful=True):
                shell(f"cp -p {key_file} {daemon.directory}/keys")

        with self.locks["keyring"], self.declared("wrong_key", links=links, spares_arp=True):
            restart_with(other_key)
            time.sleep(seconds)
            restart_with(RUN / "keys")

    # Operator actions

    def withdraw(self, seconds, node, service, **fields):
        with self.locks["service", node], self.declared(service, [node]):
            if self.nodes[node].execute("set-service", service=service, **fields):
                time.sleep(seconds)
            self.retry(node, "resume", lambda: self.nodes[node].execute("set-service", service="serving"))

    @fault(NODES)
    def drain(self, seconds, node):
        self.withdraw(seconds, node, "draining")

    @fault(VIPS)
    def drain_candidates(self, seconds, vip):
        run_parallel(lambda node: self.drain(seconds, node), VIPS[vip].candidates)

    @fault(DAEMONS)
    def maintenance(self, seconds, node):
        self.withdraw(seconds, node, "maintenance", duration_ns=600 * 10**9)

    @fault(DAEMONS)
    def reload(self, _seconds, node):
        self.nodes[node].write_config()
        self.nodes[node].execute("reload")

    @fault(NODES, DAEMONS)
    def remove(self, seconds, member, via):
        """The daemon refuses this unless another fault has made the member removable."""
        time.sleep(seconds / 2)
        self.nodes[via].execute("remove", name=member)

    @fault(CANDIDATES)
    def move_vips(self, _seconds, node):
        with self.declared("move_vips"):
            for name, vip in VIPS.items():
                if node in vip.candidates:
                    self.nodes[node].execute("move-group", group=name, to=node)

    @fault(when=TOPOLOGY.has_integrations)
    def misadvertise(self, seconds):
        """Run the agent with an advertised UDP port on which nothing listens."""
        with self.stopped("misadvertise", AGENT):
            self.nodes[AGENT].start(advertise=f"{address(AGENT, 'a')}:9")
            self.history.record("exclude", node=AGENT, reason="unreachable")
            time.sleep(seconds)
            self.nodes[AGENT].stop(graceful=False)

    @fault(NODES, when=TOPOLOGY.has_integrations)
    def revoke(self, seconds, node):
        with self.locks["policy", node], self.declared("revoke", [node]):
            # A revocation with an end leaves the node's certificate valid.
            if self.lab.commit_policy(f"policy revoke {node} --until 24h --reason test"):
                self.history.record("exclude", node=node, reason="revoked")
            time.sleep(seconds)
            self.history.record("include", node=node, reason="revoked")
            self.retry(node, "unrevoke", lambda: self.lab.commit_policy(f"policy unrevoke {node}"))

    def change_keyring(self, command):
        """Apply one step of a key rotation to all nodes, and return the IDs in the keyring."""
        key_ids = re.search("--expect ([0-9a-f,]+)", self.lab.cli(f"keyring {command} --key-file {RUN}/keys").stdout)[1]
        for node in self.nodes.values():
            shell(f"cd {node.directory}; cp -p ../keys keys.new; mv keys.new keys; sleep 0.1")
        self.retry(ADMIN_NODE, f"keyring {command}",
                   lambda: self.nodes[ADMIN_NODE].cli(f"keyring --expect {key_ids}").returncode == 0)
        return key_ids.split(",")

    @fault()
    def rotate_key(self, _seconds):
        with self.locks["keyring"], self.declared("rotate_key"):
            new_key = RUN / f"key{next(serial_numbers)}"
            self.lab.cli(f"keygen {new_key}")
            old_id, new_id = self.change_keyring(f"install {new_key}")
            self.change_keyring(f"use {new_id}")
            self.change_keyring(f"remove {old_id}")

    # Dependencies

    @fault([node for vip in VIPS.values() if vip.has_check for node in vip.candidates])
    def fail_check(self, seconds, node):
        with self.locks["check", node]:
            with self.declared("fail_check", candidate=node):
                shell(f"cd {RUN}/{node}; touch unhealthy; sleep {seconds}; rm -f unhealthy")
            self.await_checks(node)

    def await_checks(self, node):
        """Flap damping delays a recovery by up to 30 s, which excuses a member that is down, but no VIP outage."""
        def have_passed():
            return any(item["name"] == "checks.failing" and item["value"] == 0 for item in self.nodes[node].items("stats"))
        self.retry(node, "pass checks", have_passed)

    @fault(DAEMONS)
    def crash_service(self, seconds, node, crashes=1):
        with self.locks["check", node], self.declared("hold_down", [node]):
            for _ in range(crashes):
                with self.declared("crash_service", [node]):
                    self.nodes[node].service.kill()
                    self.nodes[node].service.wait()
                    self.history.record("exclude", node=node, reason="unhealthy")
                    time.sleep(seconds / crashes)
                    self.history.record("include", node=node, reason="unhealthy")
                    self.nodes[node].start_service()
                time.sleep(1)
            self.await_checks(node)

    @fault(DAEMONS)
    def service_crash_loop(self, seconds, node):
        self.crash_service(seconds, node, crashes=4)

    @fault(DAEMONS)
    def fill_disk(self, seconds, node):
        with self.declared("fill_disk"):
            shell(f"cd {RUN}/{node}/state; cat /dev/zero >>filler || sleep {seconds}; rm -f filler")

    @fault(when=TOPOLOGY.has_integrations)
    def kill_etcd(self, seconds):
        with self.locks["etcd"], self.declared("kill_etcd"):
            self.lab.etcd.kill()
            self.lab.etcd.wait()
            time.sleep(seconds)
            self.lab.start_etcd()

    def sabotage(self, seconds):
        """Do undeclared, permanent damage, which must cause all of SABOTAGE_VIOLATIONS."""
        shell(f"ip address add {VIPS['vipa'].address}/24 dev etha", AGENT)
        shell(f"cd {RUN}; echo '#!/bin/sh' >n1/hook; touch n3/unhealthy n4/unhealthy n5/unhealthy")
        self.nodes["n2"].process.send_signal(signal.SIGABRT)
        self.nodes["n1"].request("set", key="data/unrecorded", value="0:")
        for _ in range(2):
            self.nodes["n1"].request("send-event", name="test", payload="0:n1:all:")
        self.lab.bfdd.kill()
        time.sleep(seconds)


SABOTAGE_VIOLATIONS = {"one_owner", "no_crash", "delivered_once", "all_up", "keys_as_written", "hook_matches_members",
                       "vips_served", "bfd_up"}
