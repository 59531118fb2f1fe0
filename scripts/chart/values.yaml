# SPDX-License-Identifier: BSD-3-Clause
image: localhost/starling:dev
imagePullSecrets: []  # such as [{name: registry}]

clusterName: kubernetes
# The Secret whose entry `keys` comes from `starling keygen`. The chart never makes it.
keysSecret: starling-keys
# More lines for starlingd.conf, with their [sections]. The node's name, zone, seeds and key file are set already.
config: ""

nodeSelector: {kubernetes.io/os: linux}
tolerations: [{operator: Exists}]
# Some managed clusters allow the system classes only in a namespace that has a ResourceQuota for them.
priorityClassName: system-node-critical
# Set no CPU limit: the other members declare a throttled node dead.
resources:
  requests: {cpu: 100m, memory: 128Mi}
  limits: {memory: 128Mi}
webResources:
  requests: {cpu: 50m, memory: 32Mi}
  limits: {memory: 128Mi}
# The sidecar that removes the dead members of deleted Nodes.
pruneResources:
  requests: {cpu: 10m, memory: 16Mi}
  limits: {memory: 64Mi}

# starling-kube takes the pods of a dead machine out of their Services.
kube:
  enabled: true
  # false: it only reports what it would do, and has no right to change pods.
  act: false
  # Replicas never share a Node. "auto" is 3, or the number of eligible Nodes if there are fewer when Helm runs.
  # Set a number if the cluster will grow from fewer than three: surplus replicas stay Pending, so omit --wait.
  replicas: auto
  podDisruptionBudget: {enabled: false}
  tolerations: []
  priorityClassName: system-cluster-critical
  resources:
    requests: {cpu: 100m, memory: 32Mi}
    limits: {memory: 256Mi}

# Gives nodes an interface of their own to poll: see macvlan.yaml and sriov.yaml.
polling: {}
