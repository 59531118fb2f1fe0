# SPDX-License-Identifier: BSD-3-Clause
# Values for polling an SR-IOV virtual function. Adjust `vlan` and the prefix length of the pod network.
polling:
  resourceName: intel.com/starling
  # The device plugin passes the VF's PCI address in a variable named after the resource.
  args: ["--port.device=pci:$(PCIDEVICE_INTEL_COM_STARLING)", "--port.address=$(POD_IP)/16", "--eal.hugepages=yes"]
  # DMA memory must be pinned.
  capabilities: [IPC_LOCK]
  network: {type: sriov, vlan: 100}
# Exclusive CPUs require requests equal to limits and an integer CPU count.
resources:
  requests: &node {cpu: "2", memory: 512Mi, hugepages-2Mi: 256Mi, intel.com/starling: "1"}
  limits: *node
webResources:
  requests: &web {cpu: 500m, memory: 128Mi}
  limits: *web
pruneResources:
  requests: &prune {cpu: 50m, memory: 64Mi}
  limits: *prune
