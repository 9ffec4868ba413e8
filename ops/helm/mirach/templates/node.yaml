apiVersion: v1
kind: ServiceAccount
metadata:
  name: mirach-node
  namespace: {{ quote .Release.Namespace }}
---
# Connects, formats and mounts volumes for the kubelet. No I/O passes through it, so it may restart at any time.
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: mirach-node
  namespace: {{ quote .Release.Namespace }}
spec:
  selector:
    matchLabels: {app.kubernetes.io/name: mirach-node}
  template:
    metadata:
      labels: {app.kubernetes.io/name: mirach-node}
    spec:
      serviceAccountName: mirach-node
      priorityClassName: system-node-critical
      # The kernel keeps an NVMe connection in the network namespace of the process that made it.
      hostNetwork: true
      dnsPolicy: Default
      automountServiceAccountToken: false
      enableServiceLinks: false
      {{- include "mirach.placement" (list . .Values.node) | nindent 6 }}
      containers:
        - name: node
          image: {{ include "mirach.image" . }}
          args:
            - csi
            - node
            - --socket={{ .Values.node.kubeletDir }}/plugins/csi.mirach.io/csi.sock
            - --kubelet-socket-path={{ .Values.node.kubeletDir }}/plugins/csi.mirach.io/csi.sock
            - --registration-dir={{ .Values.node.kubeletDir }}/plugins_registry
            - --node-name=$(NODE_NAME)
            - --state-dir=/var/lib/mirach-csi/gateway
          env:
            - name: NODE_NAME
              valueFrom:
                fieldRef: {fieldPath: spec.nodeName}
            {{- include "mirach.java" (list . .Values.node) }}
          resources: {{- toYaml .Values.node.resources | nindent 12 }}
          # The socket lasts as long as the process, so a readiness probe would only cost each node CPU.
          startupProbe:
            exec: {command: [test, -S, {{ .Values.node.kubeletDir }}/plugins/csi.mirach.io/csi.sock]}
            timeoutSeconds: 10
            failureThreshold: 360
          securityContext:
            privileged: true
          volumeMounts:
            - {name: kubelet, mountPath: {{ .Values.node.kubeletDir }}, mountPropagation: Bidirectional}
            - {name: state, mountPath: /var/lib/mirach-csi}
            - {name: dev, mountPath: /dev}
            - {name: udev, mountPath: /run/udev}
            - {name: modules, mountPath: /usr/lib/modules, readOnly: true}
      volumes:
        - {name: kubelet, hostPath: {path: {{ .Values.node.kubeletDir }}, type: Directory}}
        - {name: state, hostPath: {path: /var/lib/mirach-csi, type: DirectoryOrCreate}}
        - {name: dev, hostPath: {path: /dev, type: Directory}}
        # For the rule that keeps the node from activating LVM on raw volumes.
        - {name: udev, hostPath: {path: /run/udev, type: DirectoryOrCreate}}
        - {name: modules, hostPath: {path: /lib/modules}}
