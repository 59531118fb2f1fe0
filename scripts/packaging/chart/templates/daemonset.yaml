# SPDX-License-Identifier: BSD-3-Clause
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: starling, namespace: {{ .Release.Namespace }}}
spec:
  {{- with .Values.updateStrategy }}
  updateStrategy: {{ toJson . }}
  {{- else }}
  updateStrategy:
    type: RollingUpdate
    rollingUpdate: {maxUnavailable: {{ include "starling.maxUnavailable" . }}}
  {{- end }}
  selector:
    matchLabels: {app.kubernetes.io/name: starling}
  template:
    metadata:
      labels: {{ merge (dict "app.kubernetes.io/name" "starling") .Values.podLabels | toJson }}
      annotations:
        kubectl.kubernetes.io/default-container: starlingd
        {{- range $name, $value := .Values.podAnnotations }}
        {{ quote $name }}: {{ quote $value }}
        {{- end }}
        {{- if .Values.polling }}
        k8s.v1.cni.cncf.io/networks: starling
        {{- end }}
    spec:
      {{- include "starling.pod" . | nindent 6 }}
        # Part of the securityContext. It lets the node ping the pod of a stalled member.
        sysctls: [{name: net.ipv4.ping_group_range, value: "65534 65534"}]
      affinity: {{ toJson .Values.affinity }}
      tolerations: {{ toJson .Values.tolerations }}
      priorityClassName: {{ quote .Values.priorityClassName }}
      enableServiceLinks: false
      serviceAccountName: starling
      # The containers that listen on the network get no token.
      automountServiceAccountToken: false
      initContainers:
      - name: configure
        {{- include "starling.image" . | nindent 8 }}
        command: [starling-kube, --node=$(NODE_NAME), --service-account-dir=/account, --write-config=/etc/starling/starlingd.conf]
        env:
        - {name: NODE_NAME, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
        # The configuration is part of the pod, so a change is rolled out, and back, like a new image.
        - name: STARLINGD_CONFIG
          value: |
            [cluster]
            name = {{ .Values.clusterName }}
            [security]
            key_file = /secret/keys
            [control]
            admin_group = 65532
            {{- if not (regexMatch `(?m)^\s*memory\b` .Values.config) }}
            [eal]
            memory = 112MiB
            {{- end }}
            {{- .Values.config | nindent 12 }}
        resources: {{ toJson .Values.webResources }}
        {{- if .Values.polling }}
        # A daemon that starts as root runs commands only from a file that root owns.
        securityContext: {{ include "starling.restricted" . | fromYaml | merge (dict "runAsUser" 0 "runAsNonRoot" false) | toJson }}
        {{- else }}
        securityContext: {{ include "starling.restricted" . }}
        {{- end }}
        volumeMounts:
        - {name: account, mountPath: /account, readOnly: true}
        - {name: configuration, mountPath: /etc/starling}
      containers:
      - name: starlingd
        {{- include "starling.image" . | nindent 8 }}
        env:
        - {name: POD_IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
        # The node persists its drain state and some member addresses here across restarts.
        - {name: STATE_DIRECTORY, value: /var/lib/starling}
        # DPDK would otherwise try the read-only /tmp.
        - {name: RUNTIME_DIRECTORY, value: /run}
        resources: {{ toJson .Values.resources }}
        {{- with .Values.polling }}
        args: {{ toJson .args }}
        # Kubernetes grants added capabilities only to root.
        securityContext:
          runAsUser: 0
          runAsNonRoot: false
          allowPrivilegeEscalation: false
          readOnlyRootFilesystem: true
          capabilities: {drop: [ALL], add: {{ toJson .capabilities }}}
        {{- else }}
        securityContext: {{ include "starling.restricted" . }}
        {{- end }}
        # This probe goes through starling-web. If starling-web hangs, its own probe restarts it before this one fails.
        livenessProbe: {httpGet: {path: /v1/info, port: 7980}, timeoutSeconds: 5, failureThreshold: 9}
        volumeMounts:
        - {name: configuration, mountPath: /etc/starling, readOnly: true}
        - {name: secret, mountPath: /secret, readOnly: true}
        - {name: run, mountPath: /run}
        - {name: state, mountPath: /var/lib/starling}
      - name: starling-web
        {{- include "starling.image" . | nindent 8 }}
        command:
        - starling-web
        - --listen=[::]:7980
        {{- range list "starling" "starling-local" }}
        - --allowed-host={{ . }}
        - --allowed-host={{ . }}.{{ $.Release.Namespace }}
        - --allowed-host={{ . }}.{{ $.Release.Namespace }}.svc
        - --allowed-host={{ . }}.{{ $.Release.Namespace }}.svc.cluster.local
        {{- end }}
        ports: [{name: metrics, containerPort: 7980}]
        resources: {{ toJson .Values.webResources }}
        # A user other than the daemon's has read-only access to the control socket.
        securityContext: {{ include "starling.restricted" . | fromYaml | merge (dict "runAsUser" 65533) | toJson }}
        livenessProbe: {httpGet: {path: /v1/openapi.json, port: 7980}, timeoutSeconds: 5}
        readinessProbe: {httpGet: {path: /v1/ready, port: 7980}, periodSeconds: 2, timeoutSeconds: 5}
        volumeMounts:
        - {name: run, mountPath: /run, readOnly: true}
      - name: prune
        {{- include "starling.image" . | nindent 8 }}
        command: [starling-kube, --node=$(NODE_NAME), --service-account-dir=/account, --prune]
        env:
        - {name: NODE_NAME, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
        resources: {{ toJson .Values.pruneResources }}
        # Removing members requires control.admin_group.
        securityContext: {{ include "starling.restricted" . | fromYaml | merge (dict "runAsGroup" 65532) | toJson }}
        volumeMounts:
        - {name: account, mountPath: /account, readOnly: true}
        - {name: run, mountPath: /run, readOnly: true}
      volumes:
      - name: account
        projected:
          sources:
          - serviceAccountToken: {path: token, expirationSeconds: 600}
          - configMap: {name: kube-root-ca.crt}
      - {name: secret, secret: {secretName: {{ quote .Values.existingSecret }}, defaultMode: 0440}}
      - {name: configuration, emptyDir: {sizeLimit: 1Mi}}
      - {name: run, emptyDir: {medium: Memory, sizeLimit: 16Mi}}
      - {name: state, emptyDir: {sizeLimit: 1Mi}}
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: starling, namespace: {{ .Release.Namespace }}}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: starling}
rules:
- {apiGroups: [""], resources: [nodes], verbs: [get]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: starling}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: starling}
subjects: [{kind: ServiceAccount, name: starling, namespace: {{ .Release.Namespace }}}]
