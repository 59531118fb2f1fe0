#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""The manifests are what Kubernetes expects by its own types, and the node in them accepts its configuration."""
import json
import pathlib
import shutil
import subprocess
import sys
import tempfile
import unittest

HERE = pathlib.Path(__file__).resolve().parent
try:
    import manifests
except ImportError:
    print("python3-yaml is not installed")
    sys.exit(77)
if shutil.which("kubectl") is None:
    print("kubectl is not installed")
    sys.exit(77)
STARLINGD = sys.argv.pop(1)
VARIABLES = {"NODE_NAME": "worker-1", "POD_IP": "10.244.1.7", "PCIDEVICE_INTEL_COM_STARLING": "0000:3b:02.1"}


def typed(objects):
    """A program of TypeScript that compiles if each object is of the type that its kind names."""
    lines = []
    for number, one in enumerate(objects):
        version, kind = one["apiVersion"], one["kind"]
        lines.append(f'import type {{ I{kind} as T{number} }} from "kubernetes-models/{version}/{kind}";')
        lines.append(f"export const o{number}: T{number} = {json.dumps(one, indent=1)};")
    return "\n".join(lines)


class Manifests(unittest.TestCase):
    def test_each_object_has_the_type_that_its_kind_names(self):
        compiler = HERE / "node_modules/typescript/bin/tsc"
        if not compiler.exists() or shutil.which("node") is None:
            self.skipTest("Kubernetes' types are not installed: npm ci in tests/deploy")
        with tempfile.TemporaryDirectory(dir=HERE / "node_modules") as folder:
            files = []
            for variant in manifests.VARIANTS:
                # Kubernetes has no type for the objects that Multus defines.
                objects = [one for one in manifests.read(variant) if one["kind"] != "NetworkAttachmentDefinition"]
                files.append(pathlib.Path(folder, f"{variant}.ts"))
                files[-1].write_text(typed(objects), encoding="utf-8")
            run = subprocess.run(["node", compiler, "--noEmit", "--strict", "--skipLibCheck", "--module", "nodenext", *files],
                                 capture_output=True, text=True, check=False)
        self.assertEqual(run.returncode, 0, run.stdout[:4000])

    def test_the_node_accepts_its_configuration(self):
        for variant in manifests.VARIANTS:
            objects = manifests.read(variant)
            with tempfile.TemporaryDirectory() as folder:
                file = pathlib.Path(folder, "starlingd.conf")
                file.write_text(manifests.only(objects, "ConfigMap")["data"]["starlingd.conf"], encoding="utf-8")
                words = manifests.expand(manifests.container(objects, "starlingd")["args"], VARIABLES)
                words = [word.replace("/etc/starling", folder) for word in words]
                # Without its keys it stops right after reading the configuration.
                run = subprocess.run([STARLINGD, *words, f"--security.keys={folder}/keys"], capture_output=True, text=True, check=False)
            self.assertEqual(run.returncode, 1, run.stderr)
            self.assertIn("there is none; copy it from another member", run.stderr)

    def test_the_nodes_get_cpus_of_their_own(self):
        """The kubelet's static CPU manager needs requests that equal limits, and whole CPUs for the node."""
        for variant in manifests.POLLING:
            objects = manifests.read(variant)
            for one in manifests.only(objects, "DaemonSet")["spec"]["template"]["spec"]["containers"]:
                self.assertEqual(one["resources"]["requests"], one["resources"]["limits"])
                self.assertLessEqual({"cpu", "memory"}, set(one["resources"]["limits"]))
            self.assertRegex(manifests.container(objects, "starlingd")["resources"]["limits"]["cpu"], r"^\d+$")

    def test_nodes_on_the_pods_network_are_allowed_in_a_restricted_namespace(self):
        """The level `restricted` of Kubernetes' pod security standards demands this."""
        objects = manifests.read("base")
        self.assertEqual(manifests.only(objects, "Namespace")["metadata"]["labels"]["pod-security.kubernetes.io/enforce"], "restricted")
        for name in ("starlingd", "starling-web"):
            rules = manifests.security(objects, name)
            self.assertTrue(rules["runAsNonRoot"])
            self.assertNotEqual(rules["runAsUser"], 0)
            self.assertFalse(rules["allowPrivilegeEscalation"])
            self.assertEqual(rules["capabilities"], {"drop": ["ALL"]})
            self.assertEqual(rules["seccompProfile"], {"type": "RuntimeDefault"})

    def test_the_pods_ask_for_the_network_that_is_defined(self):
        for variant in manifests.POLLING:
            objects = manifests.read(variant)
            network = manifests.only(objects, "NetworkAttachmentDefinition")
            annotations = manifests.only(objects, "DaemonSet")["spec"]["template"]["metadata"]["annotations"]
            self.assertEqual(annotations["k8s.v1.cni.cncf.io/networks"], network["metadata"]["name"])
            self.assertEqual(json.loads(network["spec"]["config"])["name"], network["metadata"]["name"])


if __name__ == "__main__":
    unittest.main()
