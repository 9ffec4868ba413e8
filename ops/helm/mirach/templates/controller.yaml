apiVersion: apps/v1
kind: Deployment
metadata:
  name: mirach-controller
  namespace: {{ quote .Release.Namespace }}
spec:
  # Two, on different nodes: the controller fences a dead node, so it must not die with it.
  replicas: {{ int .Values.controller.replicas }}
  selector:
    matchLabels: {app.kubernetes.io/name: mirach-controller}
  template:
    metadata:
      labels: {app.kubernetes.io/name: mirach-controller}
      {{- with .Values.cluster.endpoints }}
      annotations: {mirach.io/endpoints: {{ join "," . | quote }}}
      {{- end }}
    spec:
      serviceAccountName: mirach-controller
      priorityClassName: system-cluster-critical
      {{- include "mirach.placement" (list . .Values.controller) | nindent 6 }}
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
          image: {{ include "mirach.image" . }}
          args: [csi, controller, --socket=/csi/csi.sock, --token-file=/etc/mirach-token/token]
          env:
            - name: MIRACH_ENDPOINT
              valueFrom:
                configMapKeyRef: {name: mirach, key: endpoints}
            - {name: MIRACH_CA, value: /etc/mirach/ca.pem}
            {{- include "mirach.java" (list . .Values.controller) }}
          resources: {{- toYaml .Values.controller.resources | nindent 12 }}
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
          image: {{ include "mirach.sidecar" (list . .Values.sidecars.provisioner) }}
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
          image: {{ include "mirach.sidecar" (list . .Values.sidecars.attacher) }}
          args: [--csi-address=/csi/csi.sock, --leader-election, --timeout=60s, --default-fstype=ext4]
          resources: *small
          securityContext: *unprivileged
          volumeMounts: [*socket]
        - name: resizer
          image: {{ include "mirach.sidecar" (list . .Values.sidecars.resizer) }}
          # Volumes grow while they are in use, so it need not watch pods.
          args: [--csi-address=/csi/csi.sock, --leader-election, --timeout=60s, --handle-volume-inuse-error=false]
          resources: *small
          securityContext: *unprivileged
          volumeMounts: [*socket]
        {{- if .Values.snapshots.enabled }}
        - name: snapshotter
          image: {{ include "mirach.sidecar" (list . .Values.sidecars.snapshotter) }}
          args: [--csi-address=/csi/csi.sock, --leader-election, --timeout=60s, --extra-create-metadata]
          resources:
            requests: {cpu: 10m, memory: 32Mi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: socket, mountPath: /csi}
        {{- end }}
      volumes:
        - {name: socket, emptyDir: {}}
        - {name: tmp, emptyDir: {}}
        # The pod waits until the listed items exist.
        - {name: cluster, configMap: {name: mirach, items: [{key: ca.pem, path: ca.pem}]}}
        - name: token
          secret:
            secretName: {{ .Values.cluster.tokenSecret | default "mirach-token" | quote }}
            items: [{key: token, path: token}]
            defaultMode: 0440
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: mirach-controller
  namespace: {{ quote .Release.Namespace }}
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels: {app.kubernetes.io/name: mirach-controller}
