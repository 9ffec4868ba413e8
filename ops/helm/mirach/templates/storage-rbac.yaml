{{- if .Values.storage.enabled }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: mirach-storage
  namespace: {{ quote .Release.Namespace }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: mirach-storage
  namespace: {{ quote .Release.Namespace }}
rules:
  - {apiGroups: [""], resources: [secrets], resourceNames: [mirach-cluster, mirach-token], verbs: [get, patch]}
  - {apiGroups: [""], resources: [configmaps], resourceNames: [mirach], verbs: [get, patch]}
  - {apiGroups: [apps], resources: [statefulsets], resourceNames: [mirach-storage], verbs: [get]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: mirach-storage
  namespace: {{ quote .Release.Namespace }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: mirach-storage}
subjects:
  - {kind: ServiceAccount, name: mirach-storage, namespace: {{ quote .Release.Namespace }}}
{{- end }}
