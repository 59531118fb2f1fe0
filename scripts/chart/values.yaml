# SPDX-License-Identifier: BSD-3-Clause
image:
  repository: localhost/starling
  # Defaults to the chart's appVersion.
  tag: ""
  pullPolicy: IfNotPresent
imagePullSecrets: []  # such as [{name: registry}]

clusterName: kubernetes
# The Secret whose entry `keys` comes from `starling keygen`. The chart never makes it.
existingSecret: starling-keys
# More lines for starlingd.conf, with their [sections]. The node's name, zone, seeds and key file are set already.
config: ""

# The DaemonSet's update strategy. By default, maxUnavailable is the number of dead Nodes when Helm runs, plus 1 (plus 2
# from four live Nodes on). To set it yourself, use {rollingUpdate: {maxUnavailable: N}}. Keep N at most half of the Nodes
# and at most 30, or pods with a wrong key can become ready.
updateStrategy: {}

podLabels: {}
podAnnotations: {prometheus.io/scrape: "true", prometheus.io/port: "7980"}
# The image has a single architecture. This selector and affinity.nodeAffinity also apply to starling-kube.
nodeSelector: {kubernetes.io/os: linux, kubernetes.io/arch: amd64}
affinity: {}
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
controller:
  enabled: true
  # Only report failures. In a dry run, the controller has no RBAC permission to modify pods.
  dryRun: true
  # Replicas never share a Node. "auto" is 3, or the number of eligible Nodes if there are fewer when Helm runs.
  # Set a number if the cluster will grow from fewer than three: surplus replicas stay Pending, so omit --wait.
  replicas: auto
  podDisruptionBudget: {enabled: false}
  podLabels: {}
  podAnnotations: {prometheus.io/scrape: "true", prometheus.io/port: "7981"}
  # "auto" does not evaluate affinities. If they leave fewer than three Nodes, set replicas.
  affinity: {}
  tolerations: []
  priorityClassName: system-cluster-critical
  resources:
    requests: {cpu: 100m, memory: 32Mi}
    limits: {memory: 256Mi}

# Scrapes all pods. Requires the Prometheus Operator, whose podMonitorSelector must match the labels.
podMonitor:
  enabled: false
  labels: {}

# Admits only Starling's own traffic to its pods, and allows all egress.
networkPolicy:
  enabled: false
  # Other peers that may read the HTTP API and the metrics, such as
  # [{namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: monitoring}}}]
  httpFrom: []

# Gives nodes an interface of their own to poll: see macvlan.yaml and sriov.yaml.
polling: {}
