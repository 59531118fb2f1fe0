# SPDX-License-Identifier: BSD-3-Clause
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: starling
resources:
- ../base
- network.yaml
patches:
- target:
    kind: Namespace
  patch: |
    # Lower levels do not allow the capabilities below.
    - op: replace
      path: /metadata/labels/pod-security.kubernetes.io~1enforce
      value: privileged
- target:
    kind: DaemonSet
  patch: |
    - op: add
      path: /spec/template/metadata/annotations/k8s.v1.cni.cncf.io~1networks
      value: starling
    # Kubernetes gives capabilities to root alone.
    - op: add
      path: /spec/template/spec/containers/0/securityContext/runAsUser
      value: 0
    - op: add
      path: /spec/template/spec/containers/0/securityContext/runAsNonRoot
      value: false
    - op: add
      path: /spec/template/spec/containers/0/env/-
      value: {name: POD_IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
    # The prefix length must be that of the pods' network.
    - op: add
      path: /spec/template/spec/containers/0/args/-
      value: --port.address=$(POD_IP)/16
    # Requests equal limits, and CPUs are whole: only then the pod gets CPUs of its own.
    - op: replace
      path: /spec/template/spec/containers/0/resources
      value:
        requests: &node
          cpu: "1"
          memory: 512Mi
        limits: *node
    # net1 is Multus' name for a pod's second interface.
    - op: add
      path: /spec/template/spec/containers/0/args/-
      value: --port.spec=af_packet:net1
    # Packet sockets, and the interface's settings, which DPDK writes when it starts.
    - op: add
      path: /spec/template/spec/containers/0/securityContext/capabilities/add
      value: [NET_RAW, NET_ADMIN]
