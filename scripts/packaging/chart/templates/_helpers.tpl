{{/* SPDX-License-Identifier: BSD-3-Clause */}}

{{/* Settings common to all pods. They run as "nobody", whose group may read the key and use the control socket. */}}
{{- define "starling.pod" -}}
imagePullSecrets: {{ toJson .Values.imagePullSecrets }}
nodeSelector: {{ toJson .Values.nodeSelector }}
securityContext:
  runAsUser: 65534
  runAsGroup: 65534
  fsGroup: 65534
  runAsNonRoot: true
  seccompProfile: {type: RuntimeDefault}
{{- end }}

{{/* Container security context for the "restricted" Pod Security Standard. */}}
{{- define "starling.restricted" -}}
{allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
{{- end }}

{{- define "starling.image" -}}
image: "{{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}"
imagePullPolicy: {{ .Values.image.pullPolicy }}
{{- end }}

{{/* The controller needs a local Starling pod, so it inherits the node affinity. Its anti-affinity is always added. */}}
{{- define "starling.kubeAffinity" -}}
{{- $affinity := merge (deepCopy .Values.controller.affinity) (pick .Values.affinity "nodeAffinity") }}
{{- $required := "requiredDuringSchedulingIgnoredDuringExecution" }}
{{- $selector := dict "matchLabels" (dict "app.kubernetes.io/name" "starling-kube") }}
{{- $term := dict "topologyKey" "kubernetes.io/hostname" "labelSelector" $selector }}
{{- $terms := append (dig "podAntiAffinity" $required list $affinity) $term }}
{{- merge (dict "podAntiAffinity" (dict $required $terms)) $affinity | toJson }}
{{- end }}
