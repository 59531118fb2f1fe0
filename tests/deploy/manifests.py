# SPDX-License-Identifier: BSD-3-Clause
"""The manifests of scripts/examples/kubernetes, as `kubectl kustomize` puts them together."""
import pathlib
import re
import subprocess

import yaml

FOLDER = pathlib.Path(__file__).resolve().parents[2] / "scripts/examples/kubernetes"
POLLING = ("plain", "sriov")
VARIANTS = ("base", *POLLING)


def read(variant):
    run = subprocess.run(["kubectl", "kustomize", FOLDER / variant], check=True, capture_output=True, text=True)
    return list(yaml.safe_load_all(run.stdout))


def only(objects, kind):
    found = [one for one in objects if one["kind"] == kind]
    assert len(found) == 1, f"{len(found)} of kind {kind}"
    return found[0]


def container(objects, name):
    pod = only(objects, "DaemonSet")["spec"]["template"]["spec"]
    return next(one for one in pod["containers"] if one["name"] == name)


def security(objects, name):
    """A container's security context, with what its pod says for all."""
    pod = only(objects, "DaemonSet")["spec"]["template"]["spec"]["securityContext"]
    return {**pod, **container(objects, name)["securityContext"]}


def expand(words, variables):
    """Expands $(NAME) in a command, as the kubelet does."""
    return [re.sub(r"\$\((\w+)\)", lambda name: variables[name[1]], word) for word in words]
