# SPDX-License-Identifier: BSD-3-Clause
# Values for nodes that poll a macvlan by af_packet. Check `master`, and the prefix length of the pods' network.
polling:
  # net1 is Multus' name for a pod's second interface.
  args: ["--port.device=af_packet:net1", "--port.address=$(POD_IP)/16"]
  # Packet sockets, and the interface's settings, which DPDK writes when it starts.
  capabilities: [NET_RAW, NET_ADMIN]
  network:
    plugins:
    - {type: macvlan, master: eth1}
    # The kernel has the same address on the pod's usual interface, and must not answer for it here.
    - type: tuning
      sysctl:
        net.ipv4.conf.IFNAME.arp_ignore: "8"
        net.ipv4.conf.IFNAME.rp_filter: "1"
        net.ipv6.conf.IFNAME.disable_ipv6: "1"
# Requests equal limits, and CPUs are whole: only then the node gets CPUs of its own.
resources:
  requests: &node {cpu: "1", memory: 512Mi}
  limits: *node
webResources:
  requests: &web {cpu: 500m, memory: 128Mi}
  limits: *web
pruneResources:
  requests: &prune {cpu: 50m, memory: 64Mi}
  limits: *prune
