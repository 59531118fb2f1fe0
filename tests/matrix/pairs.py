# SPDX-License-Identifier: BSD-3-Clause
"""The programs that are compared. In each, n1 has the higher priority and starts as the owner, and no node preempts."""
import contextlib
import os
import shutil
import signal
import socket

from network import HOSTS, VIP
from lab import RUN, on_host, shell, spawn
from topology import ROUTER, host_number

OWNER, STANDBY = HOSTS["owner"], HOSTS["standby"]


class Pair:
    """Subclasses implement config(), command() and form()."""

    def __init__(self, build, trial, network, log_directory):
        self.build = build
        self.trial = trial
        self.tracks_router = trial.setup.tracks_router
        self.network = network
        self.family = network.family
        self.log_directory = log_directory
        self.processes = {}

    def start(self, host):
        (RUN / host).mkdir(0o700)
        (RUN / host / "conf").write_text(self.config(host))
        self.processes[host] = spawn([*on_host(host), *self.command(RUN / host)], self.log_directory / f"{host}.log")

    def power_off(self, host):
        """Stop the processes first, so that they cannot hand over when the host loses carrier."""
        pids = [int(pid) for pid in shell(f"ip netns pids {host}").stdout.split() if int(pid) != os.getpid()]
        send_signal(pids, signal.SIGSTOP)
        self.network.unplug_host(host)
        send_signal(pids, signal.SIGKILL)

    def stop(self, host):
        self.processes[host].terminate()


def send_signal(pids, number):
    for pid in pids:
        with contextlib.suppress(ProcessLookupError):
            os.kill(pid, number)


class Starling(Pair):
    def config(self, host):
        seeds = ", ".join(self.family.address(seed, self.network.heartbeat_plane) for seed in HOSTS.values())
        suffix = "6" if self.family.number == socket.AF_INET6 else ""
        tracking = f"track_ip{suffix} = {self.family.address(ROUTER)}" if self.tracks_router else ""
        return f"""
[cluster]
name = matrix
[node]
name = {host}
[join]
seeds = {seeds}
[protocol]
max_pause = 1s
[security]
key_file = {RUN}/keys
[control]
socket = {RUN / host}/sock
[failover]
voters = n1, n2
lease_duration = 2s
[group web]
candidates = n1, n2
interface = etha
address{suffix} = {self.family.with_length(VIP)}
require_quorum = no
{tracking}
"""

    def command(self, directory):
        return [self.build / "starlingd", "--config", directory / "conf"]

    def cli(self, host, arguments):
        return shell(f"'{self.build}/starling' --socket {RUN / host}/sock {arguments}", check=False).returncode == 0

    def form(self, client):
        shell(f"'{self.build}/starling' keygen {RUN}/keys")
        self.start(OWNER)
        self.start(STANDBY)
        client.watch_until("a node serves", client.steady_server)
        client.watch_until("both nodes are ready", lambda: all(self.cli(host, "health --check") for host in HOSTS.values()))
        client.watch_until("n1 is the owner", lambda: client.steady_server() == OWNER or self.cli(OWNER, f"group move web {OWNER}"))


class PollModeStarling(Starling):
    """Each node runs on the model NIC of tests/lab/nics, which is wired to etha and answers for the VIP itself."""

    def config(self, host):
        port = f"[port]\ndevice = pci:0000:3b:00.0\naddress = {self.family.with_length(host)}\n[eal]\nhugepages = no\n"
        return super().config(host).replace("interface = etha\n", "") + port

    def command(self, directory):
        model = self.build / "tests/lab/libmodel_nic.so"
        return ["env", f"LD_PRELOAD={model}", "MODEL_NIC_WIRE=etha", *super().command(directory)]

    def start(self, host):
        shell("ip address flush dev etha", host)
        super().start(host)


class Keepalived(Pair):
    def config(self, host):
        """Use the default timers, and two options that help keepalived.

        Without dont_track_primary, a pulled cable stops both nodes. Without vrrp_higher_prio_send_advert, the clients keep
        the loser's MAC address after a partition. A silent router would stop both nodes too, and any result would then
        pass, so keepalived does not track one.
        """
        tracks_router = self.tracks_router and not self.trial.silences_router
        interfaces = "interface ethb\ndont_track_primary\ntrack_interface {\netha\n}" if self.network.has_cable else "interface etha"
        # In IPv6, the default source would be the VIP, whose replies may go to another owner.
        ping = f"{shutil.which('ping')} -c1 -W1 -I {self.family.address(host)} {self.family.address(ROUTER)}"
        script = f'vrrp_script router {{\nscript "{ping}"\ntimeout 2\nfall 3\n}}'
        tracking = "track_script {\nrouter\n}"
        return f"""
global_defs {{
script_user root
enable_script_security
vrrp_higher_prio_send_advert true
}}
{script if tracks_router else ""}
vrrp_instance web {{
virtual_router_id 1
priority {200 - host_number(host)}
nopreempt
{interfaces}
virtual_ipaddress {{
{self.family.with_length(VIP)} dev etha
}}
{tracking if tracks_router else ""}
}}
"""

    def command(self, directory):
        return ["keepalived", "--dont-fork", "--log-console", "--vrrp", "--use-file", directory / "conf",
                "--pid", directory / "parent.pid", "--vrrp_pid", directory / "vrrp.pid"]

    def form(self, client):
        self.start(OWNER)
        client.watch_until("n1 serves", client.steady_server)
        self.start(STANDBY)
        client.watch_until("n2 is the backup", lambda: "BACKUP STATE" in (self.log_directory / f"{STANDBY}.log").read_text())


PROGRAMS = {"starling": Starling, "keepalived": Keepalived, "poll-mode": PollModeStarling, "kernel": Starling}
# The program under test, and the one that it must match.
KEEPALIVED_COMPARISON = ("starling", "keepalived")
POLL_MODE_COMPARISON = ("poll-mode", "kernel")
