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
{{- if ne (toString .Values.controller.replicas) "auto" }}
  {{- .Values.controller.replicas }}
{{- else }}
  {{- $count := 0 }}
  {{- range $node := (lookup "v1" "Node" "" "").items }}
    {{- $eligible := include "starling.tolerates" (dict "node" $node "tolerations" $.Values.controller.tolerations) }}
    {{- range $label, $value := $.Values.nodeSelector }}
      {{- $eligible = and $eligible (eq (dig "metadata" "labels" $label "?" $node) (toString $value)) }}
    {{- end }}
    {{- if $eligible }}{{ $count = add1 $count }}{{ end }}
  {{- end }}
  {{- $count | default 3 | min 3 }}
{{- end }}
{{- end }}

{{/* Prints "true" if .pod has a different Secret or cluster name than .Values, so that new pods may be unable to join it. */}}
{{- define "starling.credentialsDiffer" -}}
{{- $spec := toJson .pod.spec }}
{{- $sameSecret := contains (printf `"secretName":"%v"` .Values.existingSecret) $spec }}
{{- $sameName := contains (printf `[cluster]\nname = %v\n` .Values.clusterName) $spec }}
{{- if not (and $sameSecret $sameName) }}true{{ end }}
{{- end }}

{{/* Prints the numbers of agents on dead and live Nodes, and whether the upgrade changes their credentials, as JSON. */}}
{{- define "starling.agents" -}}
{{- $isDead := dict }}
{{- range $node := (lookup "v1" "Node" "" "").items }}
  {{- range dig "status" "conditions" list $node }}
    {{- if eq .type "Ready" }}{{ $_ := set $isDead $node.metadata.name (ne .status "True") }}{{ end }}
  {{- end }}
{{- end }}
{{- $dead := 0 }}
{{- $live := 0 }}
{{- $changesCredentials := false }}
{{- range $pod := (lookup "v1" "Pod" .Release.Namespace "").items }}
  {{- if eq (dig "metadata" "labels" "app.kubernetes.io/name" "" .) "starling" }}
    {{- $onDeadNode := get $isDead (.spec.nodeName | default "") }}
    {{- range .status.conditions }}
      {{- $onDeadNode = or $onDeadNode (eq (.reason | default "") "StarlingNodeDead") }}
      {{- if and (eq .type "Ready") (eq .status "True") (include "starling.credentialsDiffer" (dict "pod" $pod "Values" $.Values)) }}
        {{- $changesCredentials = true }}
      {{- end }}
    {{- end }}
    {{- if $onDeadNode }}{{ $dead = add1 $dead }}{{ else }}{{ $live = add1 $live }}{{ end }}
  {{- end }}
{{- end }}
{{- dict "dead" $dead "live" $live "changesCredentials" $changesCredentials | toJson }}
{{- end }}

{{/*
Pods on dead Nodes count against maxUnavailable, so they are added to it. No constant works: 1 stalls at a dead Node, and
with 2, two of three pods with the same wrong key form a majority and become ready. From four live pods on, 2 is safe, and
also covers a Node that fails during the rollout.

A change of credentials gets no allowance for dead Nodes: they return with new pods, which could complete such a majority.
The comparison is with the ready pods, because after a failed attempt the DaemonSet already has the wrong values.
*/}}
{{- define "starling.maxUnavailable" -}}
{{- with include "starling.agents" . | fromJson }}
  {{- add (ternary 0 .dead .changesCredentials) (ternary 2 1 (ge (int .live) 4)) }}
{{- end }}
{{- end }}
