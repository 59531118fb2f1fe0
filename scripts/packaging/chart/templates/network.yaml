# SPDX-License-Identifier: BSD-3-Clause
# Headless Service for seed discovery. It resolves to all pods, including those that have not joined yet.
apiVersion: v1
kind: Service
metadata: {name: starling, namespace: {{ .Release.Namespace }}}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app.kubernetes.io/name: starling}
  ports:
  - {name: gossip, port: 7947, protocol: UDP}
  - {name: metrics, port: 7980}
---
# Routes each client to the Starling pod on its own Node, even while that pod is draining.
apiVersion: v1
kind: Service
metadata: {name: starling-local, namespace: {{ .Release.Namespace }}}
spec:
  internalTrafficPolicy: Local
  publishNotReadyAddresses: true
  selector: {app.kubernetes.io/name: starling}
  ports:
  - {name: http, port: 7980}
{{- with .Values.polling }}
---
apiVersion: k8s.cni.cncf.io/v1
kind: NetworkAttachmentDefinition
metadata:
  name: starling
  namespace: {{ $.Release.Namespace }}
  {{- with .resourceName }}
  annotations: {k8s.v1.cni.cncf.io/resourceName: {{ . }}}
  {{- end }}
spec:
  config: {{ merge (dict "cniVersion" "0.3.1" "name" "starling") .network | toJson | quote }}
{{- end }}
