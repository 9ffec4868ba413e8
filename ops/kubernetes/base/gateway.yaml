# Generated from the Helm chart by ops/helm/manifests.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: mirach-gateway
---
# Serves the volumes of its node to the node's kernel, at 127.0.0.1:4420.
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: mirach-gateway
spec:
  # Every volume of a node pauses while its gateway restarts, so the operator says when.
  updateStrategy: {type: OnDelete}
  selector:
    matchLabels: {app.kubernetes.io/name: mirach-gateway}
  template:
    metadata:
      labels: {app.kubernetes.io/name: mirach-gateway}
    spec:
      serviceAccountName: mirach-gateway
      priorityClassName: system-node-critical
      hostNetwork: true
      # The node's resolver: the cluster's may need a volume.
      dnsPolicy: Default
      automountServiceAccountToken: false
      enableServiceLinks: false
      nodeSelector:
        kubernetes.io/os: linux
      tolerations:
        - operator: Exists
      securityContext:
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: gateway
          image: mirach
          args:
            - csi
            - gateway
            - --node-name=$(NODE_NAME)
            - --state-dir=/var/lib/mirach-csi/gateway
            - --endpoint=$(ENDPOINTS)
            - --ca=/etc/mirach/ca.pem
          env:
            - name: NODE_NAME
              valueFrom:
                fieldRef: {fieldPath: spec.nodeName}
            - name: ENDPOINTS
              valueFrom:
                configMapKeyRef: {name: mirach, key: endpoints}
            - {name: MIRACH_PLANNED_MIB, value: "512"}
          # No limits and no probes: a gateway that is throttled or killed holds up every volume of its node.
          resources:
            requests:
              cpu: 100m
              memory: 512Mi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            # To tell Linux that it writes the node's dirty pages, and so must not wait for them.
            capabilities: {drop: [ALL], add: [SYS_RESOURCE]}
          volumeMounts:
            - {name: state, mountPath: /var/lib/mirach-csi}
            - {name: cluster, mountPath: /etc/mirach, readOnly: true}
            - {name: tmp, mountPath: /tmp}
      volumes:
        # The gateway's key is the node's identity. It lies in a subfolder, since the kubelet opens this one to all.
        - {name: state, hostPath: {path: /var/lib/mirach-csi, type: DirectoryOrCreate}}
        # The pod waits until the listed items exist.
        - {name: cluster, configMap: {name: mirach, items: [{key: ca.pem, path: ca.pem}]}}
        - {name: tmp, emptyDir: {}}
