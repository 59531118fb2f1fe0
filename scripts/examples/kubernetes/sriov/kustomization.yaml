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
    # The device plugin puts the function's address into this variable, which is named after the resource.
    - op: add
      path: /spec/template/spec/containers/0/args/-
      value: --port.spec=pci:$(PCIDEVICE_INTEL_COM_STARLING)
    - op: add
      path: /spec/template/spec/containers/0/args/-
      value: --eal.huge=yes
    - op: replace
      path: /spec/template/spec/containers/0/resources
      value:
        requests: &node
          cpu: "2"
          memory: 512Mi
          hugepages-2Mi: 256Mi
          intel.com/starling: "1"
        limits: *node
    # The card writes to memory that must stay where it is.
    - op: add
      path: /spec/template/spec/containers/0/securityContext/capabilities/add
      value: [IPC_LOCK]
