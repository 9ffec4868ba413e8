{{- $storage := .Values.storage }}
{{- range $pod, $host := $storage.hosts }}
{{- range $disk, $path := prepend ($storage.paths | default list) $storage.statePath }}
{{- $claim := printf "%s-mirach-storage-%d" (eq $disk 0 | ternary "state" (printf "disk-%d" $disk)) $pod }}
---
apiVersion: v1
kind: PersistentVolume
metadata:
  name: {{ $claim }}
  annotations: {helm.sh/resource-policy: keep}
spec:
  claimRef: {namespace: {{ quote $.Release.Namespace }}, name: {{ $claim }}}
  # Only a name, which keeps the claims from binding other volumes.
  storageClassName: mirach-local
  # Nominal: a node uses the whole file system.
  capacity: {storage: 1Gi}
  accessModes: [ReadWriteOnce]
  persistentVolumeReclaimPolicy: Retain
  {{- if $disk }}
  local: {path: {{ quote $path }}}
  {{- else }}
  hostPath: {path: {{ quote $path }}, type: DirectoryOrCreate}
  {{- end }}
  nodeAffinity:
    required:
      nodeSelectorTerms:
        - matchExpressions: [{key: kubernetes.io/hostname, operator: In, values: [{{ quote $host }}]}]
{{- end }}
{{- end }}
