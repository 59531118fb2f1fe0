# SPDX-License-Identifier: BSD-3-Clause
{{- if .Values.networkPolicy.enabled }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: starling, namespace: {{ .Release.Namespace }}}
spec:
  podSelector:
    matchExpressions: [{key: app.kubernetes.io/name, operator: In, values: [starling, starling-kube]}]
  policyTypes: [Ingress, Egress]
  ingress:
  - from: [{podSelector: {matchLabels: {app.kubernetes.io/name: starling}}}]
    ports: [{protocol: UDP}]
  - from: [{podSelector: {matchLabels: {app.kubernetes.io/name: starling-kube}}}]
    ports: [{port: 7980}]
  {{- with .Values.networkPolicy.httpFrom }}
  - from: {{ toJson . }}
    ports: [{port: 7980}, {port: 7981}]
  {{- end }}
  # No portable selector matches the API server or the kubelets, and a blocked kubelet looks like a dead one.
  egress: [{}]
{{- end }}
