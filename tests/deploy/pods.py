#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Tests that a node starts as the chart's user with a kubelet-style Secret volume. It does not need Kubernetes.

    pods.py PROGRAMS              the directory of a build
    pods.py --image COMMAND...    buildah with its storage, up to the container's name; `scripts/image --test` calls it so
"""
import ctypes
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import time

CLONE_NEWNET = 0x40000000
TEMPLATES = pathlib.Path(__file__).resolve().parents[2] / "scripts/packaging/chart/templates"
CHART = "".join(file.read_text(encoding="utf-8") for file in TEMPLATES.iterdir())
USER, GROUP, FILE_GROUP, MODE = (re.search(rf"{name}: (\d\d+)", CHART)[1] for name in ("runAsUser", "runAsGroup", "fsGroup", "defaultMode"))
WEB_USER = re.search(r'name: starling-web.*?"runAsUser" (\d+)', CHART, re.S)[1]
CONFIG = re.search(r"\[security\][^{]*", CHART)[0]


def in_pod(program, *words, user=USER):
    if sys.argv[1] == "--image":
        return [*sys.argv[2:-1], "run", "--isolation=chroot", f"--user={user}:{GROUP}", f"--volume={directory}:{directory}", sys.argv[-1],
                "--", program, *words]
    if not (directory / program).exists():  # the user may not reach the build directory
        shutil.copy(pathlib.Path(sys.argv[1], program), directory)
        (directory / program).chmod(0o755)
    return ["setpriv", f"--reuid={user}", f"--regid={GROUP}", f"--groups={FILE_GROUP}", "--no-new-privs",
            "env", f"RUNTIME_DIRECTORY={directory}/run", f"STATE_DIRECTORY={directory}/run", directory / program, *words]


def make_volumes():
    directory.chmod(0o755)
    for name, mode in ("run", 0o2777), ("..data", 0o755):
        (directory / name).mkdir()
        os.chown(directory / name, 0, int(FILE_GROUP))
        (directory / name).chmod(mode)
    (directory / "node.conf").write_text(CONFIG.replace("/secret", str(directory)))
    (directory / "node.conf").chmod(0o644)
    (directory / "keys").symlink_to("..data/keys")
    (directory / "keys").write_text(f"AES-128-GCM {'1' * 64}\n")
    os.chown(directory / "keys", 0, int(FILE_GROUP))
    (directory / "keys").chmod(int(MODE, 8) | 0o440)


if os.geteuid() != 0 or ctypes.CDLL(None).unshare(CLONE_NEWNET) != 0:
    print("needs root and network namespaces")
    sys.exit(77)
subprocess.run(["ip", "-batch", "-"], check=True, text=True, input="link set lo up\nlink add eth0 up type veth peer name host\n"
               "link set host up\naddress add 10.244.1.7/24 dev eth0\nroute add default via 10.244.1.1\n")
with tempfile.TemporaryDirectory() as temporary:
    directory = pathlib.Path(temporary)
    make_volumes()
    subprocess.run(in_pod("starling-kube", "--version"), check=True)
    with subprocess.Popen(in_pod("starlingd", "--node.name=n1", "--cluster.name=pods", "--eal.memory=112MiB", f"--config={directory}/node.conf",
                                 f"--control.socket={directory}/run/sock"), stdin=subprocess.DEVNULL) as node:
        try:
            end = time.monotonic() + 120
            while subprocess.call(in_pod("starling", f"--socket={directory}/run/sock", "health", "--check"), stderr=subprocess.DEVNULL):
                assert node.poll() is None and time.monotonic() < end, "the node does not start"
                time.sleep(0.2)
            for command, status in ("info", 0), ("drain", 1):
                assert subprocess.call(in_pod("starling", f"--socket={directory}/run/sock", command, user=WEB_USER)) == status, \
                    "starling-web must have read-only access"
            subprocess.run(in_pod("starling", f"--socket={directory}/run/sock", "leave"), check=True)
            assert node.wait(120) == 0
        finally:
            node.terminate()
