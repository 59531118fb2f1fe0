# SPDX-License-Identifier: BSD-3-Clause
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
# Only the lab's own namespaces reach this kubelet.
authentication: {anonymous: {enabled: true}, webhook: {enabled: false}}
authorization: {mode: AlwaysAllow}
clusterDNS: [192.0.2.1]
clusterDomain: cluster.local
resolvConf: ""
# The kubelet must not change the host or depend on the host's swap, disk or memory.
protectKernelDefaults: true
volumePluginDir: /var/lib/volumes
oomScoreAdj: 0
failSwapOn: false
failCgroupV1: false
imageGCHighThresholdPercent: 100
evictionHard: {memory.available: 1Mi}
