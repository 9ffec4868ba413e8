# Generated from the Helm chart by ops/helm/manifests.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: mirach-node
---
# Connects, formats and mounts volumes for the kubelet. No I/O passes through it, so it may restart at any time.
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: mirach-node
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
      nodeSelector:
        kubernetes.io/os: linux
      tolerations:
        - operator: Exists
      containers:
        - name: node
          image: mirach
          args:
            - csi
            - node
            - --socket=/var/lib/kubelet/plugins/csi.mirach.io/csi.sock
            - --kubelet-socket-path=/var/lib/kubelet/plugins/csi.mirach.io/csi.sock
            - --registration-dir=/var/lib/kubelet/plugins_registry
            - --node-name=$(NODE_NAME)
            - --state-dir=/var/lib/mirach-csi/gateway
          env:
            - name: NODE_NAME
              valueFrom:
                fieldRef: {fieldPath: spec.nodeName}
            - {name: MIRACH_PLANNED_MIB, value: "192"}
          resources:
            requests:
              cpu: 10m
              memory: 192Mi
          # The socket lasts as long as the process, so a readiness probe would only cost each node CPU.
          startupProbe:
            exec: {command: [test, -S, /var/lib/kubelet/plugins/csi.mirach.io/csi.sock]}
            timeoutSeconds: 10
            failureThreshold: 360
          securityContext:
            privileged: true
          volumeMounts:
            - {name: kubelet, mountPath: /var/lib/kubelet, mountPropagation: Bidirectional}
            - {name: state, mountPath: /var/lib/mirach-csi}
            - {name: dev, mountPath: /dev}
            - {name: udev, mountPath: /run/udev}
            - {name: modules, mountPath: /usr/lib/modules, readOnly: true}
      volumes:
        - {name: kubelet, hostPath: {path: /var/lib/kubelet, type: Directory}}
        - {name: state, hostPath: {path: /var/lib/mirach-csi, type: DirectoryOrCreate}}
        - {name: dev, hostPath: {path: /dev, type: Directory}}
        # For the rule that keeps the node from activating LVM on raw volumes.
        - {name: udev, hostPath: {path: /run/udev, type: DirectoryOrCreate}}
        - {name: modules, hostPath: {path: /lib/modules}}
