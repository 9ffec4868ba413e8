{{- if .Values.storage.enabled }}
{{- $storage := .Values.storage }}
{{- $disks := untilStep 1 (include "mirach.disks" . | add1 | int) 1 }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: mirach-storage
  namespace: {{ quote .Release.Namespace }}
data:
  {{- range include "mirach.replicas" . | int | until }}
  {{- $name := printf "mirach-storage-%d" . }}
  {{- $host := include "mirach.host" (list $ .) }}
  {{ $name }}.yaml: |
    name: {{ $name }}
    http-address: {{ $host }}:7480
    native-address: {{ $host }}:7481
    raft-address: {{ $host }}:7482
    state-dir: /state/mirach
    data-dirs:
      {{- range $disks }}
      - /disks/{{ . }}/mirach
      {{- end }}
    {{- with mergeOverwrite (include "mirach.readCache" $ | fromYaml) (deepCopy ($storage.config | default dict)) (dig $name dict ($storage.nodeConfig | default dict)) }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
  {{- end }}
---
apiVersion: v1
kind: Service
metadata:
  name: mirach-storage
  namespace: {{ quote .Release.Namespace }}
spec:
  clusterIP: None
  # Nodes must find each other to become ready.
  publishNotReadyAddresses: true
  selector: {app.kubernetes.io/name: mirach-storage}
  ports:
    - {name: https, port: 7480}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: mirach-storage
  namespace: {{ quote .Release.Namespace }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app.kubernetes.io/name: mirach-storage}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: mirach-storage
  namespace: {{ quote .Release.Namespace }}
spec:
  replicas: {{ include "mirach.replicas" . }}
  serviceName: mirach-storage
  # No pod becomes ready alone. Updates still take one pod at a time.
  podManagementPolicy: Parallel
  # With a partition, a pod that is deleted during an update returns with the new template.
  updateStrategy: {type: RollingUpdate, rollingUpdate: {partition: 0}}
  minReadySeconds: {{ int $storage.minReadySeconds }}
  persistentVolumeClaimRetentionPolicy: {whenDeleted: Retain, whenScaled: Retain}
  selector:
    matchLabels: {app.kubernetes.io/name: mirach-storage}
  template:
    metadata:
      labels: {app.kubernetes.io/name: mirach-storage}
      annotations:
        kubectl.kubernetes.io/default-container: node
        mirach.io/config: {{ list $storage.config .Values.clusterDomain | toJson | sha256sum | quote }}
    spec:
      serviceAccountName: mirach-storage
      priorityClassName: {{ quote $storage.priorityClassName }}
      terminationGracePeriodSeconds: {{ int $storage.terminationGracePeriodSeconds }}
      enableServiceLinks: false
      {{- include "mirach.placement" (list . $storage) | nindent 6 }}
      {{- if $storage.antiAffinity }}
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {app.kubernetes.io/name: mirach-storage}
      {{- end }}
      # No fsGroup: it would open the private key to a group, which the node refuses.
      securityContext:
        runAsUser: 7480
        runAsGroup: 7480
        seccompProfile: {type: RuntimeDefault}
        {{- include "mirach.seLinux" . }}
      initContainers:
        - name: directories
          image: {{ include "mirach.image" . }}
          command: [sh, -ec]
          args:
            - |
              # All have one name, so that a volume in the wrong place is refused, and does not look empty.
              prepare() { mkdir -p -m 700 "$1/mirach" && chown -h 7480:7480 "$1/mirach"; }
              prepare /state
              # The mount table shows the host's whole path only if nothing is mounted at or above it.
              on_system_disk() { # MOUNT [HOST-PATH]
                stat -c %d /state /tmp | grep -qx "$(stat -c %d "$1")" || { [ -n "$2" ] && grep -qF "$2 $1 " /proc/self/mountinfo; }
              }
              prepare_disk() {
                if {{ empty $storage.allowSystemDisk }} && [ ! -e "$1/mirach/mirach-dir.json" ] && on_system_disk "$@"; then
                  echo "${2:-$1} is on the system disk. Mount a disk there and delete this pod, or set storage.allowSystemDisk."
                  # A member starts with its other disks.
                  for known in /disks/*/mirach/mirach-dir.json; do [ ! -e "$known" ] || return 0; done
                  exit 1
                fi
                prepare "$1" || echo "the node may have to start without $1"
              }
              {{- range $index, $disk := $disks }}
              prepare_disk /disks/{{ $disk }}{{ with $storage.paths }} {{ index . $index | squote }}{{ end }}
              {{- end }}
              # A pod keeps its settings, so that a wrong change reaches only one pod at a time.
              [ -s /etc/mirach/node.yaml ] || install -m 644 "/config/$POD_NAME.yaml" /etc/mirach/node.yaml
          env:
            - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
          terminationMessagePolicy: FallbackToLogsOnError
          resources:
            requests: {cpu: 10m, memory: 16Mi}
          securityContext:
            runAsUser: 0
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL], add: [CHOWN, DAC_OVERRIDE]}
          volumeMounts: &mounts
            - {name: config, mountPath: /config, readOnly: true}
            - {name: own-config, mountPath: /etc/mirach}
            - {name: tmp, mountPath: /tmp}
            - {name: state, mountPath: /state}
            {{- range $disks }}
            - {name: disk-{{ . }}, mountPath: /disks/{{ . }}}
            {{- end }}
        # A sidecar, so that it keeps working while the node waits to stop.
        - name: agent
          restartPolicy: Always
          image: {{ include "mirach.image" . }}
          args: [csi, storage-agent, --placement-groups={{ int $storage.placementGroups }}]
          env:
            - &socket {name: MIRACH_ENDPOINT, value: "unix:/state/mirach/admin.sock"}
          readinessProbe:
            httpGet: {port: 7479}
            periodSeconds: 2
            timeoutSeconds: 5
          resources:
            requests: {cpu: 10m, memory: 128Mi}
          securityContext: &unprivileged
            runAsNonRoot: true
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: tmp, mountPath: /tmp}
            - {name: state, mountPath: /state, readOnly: true}
      containers:
        - name: node
          image: {{ include "mirach.image" . }}
          args: [node, start, --config=/etc/mirach/node.yaml]
          env:
            - *socket
            {{- include "mirach.java" (list . $storage) }}
          ports:
            - {name: https, containerPort: 7480}
          # Opening large or full disks may take long. Neither probe needs a quorum.
          startupProbe:
            httpGet: {path: /healthz, port: 7480}
            periodSeconds: 5
            timeoutSeconds: 5
            failureThreshold: 720
            terminationGracePeriodSeconds: 60
          livenessProbe:
            httpGet: {path: /healthz, port: 7480}
            periodSeconds: 30
            timeoutSeconds: 20
            failureThreshold: 6
            terminationGracePeriodSeconds: 60
          lifecycle:
            preStop:
              # The kubelet also stops the node after a hook that has crashed.
              exec: {command: [sh, -c, "until mirach csi storage-pre-stop; do sleep 2; done"]}
          terminationMessagePolicy: FallbackToLogsOnError
          resources: {{- toYaml $storage.resources | nindent 12 }}
          securityContext: *unprivileged
          volumeMounts: *mounts
      volumes:
        - {name: config, configMap: {name: mirach-storage}}
        - {name: own-config, emptyDir: {}}
        - {name: tmp, emptyDir: {}}
  volumeClaimTemplates:
    - metadata: {name: state}
      spec:
        storageClassName: {{ and $storage.className ($storage.stateClassName | default $storage.className) | default "mirach-local" | quote }}
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: 1Gi}}
    {{- range $disks }}
    - metadata: {name: disk-{{ . }}}
      spec:
        storageClassName: {{ $storage.className | default "mirach-local" | quote }}
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: {{ empty $storage.hosts | ternary $storage.size "1Gi" }}}}
    {{- end }}
{{- end }}
