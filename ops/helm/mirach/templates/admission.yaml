# GKE admits the system priority classes outside of kube-system only with a quota for them.
apiVersion: v1
kind: ResourceQuota
metadata:
  name: mirach-critical-pods
  namespace: {{ quote .Release.Namespace }}
spec:
  hard: {pods: 100k}
  scopeSelector:
    matchExpressions:
      - {scopeName: PriorityClass, operator: In, values: [system-node-critical, system-cluster-critical]}
{{- if .Values.openshift }}
---
# The pods use fixed user ids, or the host's network and folders.
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: mirach-privileged
  namespace: {{ quote .Release.Namespace }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: "system:openshift:scc:privileged"}
subjects:
  {{- range list "controller" "gateway" "node" "storage" "backup" }}
  - {kind: ServiceAccount, name: mirach-{{ . }}, namespace: {{ quote $.Release.Namespace }}}
  {{- end }}
{{- end }}
