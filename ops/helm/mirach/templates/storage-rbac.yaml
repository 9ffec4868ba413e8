{{- if .Values.storage.enabled }}
# These outlast an uninstallation, so that the pods can see that their StatefulSet is gone.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: mirach-storage
  namespace: {{ quote .Release.Namespace }}
  annotations: {helm.sh/resource-policy: keep}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: mirach-storage
  namespace: {{ quote .Release.Namespace }}
  annotations: {helm.sh/resource-policy: keep}
rules:
  - {apiGroups: [""], resources: [secrets], resourceNames: [mirach-cluster, mirach-token, mirach-backup], verbs: [get, patch]}
  - {apiGroups: [""], resources: [configmaps], resourceNames: [mirach], verbs: [get, patch]}
  - {apiGroups: [""], resources: [namespaces], resourceNames: [{{ quote .Release.Namespace }}], verbs: [get]}
  - {apiGroups: [apps], resources: [statefulsets], resourceNames: [mirach-storage], verbs: [get]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: mirach-storage
  namespace: {{ quote .Release.Namespace }}
  annotations: {helm.sh/resource-policy: keep}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: mirach-storage}
subjects:
  - {kind: ServiceAccount, name: mirach-storage, namespace: {{ quote .Release.Namespace }}}
{{- end }}
