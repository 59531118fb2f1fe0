#!/usr/bin/env python3
# SPDX-License-Identifier: BSD-3-Clause
"""Follows docs/kubernetes.md on a real Kubernetes.

    kubernetes_test.py BUILD Page     installs, and cuts the power once
    kubernetes_test.py BUILD Faults   all other faults, in 15 minutes; it prints times, which decide nothing
"""
import contextlib
import json
import os
import pathlib
import re
import signal
import statistics
import subprocess
import sys
import time
import unittest

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[2] / "scripts/demos"))
import kube
from kube import wait_for

REST_S = 30  # rule R6


def kubectl(words, **options):
    return cluster.shell(f"kubectl -n starling {words}", **options)


def attempt(words):
    """Returns all output, also if the command fails."""
    return kubectl(words, check=False, stderr=subprocess.STDOUT)


def items(words):
    return json.loads(kubectl(f"get -o json {words}"))["items"]


def pod_on(machine, name="starling"):
    return wait_for("it has a pod", lambda: items(f"pods -l app.kubernetes.io/name={name} --field-selector spec.nodeName={machine}"))[0]


def name_of(one):
    return one["metadata"]["name"]


def ready_of(one):
    return next(condition for condition in one["status"]["conditions"] if condition["type"] == "Ready")


def web_pods(machine):
    return items(f"pods -n default --field-selector spec.nodeName={machine}")


def cases(outcome):
    """Reads a decision counter from the controller replica on Node 1."""
    metrics = cluster.shell(f"curl -sf {pod_on('n1', 'starling-kube')['status']['podIP']}:7981/metrics")
    return int(metrics.split(f'"{outcome}"}} ')[1].split()[0])


def pid_of(machine, program):
    group = pathlib.Path(f"/var/tmp/{kube.LAB}lab/{machine}/cgroups").read_text(encoding="utf-8").split()[-1]
    for pid in (pid for file in pathlib.Path(group).rglob("cgroup.procs") for pid in file.read_text().split()):
        with contextlib.suppress(OSError):
            if pathlib.Path(f"/proc/{pid}/comm").read_text(encoding="utf-8").strip() == program:
                return int(pid)
    raise LookupError(program)


def upgrade(options):
    cluster.shell(f"helm upgrade starling scripts/packaging/chart -n starling --reset-then-reuse-values {options}")


def controller_nodes():
    return sorted(pod["spec"].get("nodeName", "") for pod in items("pods -l app.kubernetes.io/name=starling-kube"))


def drain_controllers(nodes):
    kubectl(f"drain {nodes} --pod-selector app.kubernetes.io/name=starling-kube --timeout 300s")
    kubectl(f"uncordon {nodes}")
    kubectl("rollout status deployment/starling-kube --timeout 300s")


def restart_controllers():
    kubectl("rollout restart deployment/starling-kube")
    kubectl("rollout status deployment/starling-kube --timeout 300s")


def members(status):
    return kubectl(f"exec {name_of(pod_on('n1'))} -- starling members --status {status} --names").split()


def begin_shutdown(machine):
    """Imitates systemd, and returns once a controller probes the kubelet. The lab would restart a killed kubelet."""
    os.kill(pid_of(machine, "kubelet"), signal.SIGSTOP)
    os.kill(pid_of(machine, "starlingd"), signal.SIGTERM)
    wait_for("its member has left", lambda: machine in members("left"))
    probes = f"ip netns exec {kube.LAB}{machine} ss -Htn state close-wait sport = 10250"
    wait_for("its kubelet is probed", lambda: cluster.shell(probes))


def log(text):
    print(f"\n{text}; load {os.getloadavg()[0]:.0f}", flush=True)


class Page(unittest.TestCase):
    def test_local_service_reaches_own_node_with_zone_from_label(self):
        for number in 1, 2:
            command = f"exec -n default {name_of(web_pods(f'n{number}')[0])} -- /busybox wget -qO- starling-local.starling:7980/v1/info"
            info = json.loads(wait_for("it answers", lambda: kubectl(command, check=False)))
            self.assertEqual((info["name"], info["zone"]), (f"n{number}", f"rack-{number}"))

    def test_port_forward_reaches_web_ui(self):
        page = kubectl("port-forward daemonset/starling 7980 >/dev/null & trap 'kill $!' EXIT; "
                       "curl -sf --retry 120 --retry-delay 1 --retry-all-errors 127.0.0.1:7980/")
        self.assertIn("<title>", page)

    def test_startup_logs_no_dpdk_error(self):
        self.assertNotIn("EAL: Error", kubectl("logs daemonset/starling"))

    def test_the_token_can_only_make_pods_unready(self):
        name, token = name_of(web_pods("n1")[0]), kubectl("create token starling-kube").strip()

        def patch(metadata=None, **status):
            body = {"metadata": metadata or {}, "status": {"conditions": [{"type": "Ready", "status": "False"}], **status}}
            return cluster.shell(f"curl -sk -X PATCH -d @- --oauth2-bearer {token} -w 'status %{{http_code}}' "
                                 "-H 'Content-Type: application/strategic-merge-patch+json' "
                                 f"https://192.0.2.1:6443/api/v1/namespaces/default/pods/{name}/status?dryRun=All", input=json.dumps(body))

        refusal = "starling-kube may only"
        wait_for("the policy applies", lambda: refusal in patch(conditions=[{"type": "Ready", "status": "True"}]))
        self.assertIn("status 200", patch())
        self.assertIn(refusal, patch(phase="Failed"))
        self.assertIn(refusal, patch(podIP="10.0.0.1", podIPs=None))
        self.assertIn(refusal, patch({"labels": None}))
        self.assertIn(refusal, patch({"annotations": {"a": "b"}}))
        self.assertIn(refusal, patch(conditions=[{"type": "Ready", "status": "False"}, {"type": "Gate", "status": "True"}]))
        self.assertIn("Forbidden", attempt("--as system:serviceaccount:starling:starling-kube taint node n1 example:NoSchedule"))
        self.assertIn("Forbidden", attempt("--as system:serviceaccount:starling:starling get pods"))

    def test_default_install_cannot_modify_pods(self):
        manifests = cluster.shell("helm template scripts/packaging/chart")
        self.assertNotIn("[patch]", manifests)
        self.assertIn("--dry-run", manifests)

    def test_misspelled_value_is_rejected(self):
        for name in "dryRun", "controller.dryrun", "kube.act":
            self.assertIn("schema", cluster.shell(f"! helm template scripts/packaging/chart --set {name}=true 2>&1"))

    def test_user_memory_setting_replaces_default(self):
        for config in "", "[eal]\nmemory = 128MiB":
            manifests = cluster.shell("helm template scripts/packaging/chart -f -", input=json.dumps({"config": config}))
            self.assertEqual(manifests.count("memory ="), 1)

    def test_the_api_server_accepts_pods_that_poll(self):
        for name in "macvlan", "sriov":
            cluster.shell(f"helm template scripts/packaging/chart -f scripts/packaging/chart/{name}.yaml -s templates/daemonset.yaml |"
                          "kubectl apply --dry-run=server -f -", stderr=subprocess.STDOUT)

    # Tests run in the order of their names, and this one does not wait for the pods of host 3 to return.
    def test_when_a_host_loses_power_only_its_pods_leave_the_service(self):
        title, failures = kube.measure(cluster, "with Starling")
        kube.plot([(title, failures)], cluster.directory / "plot.svg")
        self.assertEqual({ready_of(pod)["reason"] for pod in web_pods("n3")}, {"StarlingNodeDead"})
        self.assertEqual(sorted(cluster.history[-1][1]), ["n1", "n1", "n2", "n2"])
        wait_for("the Node has an Event", lambda: "StarlingNodeDead" in kubectl("describe node n3"))
        self.assertEqual(ready_of(items("nodes")[2])["status"], "True")
        wait_for("the copy on n3 is not ready", lambda: ready_of(pod_on("n3", "starling-kube"))["status"] == "False")
        self.assertIn("node/n3", cluster.run_doc_commands("Monitor the controller"))
        kube.lab("on", "3")
        wait_for("its kubelet runs again", lambda: cluster.shell("curl -skm 5 https://192.0.2.13:10250/healthz", check=False))


class Faults(unittest.TestCase):
    def setUp(self):
        cluster.await_members()
        cluster.await_endpoints()
        kubectl("wait --for condition=Ready pods --all --timeout 300s")

    @contextlib.contextmanager
    def no_endpoint_is_removed(self):
        first = len(cluster.history) - 1
        yield
        self.setUp()
        self.assertEqual({len(ready) for _, ready in cluster.history[first:]}, {kube.PODS})

    @contextlib.contextmanager
    def second_opinion_objects(self):
        before = cases("kubelet_reachable")
        with self.no_endpoint_is_removed():
            yield
        self.assertGreater(cases("kubelet_reachable"), before)

    def pause(self, pid):
        os.kill(pid, signal.SIGSTOP)
        time.sleep(10)
        os.kill(pid, signal.SIGCONT)

    def test_a_crash_of_starling_removes_no_endpoints(self):
        with self.second_opinion_objects():
            for _ in range(2):  # the kubelet delays only the second restart long enough for a death
                cluster.await_members()
                os.kill(pid_of("n2", "starlingd"), signal.SIGKILL)

    def test_a_hang_of_starling_removes_no_endpoints(self):
        with self.second_opinion_objects():
            self.pause(pid_of("n2", "starlingd"))

    def test_a_loss_of_udp_removes_no_endpoints(self):
        with self.second_opinion_objects():
            cluster.shell("nft 'table bridge cut { chain forward { type filter hook forward priority 0; "
                          "iifname n2 udp dport 7947 drop; oifname n2 udp dport 7947 drop; }; }'; "
                          "sleep 10; nft delete table bridge cut")

    def test_a_stall_of_etcd_removes_no_endpoints(self):
        with self.no_endpoint_is_removed():
            self.pause(pid_of("cp", "etcd"))

    def test_a_kubelet_restart_removes_no_endpoints(self):
        """The member has left meanwhile, so the controller is probing the kubelet's port."""
        with self.no_endpoint_is_removed():
            kubelet = pid_of("n2", "kubelet")
            begin_shutdown("n2")
            os.kill(kubelet, signal.SIGKILL)

    def test_a_change_of_the_key_removes_no_endpoints(self):
        before = items("secrets --field-selector type=Opaque")[0]["data"]
        with self.no_endpoint_is_removed():
            cluster.run_doc_commands("Rotate the cluster key")
        self.assertNotEqual(items("secrets --field-selector type=Opaque")[0]["data"], before)
        self.assertFalse((cluster.directory / "new.keys").exists())

    def test_an_update_removes_no_endpoints_and_includes_a_tainted_machine(self):
        kubectl("taint node n2 example:NoSchedule")
        with self.no_endpoint_is_removed():
            started = time.monotonic()
            kubectl("rollout restart daemonset/starling")
            kubectl("rollout status daemonset/starling --timeout 300s")
            log(f"rolling update: {time.monotonic() - started:.1f} s")
        kubectl("taint node n2 example-")

    def test_a_wrong_key_stops_an_update(self):
        key = cluster.shell("starling keygen wrong").split()[2]
        kubectl("create secret generic wrong --from-file keys=wrong")
        with self.no_endpoint_is_removed():
            upgrade("--set existingSecret=wrong")
            wait_for("the log names the key", lambda: f"same key file (key {key})" in attempt("logs -l app.kubernetes.io/name=starling"))
            self.assertIn("timed out", attempt("rollout status daemonset/starling --timeout 10s"))
            status = items("daemonsets")[0]["status"]
            self.assertEqual((status["updatedNumberScheduled"], status["numberReady"]), (1, 2))
            cluster.shell("helm rollback starling -n starling --wait")

    def test_a_wrong_key_does_not_spread_when_a_dead_node_returns(self):
        cluster.shell("starling keygen other")
        kubectl("create secret generic other --from-file keys=other")
        self.addCleanup(cluster.shell, "rm other; kubectl -n starling delete secret other")
        self.addCleanup(upgrade, "--set existingSecret=starling-keys --wait")
        cluster.power_off_node()
        wait_for("its pod is marked", lambda: ready_of(pod_on("n3"))["status"] == "False")
        old_pod = name_of(pod_on("n3"))
        for _ in range(2):  # A retry must not raise the limit.
            upgrade("--set existingSecret=other")
        cluster.restore_power()
        wait_for("its new pod runs", lambda: name_of(pod := pod_on("n3")) != old_pod and pod["status"]["phase"] == "Running")
        self.assertIn("timed out", attempt(f"rollout status daemonset/starling --timeout {REST_S}s"))
        status = items("daemonsets")[0]["status"]
        self.assertEqual((status["updatedNumberScheduled"], status["numberReady"]), (1, 2))

    def test_a_broken_image_stops_an_update_even_if_it_is_retried(self):
        self.addCleanup(upgrade, "--set image.tag= --wait")
        for tag in "missing", "also-missing":
            upgrade(f"--set image.tag={tag}")
            self.assertIn("timed out", attempt("rollout status daemonset/starling --timeout 10s"))
            self.assertGreaterEqual(items("daemonsets")[0]["status"]["numberReady"], 2)
            status = items("deployments")[0]["status"]
            self.assertEqual(status["updatedReplicas"], 1, "a second replica may lose its Node's agent")
            self.assertGreaterEqual(status.get("readyReplicas", 0), 1)

    def test_an_update_proceeds_past_a_dead_node(self):
        cluster.power_off_node()
        wait_for("its pod is marked", lambda: ready_of(pod_on("n3"))["status"] == "False")
        upgrade("--set podLabels.release=next,controller.podLabels.release=next")
        ready = """get pods -l release=next -o jsonpath='{..conditions[?(@.type=="Ready")].status}'"""
        wait_for("both live Nodes run both new pods", lambda: kubectl(ready).count("True") == 4)
        cluster.restore_power()
        cluster.run_doc_commands("Upgrade")

    def test_chart_of_a_later_release_brings_its_image(self):
        cluster.shell("helm package scripts/packaging/chart --version 9.9.9 --app-version 9.9.9")
        manifests = cluster.shell("helm upgrade starling starling-9.9.9.tgz -n starling --reuse-values --dry-run=server")
        self.assertEqual(set(re.findall(r'image: ".*:(.*)"', manifests)), {"9.9.9"})

    def test_chart_options_are_accepted_and_keep_the_anti_affinity(self):
        required = "requiredDuringSchedulingIgnoredDuringExecution"
        nodes = {required: {"nodeSelectorTerms": [{"matchExpressions": [{"key": "pool", "operator": "Exists"}]}]}}
        values = {"affinity": {"nodeAffinity": nodes}, "updateStrategy": {"type": "OnDelete"}, "podAnnotations": {"a": 1},
                  "controller": {"affinity": {"podAntiAffinity": {required: [{"topologyKey": "rack"}]}}},
                  "networkPolicy": {"enabled": True, "httpFrom": [{"podSelector": {}}]}}
        output = cluster.shell("helm template scripts/packaging/chart -f - | kubectl apply --server-side --force-conflicts --dry-run=server -o json -f -",
                               input=json.dumps(values))
        specs = {one["kind"]: one.get("spec") for one in json.loads(output)["items"]}
        affinity = specs["Deployment"]["template"]["spec"]["affinity"]
        self.assertEqual(affinity["nodeAffinity"], nodes)
        self.assertEqual([term["topologyKey"] for term in affinity["podAntiAffinity"][required]], ["rack", "kubernetes.io/hostname"])
        self.assertEqual(specs["DaemonSet"]["updateStrategy"]["type"], "OnDelete")
        self.assertEqual(len(specs["NetworkPolicy"]["ingress"]), 3)
        self.assertIn("kind: PodMonitor", cluster.shell("helm template scripts/packaging/chart --set podMonitor.enabled=true"))

    def test_controllers_recover_when_their_service_is_recreated(self):
        wait = "wait pods -l app.kubernetes.io/name=starling-kube --timeout 300s --for condition=Ready"
        kubectl("delete service starling-local")
        kubectl("delete pods -l app.kubernetes.io/name=starling")  # closes the established connections
        kubectl(f"{wait}=False")
        upgrade("--wait")
        kubectl(wait)

    def test_controllers_stay_on_separate_nodes_after_drains_and_rollouts(self):
        upgrade("--set controller.podDisruptionBudget.enabled=true --wait")
        drain_controllers("n1 n2")
        self.assertEqual(controller_nodes(), ["n1", "n2", "n3"])
        restart_controllers()
        wait_for("each Node has one replica", lambda: controller_nodes() == ["n1", "n2", "n3"])

    def test_controllers_fit_a_cluster_with_two_untainted_nodes(self):
        kubectl("taint node n3 example=yes:NoSchedule")
        upgrade("--set controller.podDisruptionBudget.enabled=true --wait")
        restart_controllers()
        drain_controllers("n1")
        self.assertEqual(controller_nodes(), ["n1", "n2"])
        upgrade("--set 'controller.tolerations[0].key=example,controller.tolerations[0].value=yes' --wait")
        self.assertEqual(items("deployments")[0]["spec"]["replicas"], 3)
        kubectl("taint node n3 example-")

    def test_member_of_a_deleted_node_is_removed_and_can_rejoin(self):
        kube.lab("off", "3")
        wait_for("its member is dead", lambda: members("dead") == ["n3"])
        kubectl("delete node n3")
        wait_for("its member is removed", lambda: members("removed") == ["n3"])
        self.assertTrue(json.loads(kubectl(f"exec {name_of(pod_on('n1'))} -- starling keyring --json"))["safe"])
        cluster.restore_power()
        self.setUp()
        kubectl("delete pods -n default --all")  # Kubernetes may have moved the pods of the deleted Node.

    def test_pods_come_back_after_a_false_positive(self):
        cluster.shell("ip link set n2 down")
        cluster.await_endpoints(kube.PODS - 2)
        cluster.shell("ip link set n2 up")
        started = time.monotonic()
        cluster.await_endpoints()
        log(f"pods are back {time.monotonic() - started:.1f} s after the cable")

    def test_power_loss_is_detected_five_times_in_a_row(self):
        times = []
        for _ in range(5):
            started, seconds = cluster.power_off_node()
            times.append(round(seconds, 2))
            cluster.restore_power()
            self.setUp()
            time.sleep(max(0, started + seconds + REST_S - time.monotonic()))
        log(f"power loss: {times} s, median {statistics.median(times)} s")

    def test_power_loss_is_handled_on_node_with_110_pods(self):
        """106 of them have no containers. The kubelet is stopped, so that it does not correct their status."""
        pods = [{"apiVersion": "v1", "kind": "Pod", "metadata": {"name": f"empty-{i}", "labels": {"app": "web", "empty": ""}},
                 "spec": {"nodeName": "n3", "containers": [{"name": "none", "image": "none"}]},
                 "status": {"phase": "Running", "podIP": f"10.244.3.{100 + i}", "conditions": [{"type": "Ready", "status": "True"}]}}
                for i in range(106)]
        os.kill(pid_of("n3", "kubelet"), signal.SIGSTOP)
        for verb in "create", "apply --server-side --force-conflicts --subresource status":
            kubectl(f"-n default {verb} -f -", input="".join(map(json.dumps, pods)))
        cluster.await_endpoints(kube.PODS + len(pods))
        log(f"power loss with 110 pods: {cluster.power_off_node()[1]:.2f} s")
        kubectl("delete --raw '/api/v1/namespaces/default/pods?labelSelector=empty&gracePeriodSeconds=0'")
        cluster.restore_power()

    def test_shutdown_without_a_drain_removes_the_endpoints(self):
        times = []
        for _ in range(3):
            time.sleep(REST_S)
            begin_shutdown("n3")
            times.append(round(cluster.power_off_node()[1], 2))
            cluster.restore_power()
            self.setUp()
        log(f"shutdown: {times} s, median {statistics.median(times)} s")

    def test_two_of_three_nodes_failing_is_left_to_kubernetes(self):
        with self.no_endpoint_is_removed():
            before = cases("mass_failure")
            cluster.shell("ip link set n2 down; ip link set n3 down")
            wait_for("R4 objects", lambda: cases("mass_failure") > before)
            cluster.shell("ip link set n2 up; ip link set n3 up")

    # Tests run in alphabetical order, and this one must be last.
    def test_uninstall_removes_no_endpoints_and_the_chart_works_on_a_single_node(self):
        first = len(cluster.history) - 1
        kubectl("label node n1 only=this")
        cluster.shell("helm uninstall starling -n starling --wait --cascade foreground; "
                      "helm install starling scripts/packaging/chart -n starling --set nodeSelector.only=this --wait "
                      "--set controller.podDisruptionBudget.enabled=true")
        kubectl("rollout status daemonset/starling --timeout 300s")
        self.assertEqual(kubectl("exec daemonset/starling -- starling members --names"), "n1\n")
        restart_controllers()
        drain_controllers("n1")
        self.assertEqual({len(ready) for _, ready in cluster.history[first:]}, {kube.PODS})


if code := subprocess.call([kube.SCRIPTS / "kube-lab", "check"]):
    sys.exit(code)
# Kubernetes itself then marks no pod, so the tests do not race with it on a busy host.
os.environ["CONTROLLER_FLAG"] = "--node-monitor-grace-period=1h"
os.umask(0o077)  # neither the image nor the lab may inherit it
with kube.Cluster(sys.argv.pop(1)) as cluster:
    has_passed = False
    try:
        cluster.start()
        print(cluster.run_doc_commands("Install"), flush=True)
        cluster.await_members()
        has_passed = unittest.main(exit=False, verbosity=2).result.wasSuccessful()
    finally:
        if not has_passed:
            print(attempt("get pods -A -o wide"), attempt("logs -l app.kubernetes.io/name --all-containers --prefix --ignore-errors"))
sys.exit(not has_passed)
