{{/* SPDX-License-Identifier: BSD-3-Clause */}}
{{/* Defaults that depend on the cluster. Without a connection, as in `helm template`, lookup returns nothing. */}}

{{/*
Prints "true" if .tolerations admit a pod to .node. Kubernetes' own taints are ignored because they are temporary: a Node
that is cordoned or down during an upgrade must not cost a replica permanently.
*/}}
{{- define "starling.tolerates" -}}
{{- $all := true }}
{{- range $taint := dig "spec" "taints" list .node }}
  {{- $tolerated := or (eq .effect "PreferNoSchedule") (hasPrefix "node.kubernetes.io/" .key) }}
  {{- range $.tolerations }}
    {{- $key := eq (.key | default $taint.key) $taint.key }}
    {{- $effect := eq (.effect | default $taint.effect) $taint.effect }}
    {{- $value := or (eq (.operator | default "") "Exists") (eq (.value | default "") ($taint.value | default "")) }}
    {{- $tolerated = or $tolerated (and $key $effect $value) }}
  {{- end }}
  {{- $all = and $all $tolerated }}
{{- end }}
{{- if $all }}true{{ end }}
{{- end }}

{{/* A replica without a Node of its own stays Pending and blocks `helm --wait`, so small clusters get fewer. */}}
{{- define "starling.replicas" -}}
{{- if ne (toString .Values.kube.replicas) "auto" }}
  {{- .Values.kube.replicas }}
{{- else }}
  {{- $count := 0 }}
  {{- range $node := (lookup "v1" "Node" "" "").items }}
    {{- $eligible := include "starling.tolerates" (dict "node" $node "tolerations" $.Values.kube.tolerations) }}
    {{- range $label, $value := $.Values.nodeSelector }}
      {{- $eligible = and $eligible (eq (dig "metadata" "labels" $label "?" $node) (toString $value)) }}
    {{- end }}
    {{- if $eligible }}{{ $count = add1 $count }}{{ end }}
  {{- end }}
  {{- $count | default 3 | min 3 }}
{{- end }}
{{- end }}
