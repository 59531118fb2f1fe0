# SPDX-License-Identifier: BSD-3-Clause
# Values for nodes that poll a virtual function of a card. Check `vlan`, and the prefix length of the pods' network.
polling:
  resourceName: intel.com/starling
  # The device plugin puts the function's address into a variable that is named after the resource.
  args: ["--port.device=pci:$(PCIDEVICE_INTEL_COM_STARLING)", "--port.address=$(POD_IP)/16", "--eal.hugepages=yes"]
  # The card writes to memory that must stay where it is.
  capabilities: [IPC_LOCK]
  network: {type: sriov, vlan: 100}
# Requests equal limits, and CPUs are whole: only then the node gets CPUs of its own.
resources:
  requests: &node {cpu: "2", memory: 512Mi, hugepages-2Mi: 256Mi, intel.com/starling: "1"}
  limits: *node
webResources:
  requests: &web {cpu: 500m, memory: 128Mi}
  limits: *web
pruneResources:
  requests: &prune {cpu: 50m, memory: 64Mi}
  limits: *prune
