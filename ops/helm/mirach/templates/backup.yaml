{{- if .Values.storage.enabled }}
# Backup workers request their join tokens here.
apiVersion: v1
kind: Secret
metadata:
  name: mirach-backup
  namespace: {{ quote .Release.Namespace }}
{{- end }}
{{- if (.Values.backup).enabled }}
{{- $backup := .Values.backup }}
{{- $section := dict "keys" "/keys" "stores" dict }}
{{- range $name, $store := $backup.stores }}
{{- $_ := merge (dict "credentials-file" (print "/credentials/" $name)) ($store | default dict) | set $section.stores $name }}
{{- end }}
{{- with $backup.transit }}
{{- $_ := set $section "transit" . }}
{{- end }}
{{- $config := dict "state-dir" "/state/mirach" "backups" $section "limits" ($backup.limits | default dict) }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: mirach-backup
  namespace: {{ quote .Release.Namespace }}
data:
  {{- range int $backup.replicas | until }}
  mirach-backup-{{ . }}.yaml: |
    name: mirach-backup-{{ . }}
    endpoints: [{{ include "mirach.endpoints" $ }}]
    {{- toYaml $config | nindent 4 }}
  {{- end }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: mirach-backup
  namespace: {{ quote .Release.Namespace }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: mirach-backup
  namespace: {{ quote .Release.Namespace }}
rules:
  - {apiGroups: [""], resources: [secrets], resourceNames: [mirach-backup], verbs: [get, patch]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: mirach-backup
  namespace: {{ quote .Release.Namespace }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: mirach-backup}
subjects:
  - {kind: ServiceAccount, name: mirach-backup, namespace: {{ quote .Release.Namespace }}}
---
# For lasting names: a new pod replaces its predecessor's key, so no unused key stays valid.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: mirach-backup
  namespace: {{ quote .Release.Namespace }}
spec:
  replicas: {{ int $backup.replicas }}
  serviceName: mirach-backup
  podManagementPolicy: Parallel
  selector:
    matchLabels: {app.kubernetes.io/name: mirach-backup}
  template:
    metadata:
      labels: {app.kubernetes.io/name: mirach-backup}
      annotations:
        mirach.io/config: {{ list $config .Values.clusterDomain | toJson | sha256sum | quote }}
    spec:
      serviceAccountName: mirach-backup
      enableServiceLinks: false
      {{- include "mirach.placement" (list . $backup) | nindent 6 }}
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {app.kubernetes.io/name: mirach-backup}
      # Root without capabilities: a Secret's files belong to root, and a worker refuses those that others may read.
      securityContext:
        runAsUser: 0
        seccompProfile: {type: RuntimeDefault}
      initContainers:
        - name: join
          image: {{ include "mirach.image" . }}
          args: [csi, backup-join, --config=/config/$(POD_NAME).yaml]
          env:
            - &name {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
          securityContext: &unprivileged
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts: &mounts
            - {name: config, mountPath: /config, readOnly: true}
            - {name: keys, mountPath: /keys, readOnly: true}
            - {name: credentials, mountPath: /credentials, readOnly: true}
            - {name: state, mountPath: /state}
            - {name: tmp, mountPath: /tmp}
            {{- if $backup.directory }}
            - {name: directory, mountPath: /backups}
            {{- end }}
      containers:
        - name: worker
          image: {{ include "mirach.image" . }}
          args: [gateway, start, --config=/config/$(POD_NAME).yaml]
          env:
            - *name
            {{- include "mirach.java" (list . $backup) }}
          terminationMessagePolicy: FallbackToLogsOnError
          resources: {{- toYaml $backup.resources | nindent 12 }}
          securityContext: *unprivileged
          volumeMounts: *mounts
      volumes:
        - {name: config, configMap: {name: mirach-backup}}
        - {name: keys, secret: {secretName: {{ quote $backup.keysSecret }}, defaultMode: 0400, optional: true}}
        - {name: credentials, secret: {secretName: {{ quote $backup.credentialsSecret }}, defaultMode: 0400, optional: true}}
        - {name: state, emptyDir: {}}
        - {name: tmp, emptyDir: {}}
        {{- with $backup.directory }}
        - {{ merge (dict "name" "directory") . | toJson }}
        {{- end }}
{{- end }}
