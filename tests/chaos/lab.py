# SPDX-License-Identifier: BSD-3-Clause
"""The environment of the nodes: namespaces, the switch, credentials, etcd and FRR."""
import itertools
import os
import shlex
import shutil
import subprocess
import sys
import threading
from pathlib import Path

from topology import BFD_ADDRESS, CLUSTER, NODES, PLANES, ROUTER, SWITCH, TOPOLOGY, address, host_number

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "scripts"))
from lib.launcher import TIMEOUT_S, Client, spawn, wait_until  # noqa: E402, F401 (the other modules import these from here)

RUN = Path("/run/chaos")
STORE = ",".join(f"http://{address(ROUTER, plane)}:2379" for plane in PLANES)
PROGRAMS = ["etcd", "/usr/lib/frr/zebra", "/usr/lib/frr/bfdd"]
UNSHARE = ["unshare", "--mount", "--net", "--pid", "--fork", "--mount-proc", "--kill-child"]

serial_numbers = itertools.count(1)


def missing_prerequisite(programs):
    """Return what this machine lacks to run a lab with these programs, or None."""
    for program in ["ip", "nft", "nsenter", "unshare", *programs]:
        if not shutil.which(program):
            return program
    if subprocess.run([*UNSHARE, "true"], capture_output=True).returncode != 0:
        return "root, with permission to create namespaces"
    return None


def enter_namespaces():
    """Execute this program again in private namespaces, which the kernel cleans up however it exits."""
    if "STARLING_CHAOS_ISOLATED" not in os.environ:
        os.environ["STARLING_CHAOS_ISOLATED"] = "1"
        # The shell remains as PID 1 to reap orphans.
        os.execvp("unshare", [*UNSHARE, "bash", "-c", '"$@"; exit', "-", sys.executable, "-B", *sys.argv])


def start_thread(function, *args):
    thread = threading.Thread(target=function, args=args, daemon=True)
    thread.start()
    return thread


def run_parallel(function, items):
    for thread in [start_thread(function, item) for item in items]:
        thread.join()


def on_host(host):
    return ["nsenter", f"--net=/run/netns/{host}"] if host else []


def shell(script, host=None, check=True):
    result = subprocess.run([*on_host(host), "sh", "-ec", script], text=True, capture_output=True)
    if check and result.returncode != 0:
        raise RuntimeError(f"'{script}' exited with {result.returncode}: {result.stderr}")
    return result


def create_network(addresses):
    """Connect etha and ethb to one bridge per plane, given {host: {plane: address}}. The switch port of n1 on plane a is an1."""
    shell(f"mount -t tmpfs -o mode=755 none /run; mkdir {RUN}; ip netns add {SWITCH}")
    for plane in sorted(set().union(*addresses.values())):
        shell(f"ip link add name br{plane} up type bridge", SWITCH)
    for host, planes in addresses.items():
        shell(f"ip netns add {host}; ip -n {host} link set lo up")
        for plane, host_address in planes.items():
            shell(f"ip link add name {plane}{host} up master br{plane} type veth peer name eth{plane} "
                  f"address 02:00:00:00:0{plane}:{host_number(host):02x} netns {host}", SWITCH)
            shell(f"ip address add {host_address} dev eth{plane}; ip link set eth{plane} up", host)


class Lab:
    def __init__(self, build, log_directory, signing):
        self.signing = signing
        self.build = build
        self.clock_library = build / "tests/chaos/libclock_step.so"
        self.log_directory = log_directory
        create_network({host: {plane: f"{address(host, plane)}/24" for plane in PLANES} for host in NODES + [ROUTER]})
        self.cli(f"keygen {RUN}/keys")
        self.cli(f"cert init-authority {RUN}/ca.key")
        if TOPOLOGY.has_integrations:
            self.start_etcd()
            self.start_frr()

    def spawn(self, host, log_name, command, **options):
        """The PID namespace ends the process. A Launcher would end it with the thread that started it."""
        return spawn([*on_host(host), *command], self.log_directory / f"{log_name}.log", **options)

    def cli(self, arguments, host=None, check=True):
        return shell(f"{shlex.quote(str(self.build / 'starling'))} {arguments}", host, check)

    def commit_policy(self, arguments):
        """Run a command as the authority, and return whether etcd confirmed it."""
        options = f"--authority {RUN}/ca.key --store {STORE} --cluster {CLUSTER}"
        return self.cli(f"{arguments} {options}", ROUTER, check=False).returncode == 0

    def start_etcd(self):
        self.etcd = self.spawn(ROUTER, "etcd", ["etcd", "--data-dir", RUN / "etcd",
                                                "--listen-client-urls", STORE, "--advertise-client-urls", STORE])

    def start_frr(self):
        # FRR names its temporary files by PID, which is not unique across concurrent runs.
        shell("install -d -o frr -g frr /run/frr /var/tmp/frr; mount -t tmpfs none /var/tmp/frr")
        (RUN / "bfdd.conf").write_text(f"bfd\n peer {BFD_ADDRESS}\n")
        self.spawn(ROUTER, "frr", ["/usr/lib/frr/zebra", "-f", "/dev/null", "-P", "0"])
        if not wait_until(Path("/run/frr/zserv.api").exists):
            raise RuntimeError("zebra did not start: see frr.log")
        self.bfdd = self.spawn(ROUTER, "frr", ["/usr/lib/frr/bfdd", "-f", RUN / "bfdd.conf", "-P", "0", "--log", "stdout"])
