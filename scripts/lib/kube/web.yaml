# SPDX-License-Identifier: BSD-3-Clause
# The Service that the demo and the tests watch. It has two pods on each of three hosts.
apiVersion: v1
kind: Service
metadata: {name: web}
spec: {clusterIP: 10.96.0.8, selector: {app: web}, ports: [{port: 80}]}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  replicas: 6
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      terminationGracePeriodSeconds: 1
      topologySpreadConstraints:
      - maxSkew: 1
        topologyKey: kubernetes.io/hostname
        whenUnsatisfiable: DoNotSchedule
        labelSelector: {matchLabels: {app: web}}
      containers:
      - {name: web, image: "localhost/busybox:1", command: [/busybox, httpd, -f], resources: {requests: {cpu: 50m}}}
