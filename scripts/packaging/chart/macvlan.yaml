# SPDX-License-Identifier: BSD-3-Clause
# Values for polling a macvlan interface with af_packet. Adjust `master` and the prefix length of the pod network.
polling:
  # net1 is Multus' name for a pod's second interface.
  args: ["--port.device=af_packet:net1", "--port.address=$(POD_IP)/16"]
  # DPDK opens packet sockets and configures the interface at startup.
  capabilities: [NET_RAW, NET_ADMIN]
  network:
    plugins:
    - {type: macvlan, master: eth1}
    # The pod's primary interface has the same address, so keep the kernel from replying on this one.
    - type: tuning
      sysctl:
        net.ipv4.conf.IFNAME.arp_ignore: "8"
        net.ipv4.conf.IFNAME.rp_filter: "1"
        net.ipv6.conf.IFNAME.disable_ipv6: "1"
# Exclusive CPUs require requests equal to limits and an integer CPU count.
resources:
  requests: &node {cpu: "1", memory: 512Mi}
  limits: *node
webResources:
  requests: &web {cpu: 500m, memory: 128Mi}
  limits: *web
pruneResources:
  requests: &prune {cpu: 50m, memory: 64Mi}
  limits: *prune
