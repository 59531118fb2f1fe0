# SPDX-License-Identifier: BSD-3-Clause
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: starling
spec:
  selector:
    matchLabels:
      app.kubernetes.io/name: starling
  template:
    metadata:
      labels:
        app.kubernetes.io/name: starling
      annotations:
        prometheus.io/scrape: "true"
        prometheus.io/port: "7980"
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      # The user "nobody". The group may read the key, and use the control socket.
      securityContext:
        runAsUser: 65534
        runAsGroup: 65534
        fsGroup: 65534
        runAsNonRoot: true
      containers:
      - name: starlingd
        image: localhost/starling:dev
        args:
        - --config=/etc/starling/starlingd.conf
        - --node.name=$(NODE_NAME)
        env:
        - name: NODE_NAME
          valueFrom:
            fieldRef:
              fieldPath: spec.nodeName
        # The node saves here, for its next start, whether it drains and some members' addresses.
        - name: STATE_DIRECTORY
          value: /var/lib/starling
        # No limit for the CPU: while a node is throttled, others take it for dead.
        resources:
          requests:
            cpu: 100m
            memory: 128Mi
          limits:
            memory: 128Mi
        securityContext:
          allowPrivilegeEscalation: false
          readOnlyRootFilesystem: true
          seccompProfile:
            type: RuntimeDefault
          capabilities:
            drop:
            - ALL
        startupProbe:
          exec:
            command: &alive [starling, info]
          periodSeconds: 2
          timeoutSeconds: 5
          failureThreshold: 30
        livenessProbe:
          exec:
            command: *alive
          periodSeconds: 10
          timeoutSeconds: 5
        readinessProbe:
          exec:
            command: [starling, health, --check]
          periodSeconds: 5
          timeoutSeconds: 5
        volumeMounts:
        - name: configuration
          mountPath: /etc/starling
          readOnly: true
        - name: run
          mountPath: /run
        - name: state
          mountPath: /var/lib/starling
      - name: starling-web
        image: localhost/starling:dev
        command: [starling-web, "--listen=[$(POD_IP)]:7980"]
        env:
        - name: POD_IP
          valueFrom:
            fieldRef:
              fieldPath: status.podIP
        ports:
        - name: metrics
          containerPort: 7980
        resources:
          requests: &web
            cpu: 100m
            memory: 64Mi
          limits: *web
        securityContext:
          allowPrivilegeEscalation: false
          readOnlyRootFilesystem: true
          seccompProfile:
            type: RuntimeDefault
          capabilities:
            drop:
            - ALL
        volumeMounts:
        - name: run
          mountPath: /run
          readOnly: true
      volumes:
      - name: configuration
        projected:
          sources:
          - configMap:
              name: starling
          - secret:
              name: starling-keys
              items:
              - key: keys
                path: keys
                mode: 0400
      - name: run
        emptyDir:
          medium: Memory
          sizeLimit: 16Mi
      - name: state
        emptyDir:
          sizeLimit: 1Mi
