{{/* SPDX-License-Identifier: BSD-3-Clause */}}

{{/* What all pods have. Their user is "nobody", whose group may read the key and use the control socket. */}}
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

{{/* A container's security context at the level "restricted". */}}
{{- define "starling.restricted" -}}
{allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
{{- end }}
