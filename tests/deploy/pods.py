#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Runs two pods of each kind in scripts/examples/kubernetes that needs no card, as near to Kubernetes as it goes without one: the manifest's
commands, rights, volumes, probes and interface, in two namespaces of a lab. Then it changes the key in their Secret.

    pods.py PROGRAMS              the folder of a build, whose programs run with this machine's libraries
    pods.py --image COMMAND...    buildah with its storage, up to the container's name; `scripts/image --test` calls it so
"""
import importlib.util
import json
import os
import pathlib
import shutil
import signal
import subprocess
import sys
import tempfile
import time

if os.geteuid() != 0 or shutil.which("kubectl") is None or importlib.util.find_spec("yaml") is None:
    print("pods.py: skipped: it needs root, kubectl and python3-yaml")
    sys.exit(77)

import manifests

PATIENCE_S = 60
# The capabilities that buildah grants by default. It would forget additions after "all".
USUAL_RIGHTS = "CHOWN DAC_OVERRIDE FOWNER FSETID KILL NET_BIND_SERVICE SETFCAP SETGID SETPCAP SETUID SYS_CHROOT"
BUILDAH = sys.argv[2:] if sys.argv[1] == "--image" else None
LAB = f"sl{os.getpid()}-"
LAB_SCRIPT = [pathlib.Path(__file__).resolve().parents[2] / "scripts/lab", "--prefix", LAB]
# Makes the folder $1 a root like the image's, from this machine's /usr and the programs in $2, and runs the other arguments there.
ENTER_ROOT = """set -e; root=$1 programs=$2; shift 2
mount -t tmpfs -o mode=755 root "$root"; cd "$root"
mkdir -p usr dev sys proc run tmp opt etc/starling var/lib/starling
ln -s usr/bin usr/sbin usr/lib usr/lib64 .; ln -s /run var/run
for name in usr dev sys proc; do mount --rbind "/$name" "$name"; done
for name in starling starlingd starling-web; do touch "opt/$name"; mount --bind "$programs/$name" "opt/$name"; done
echo root:x:0:0::/:/usr/sbin/nologin >etc/passwd; echo root:x:0: >etc/group; echo 'hosts: files' >etc/nsswitch.conf; cp ../hosts etc/
mount --bind -o ro ../etc etc/starling; mount --bind ../run run; mount -o remount,bind,ro "$root"
exec chroot "$root" env PATH=/opt:/usr/bin "$@"
"""
KINDS = ("base", "plain")
OLD_KEY, NEW_KEY = (b"AES-128-GCM " + digit * 64 + b"\n" for digit in (b"1", b"2"))


def run(*command):
    subprocess.run([str(word) for word in command], check=True, stdout=subprocess.DEVNULL)


class Pod:
    def __init__(self, objects, number, folder):
        self.objects = objects
        self.namespace, self.folder = f"{LAB}{number}", folder / str(number)
        self.address = f"10.244.{number}.7"
        self.variables = {"NODE_NAME": f"worker-{number}", "POD_IP": self.address}
        self.processes = []
        for name in ("run", "etc", "root"):
            (self.folder / name).mkdir(parents=True)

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

    def write_secret(self, keys):
        """Writes a new folder and exchanges a link, as the kubelet does. With `fsGroup`, that group may read the file."""
        etc = self.folder / "etc"
        version = pathlib.Path(tempfile.mkdtemp(prefix="..", dir=etc))
        version.chmod(0o755)
        (version / "keys").write_bytes(keys)
        os.chown(version / "keys", 0, manifests.security(self.objects, "starlingd")["fsGroup"])
        (version / "keys").chmod(0o440)
        (etc / "..data_tmp").symlink_to(version.name)
        (etc / "..data_tmp").replace(etc / "..data")

    def configure(self, keys, hosts):
        configuration = manifests.only(self.objects, "ConfigMap")["data"]["starlingd.conf"]
        (self.folder / "etc/starlingd.conf").write_text(configuration, encoding="utf-8")
        self.write_secret(keys)
        (self.folder / "etc/keys").symlink_to("..data/keys")
        os.chown(self.folder / "run", 0, manifests.security(self.objects, "starlingd")["fsGroup"])
        (self.folder / "run").chmod(0o2777)
        (self.folder / "hosts").write_text(hosts, encoding="utf-8")

    def command(self, name, words):
        """The command line that runs a command in the container `name`."""
        security = manifests.security(self.objects, name)
        assert security["capabilities"]["drop"] == ["ALL"]
        words = manifests.expand(words, self.variables)
        if BUILDAH is None:
            rights = "".join(f",+{right.lower()}" for right in security["capabilities"].get("add", []))
            return ["ip", "netns", "exec", self.namespace, "sh", "-c", ENTER_ROOT, "sh", self.folder / "root", os.path.abspath(sys.argv[1]),
                    "setpriv", f"--reuid={security['runAsUser']}", f"--regid={security.get('runAsGroup', 0)}", f"--groups={security['fsGroup']}",
                    "--inh-caps=-all", f"--bounding-set=-all{rights}", "--no-new-privs", *words]
        rights = [f"--cap-drop=CAP_{right}" for right in USUAL_RIGHTS.split()]
        rights += [f"--cap-add=CAP_{right}" for right in security["capabilities"].get("add", [])]
        user = f"{security['runAsUser']}:{security.get('runAsGroup', 0)}"
        # The file is the namespace's alone; buildah gives the container what it finds there.
        with_hosts = ["sh", "-c", 'mount --bind "$0" /etc/hosts && exec "$@"', f"{self.folder}/hosts"]
        return ["ip", "netns", "exec", self.namespace, *with_hosts, *BUILDAH[:-1], "run", "--isolation=chroot", *rights, f"--user={user}",
                f"--volume={self.folder}/etc:/etc/starling:ro", f"--volume={self.folder}/run:/run", BUILDAH[-1], "--", *words]

    def start(self, name, words):
        log = open(self.folder / f"{name}.log", "wb")
        self.processes.append(subprocess.Popen(self.command(name, words), stdout=log, stderr=log, stdin=subprocess.DEVNULL))

    def probe(self, kind):
        words = manifests.container(self.objects, "starlingd")[kind]["exec"]["command"]
        return self.ask(words).returncode == 0

    def ask(self, words):
        return subprocess.run(self.command("starlingd", words), capture_output=True, check=False)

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


def change_key(pods):
    for keys in (OLD_KEY + NEW_KEY, NEW_KEY + OLD_KEY, NEW_KEY):
        for pod in pods:
            pod.write_secret(keys)
        wait_for("both have the keys of the Secret", lambda: pods[0].ask(["starling", "keyring"]).returncode == 0, pods)
    counts = [key["used_by"] for key in json.loads(pods[1].ask(["starling", "--json", "keyring"]).stdout)["keys"]]
    assert counts == [2], counts


def try_kind(kind):
    objects = manifests.read(kind)
    service = manifests.only(objects, "Service")["metadata"]["name"]
    with tempfile.TemporaryDirectory() as name:
        folder = pathlib.Path(name)
        pods = [Pod(objects, number, folder) for number in (1, 2)]
        hosts = "".join(f"{pod.address} {service}\n" for pod in pods)
        try:
            for pod in pods:
                pod.plug()
                pod.configure(OLD_KEY, hosts)
                pod.start("starlingd", ["starlingd", *manifests.container(objects, "starlingd")["args"]])
            for probe in ("startupProbe", "livenessProbe", "readinessProbe"):
                wait_for(probe, lambda probe=probe: all(pod.probe(probe) for pod in pods), pods)

            def members(pod):
                answer = pod.ask(["starling", "--json", "members"])
                return [one["status"] for one in json.loads(answer.stdout)["members"]]

            wait_for("both see each other", lambda: all(members(pod) == ["alive", "alive"] for pod in pods), pods)
            print(f"pods.py: {kind}: two pods, each ready, see each other")
            change_key(pods)
            print(f"pods.py: {kind}: they follow their Secret")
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
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))  # so that the pods end, and the lab goes
    run(*LAB_SCRIPT, "up", 2)
    try:
        for each in KINDS:
            try_kind(each)
    finally:
        run(*LAB_SCRIPT, "down")
