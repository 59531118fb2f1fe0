# SPDX-License-Identifier: BSD-3-Clause
{{- if .Values.controller.enabled }}
{{- $replicas := include "starling.replicas" . }}
{{- $maxUnavailable := sub $replicas 1 | max 1 }}
# A few leaderless replicas. A DaemonSet would put this privileged token on every Node.
apiVersion: apps/v1
kind: Deployment
metadata: {name: starling-kube, namespace: {{ .Release.Namespace }}}
spec:
  replicas: {{ $replicas }}
  # There may be no free Node for a surge pod, and a dead Node must not block the rollout. Otherwise, replace one replica
  # at a time: each needs its Node's agent, which a broken image may take down as well.
  strategy:
    rollingUpdate: {maxSurge: 0, maxUnavailable: {{ add1 (include "starling.agents" . | fromJson).dead | min $maxUnavailable }}}
  selector:
    matchLabels: {app.kubernetes.io/name: starling-kube}
  template:
    metadata:
      labels: {{ merge (dict "app.kubernetes.io/name" "starling-kube") .Values.controller.podLabels | toJson }}
      annotations:
        {{- range $name, $value := .Values.controller.podAnnotations }}
        {{ quote $name }}: {{ quote $value }}
        {{- end }}
    spec:
      {{- include "starling.pod" . | nindent 6 }}
      tolerations: {{ toJson .Values.controller.tolerations }}
      priorityClassName: {{ quote .Values.controller.priorityClassName }}
      serviceAccountName: starling-kube
      enableServiceLinks: false
      affinity: {{ include "starling.kubeAffinity" . }}
      containers:
      - name: starling-kube
        {{- include "starling.image" . | nindent 8 }}
        command: [starling-kube, --node=$(NODE_NAME){{ if .Values.controller.dryRun }}, --dry-run{{ end }}]
        env:
        - {name: NODE_NAME, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
        - {name: POD_NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
        ports: [{name: metrics, containerPort: 7981}]
        resources: {{ toJson .Values.controller.resources }}
        securityContext: {{ include "starling.restricted" . }}
        readinessProbe: {httpGet: {path: /ready, port: 7981}, periodSeconds: 2, timeoutSeconds: 5}
        livenessProbe: {httpGet: {path: /live, port: 7981}, timeoutSeconds: 5}
{{- if .Values.controller.podDisruptionBudget.enabled }}
---
# Keeps one replica running, but lets a cluster with a single replica be drained.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: starling-kube, namespace: {{ .Release.Namespace }}}
spec:
  maxUnavailable: {{ $maxUnavailable }}
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels: {app.kubernetes.io/name: starling-kube}
{{- end }}
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: starling-kube, namespace: {{ .Release.Namespace }}}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: starling-kube}
rules:
- {apiGroups: [""], resources: [nodes], verbs: [get]}
- {apiGroups: [""], resources: [pods], verbs: [list]}
- {apiGroups: [""], resources: [services], resourceNames: [starling-local], verbs: [get]}
{{- if not .Values.controller.dryRun }}
- {apiGroups: [""], resources: [pods/status], verbs: [patch]}
{{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: starling-kube}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: starling-kube}
subjects: [{kind: ServiceAccount, name: starling-kube, namespace: {{ .Release.Namespace }}}]
---
# Kubernetes keeps the Events of Nodes in the namespace "default".
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: starling-kube, namespace: default}
rules:
- {apiGroups: [""], resources: [events], verbs: [create]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: starling-kube, namespace: default}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: starling-kube}
subjects: [{kind: ServiceAccount, name: starling-kube, namespace: {{ .Release.Namespace }}}]
---
# Without this policy, permission to patch pods/status would also allow changing a pod's address, phase, and labels.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: {name: starling-kube}
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules: [{apiGroups: [""], apiVersions: [v1], operations: [UPDATE], resources: [pods/status]}]
  matchConditions:
  - name: starling-kube
    expression: request.userInfo.username == 'system:serviceaccount:{{ .Release.Namespace }}:starling-kube'
  validations:
  - message: starling-kube may only set the condition Ready to False
    expression: >
      object.status.conditions.filter(c, c.type == 'Ready').map(c, c.status) == ['False'] &&
      object.status.conditions.filter(c, c.type != 'Ready') == oldObject.status.conditions.filter(c, c.type != 'Ready')
  {{- range $part, $free := dict "status" "conditions" "metadata" "managedFields" }}
  - message: starling-kube may only change {{ $free }} in a pod's {{ $part }}
    expression: >
      [dyn(object.{{ $part }}), dyn(oldObject.{{ $part }})].all(side, side.all(field, field == '{{ $free }}' ||
        field in dyn(object.{{ $part }}) && field in dyn(oldObject.{{ $part }}) &&
        dyn(object.{{ $part }})[field] == dyn(oldObject.{{ $part }})[field]))
  {{- end }}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: {name: starling-kube}
spec: {policyName: starling-kube, validationActions: [Deny]}
{{- end }}
