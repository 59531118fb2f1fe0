# SPDX-License-Identifier: BSD-3-Clause
{{- if .Values.podMonitor.enabled }}
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: starling
  namespace: {{ .Release.Namespace }}
  labels: {{ toJson .Values.podMonitor.labels }}
spec:
  # The shipped alerts expect the job name "starling".
  jobLabel: app.kubernetes.io/name
  selector:
    matchExpressions: [{key: app.kubernetes.io/name, operator: In, values: [starling, starling-kube]}]
  podMetricsEndpoints: [{port: metrics}]
{{- end }}
