# Generated from the Helm chart by ops/helm/manifests.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: mirach-controller
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels: {app.kubernetes.io/name: mirach-controller}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: mirach-controller
spec:
  # Two, on different nodes: the controller fences a dead node, so it must not die with it.
  replicas: 2
  selector:
    matchLabels: {app.kubernetes.io/name: mirach-controller}
  template:
    metadata:
      labels: {app.kubernetes.io/name: mirach-controller}
    spec:
      serviceAccountName: mirach-controller
      priorityClassName: system-cluster-critical
      nodeSelector:
        kubernetes.io/os: linux
      enableServiceLinks: false
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: DoNotSchedule
          nodeTaintsPolicy: Honor
          matchLabelKeys: [pod-template-hash]
          labelSelector:
            matchLabels: {app.kubernetes.io/name: mirach-controller}
      securityContext:
        runAsNonRoot: true
        runAsUser: 65534
        runAsGroup: 65534
        fsGroup: 65534
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: controller
          image: mirach
          args: [csi, controller, --socket=/csi/csi.sock, --token-file=/etc/mirach-token/token]
          env:
            - name: MIRACH_ENDPOINT
              valueFrom:
                configMapKeyRef: {name: mirach, key: endpoints}
            - {name: MIRACH_CA, value: /etc/mirach/ca.pem}
            - {name: MIRACH_PLANNED_MIB, value: "256"}
          resources:
            requests:
              cpu: 20m
              memory: 256Mi
          readinessProbe:
            exec: {command: [test, -S, /csi/csi.sock]}
            timeoutSeconds: 10
          securityContext: &unprivileged
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - &socket {name: socket, mountPath: /csi}
            - {name: cluster, mountPath: /etc/mirach, readOnly: true}
            - {name: token, mountPath: /etc/mirach-token, readOnly: true}
            - {name: tmp, mountPath: /tmp}
        - name: provisioner
          image: csi-provisioner
          args:
            - --csi-address=/csi/csi.sock
            - --leader-election
            - --timeout=60s
            - --default-fstype=ext4
            # The claim's name and namespace become tags of the volume.
            - --extra-create-metadata
          resources: &small
            requests: {cpu: 10m, memory: 32Mi}
          securityContext: *unprivileged
          volumeMounts: [*socket]
        - name: attacher
          image: csi-attacher
          args: [--csi-address=/csi/csi.sock, --leader-election, --timeout=60s, --default-fstype=ext4]
          resources: *small
          securityContext: *unprivileged
          volumeMounts: [*socket]
        - name: resizer
          image: csi-resizer
          # Volumes grow while they are in use, so it need not watch pods.
          args: [--csi-address=/csi/csi.sock, --leader-election, --timeout=60s, --handle-volume-inuse-error=false]
          resources: *small
          securityContext: *unprivileged
          volumeMounts: [*socket]
      volumes:
        - {name: socket, emptyDir: {}}
        - {name: tmp, emptyDir: {}}
        # The pod waits until the listed items exist.
        - {name: cluster, configMap: {name: mirach, items: [{key: ca.pem, path: ca.pem}]}}
        - name: token
          secret:
            secretName: "mirach-token"
            items: [{key: token, path: token}]
            defaultMode: 0440
