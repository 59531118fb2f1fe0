#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Runs two pods of each kind in scripts/examples/kubernetes that needs no card from an image, as near to Kubernetes as it goes without one: the manifest's
commands, rights, volumes, probes and interface, in two namespaces of a lab. `scripts/image --test` calls it.

    pods.py LAB_PREFIX COMMAND...    COMMAND: buildah with its storage, up to the container's name
"""
import json
import os
import pathlib
import subprocess
import sys
import tempfile
import time

import manifests

PATIENCE_S = 60
# The capabilities that buildah grants by default. It would forget additions after "all".
USUAL_RIGHTS = "CHOWN DAC_OVERRIDE FOWNER FSETID KILL NET_BIND_SERVICE SETFCAP SETGID SETPCAP SETUID SYS_CHROOT"
LAB, *BUILDAH = sys.argv[1:]
KINDS = ("base", "plain")


def run(*command):
    subprocess.run([str(word) for word in command], check=True, stdout=subprocess.DEVNULL)


class Pod:
    def __init__(self, objects, number, folder):
        self.objects = objects
        self.namespace, self.folder = f"{LAB}{number}", folder / str(number)
        self.address = f"10.244.{number}.7"
        self.variables = {"NODE_NAME": f"worker-{number}", "POD_IP": self.address}
        self.processes = []
        (self.folder / "run").mkdir(parents=True)
        (self.folder / "etc").mkdir()

    def plug(self):
        """Sets up the network as the cluster would. With `plain`, as Multus would: the node's interface has no address,
        the usual one has the pod's."""
        inside = ["ip", "netns", "exec", self.namespace]
        if not any(one["kind"] == "NetworkAttachmentDefinition" for one in self.objects):
            run(*inside, "ip", "address", "add", f"{self.address}/16", "dev", "eth0")
            run(*inside, "ip", "link", "set", "lo", "up")
            return
        run(*inside, "ip", "link", "set", "eth0", "down")
        run(*inside, "ip", "link", "set", "eth0", "name", "net1")
        run(*inside, "ip", "link", "add", "eth0", "type", "veth", "peer", "name", "host0")
        run(*inside, "ip", "address", "add", f"{self.address}/24", "dev", "eth0")
        for name in ("lo", "eth0", "host0", "net1"):
            run(*inside, "ip", "link", "set", name, "up")
        network = json.loads(manifests.only(self.objects, "NetworkAttachmentDefinition")["spec"]["config"])
        for name, value in network["plugins"][1]["sysctl"].items():
            run(*inside, "sysctl", "-w", f"{name.replace('IFNAME', 'net1')}={value}")

    def configure(self, keys, hosts):
        configuration = manifests.only(self.objects, "ConfigMap")["data"]["starlingd.conf"]
        (self.folder / "etc/starlingd.conf").write_text(configuration, encoding="utf-8")
        (self.folder / "etc/keys").write_bytes(keys)
        # With `fsGroup`, the kubelet gives that group the file and the folder that the pod writes to.
        group = manifests.security(self.objects, "starlingd")["fsGroup"]
        os.chown(self.folder / "etc/keys", 0, group)
        (self.folder / "etc/keys").chmod(0o440)
        os.chown(self.folder / "run", 0, group)
        (self.folder / "run").chmod(0o2777)
        (self.folder / "hosts").write_text(hosts, encoding="utf-8")

    def command(self, name, words):
        """The command line that runs a command in the container `name`."""
        security = manifests.security(self.objects, name)
        assert security["capabilities"]["drop"] == ["ALL"]
        rights = [f"--cap-drop=CAP_{right}" for right in USUAL_RIGHTS.split()]
        rights += [f"--cap-add=CAP_{right}" for right in security["capabilities"].get("add", [])]
        user = f"{security['runAsUser']}:{security.get('runAsGroup', 0)}"
        # The file is the namespace's alone; buildah gives the container what it finds there.
        with_hosts = ["sh", "-c", 'mount --bind "$0" /etc/hosts && exec "$@"', f"{self.folder}/hosts"]
        return ["ip", "netns", "exec", self.namespace, *with_hosts, *BUILDAH[:-1], "run", "--isolation=chroot", *rights, f"--user={user}",
                f"--volume={self.folder}/etc:/etc/starling:ro", f"--volume={self.folder}/run:/run", BUILDAH[-1], "--", *manifests.expand(words, self.variables)]

    def start(self, name, words):
        log = open(self.folder / f"{name}.log", "wb")
        self.processes.append(subprocess.Popen(self.command(name, words), stdout=log, stderr=log, stdin=subprocess.DEVNULL))

    def probe(self, kind):
        words = manifests.container(self.objects, "starlingd")[kind]["exec"]["command"]
        return subprocess.run(self.command("starlingd", words), capture_output=True, check=False).returncode == 0

    def stop(self):
        for process in self.processes:
            process.terminate()
        for process in self.processes:
            process.wait()


def wait_for(what, condition, pods):
    end = time.monotonic() + PATIENCE_S
    while not condition():
        if time.monotonic() > end or any(process.poll() is not None for pod in pods for process in pod.processes):
            logs = "".join(log.read_text(errors="replace")[-2000:] for pod in pods for log in sorted(pod.folder.glob("*.log")))
            sys.exit(f"pods.py: {what}: not after {PATIENCE_S} s, or a container has ended\n{logs}")
        time.sleep(0.2)


def try_kind(kind):
    objects = manifests.read(kind)
    service = manifests.only(objects, "Service")["metadata"]["name"]
    with tempfile.TemporaryDirectory() as name:
        folder = pathlib.Path(name)
        pods = [Pod(objects, number, folder) for number in (1, 2)]
        hosts = "".join(f"{pod.address} {service}\n" for pod in pods)
        keys = subprocess.run([*BUILDAH[:-1], "run", "--isolation=chroot", f"--volume={folder}:/made", BUILDAH[-1], "--", "starling", "keygen", "/made/keys"],
                              check=True, capture_output=True)
        assert keys.returncode == 0
        try:
            for pod in pods:
                pod.plug()
                pod.configure((folder / "keys").read_bytes(), hosts)
                pod.start("starlingd", ["starlingd", *manifests.container(objects, "starlingd")["args"]])
            for probe in ("startupProbe", "livenessProbe", "readinessProbe"):
                wait_for(probe, lambda probe=probe: all(pod.probe(probe) for pod in pods), pods)

            def members(pod):
                answer = subprocess.run(pod.command("starlingd", ["starling", "--json", "members"]), capture_output=True, check=False)
                return [one["status"] for one in json.loads(answer.stdout)["members"]]

            wait_for("both see each other", lambda: all(members(pod) == ["alive", "alive"] for pod in pods), pods)
            print(f"pods.py: {kind}: two pods, each ready, see each other")
            first = pods[0]
            first.start("starling-web", manifests.container(objects, "starling-web")["command"])
            scrape = ["ip", "netns", "exec", first.namespace, sys.executable, "-c",
                      f"import urllib.request; print(urllib.request.urlopen('http://{first.address}:7980/metrics').read().decode())"]
            wait_for("metrics", lambda: "starling_" in subprocess.run(scrape, capture_output=True, text=True, check=False).stdout, pods)
            print(f"pods.py: {kind}: Prometheus would find their figures")
        finally:
            for pod in pods:
                pod.stop()
                run("ip", "netns", "exec", pod.namespace, "ip", "address", "flush", "dev", "eth0")


if __name__ == "__main__":
    for each in KINDS:
        try_kind(each)
