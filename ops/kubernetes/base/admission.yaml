# Generated from the Helm chart by ops/helm/manifests.
# GKE admits the system priority classes outside of kube-system only with a quota for them.
apiVersion: v1
kind: ResourceQuota
metadata:
  name: mirach-critical-pods
spec:
  hard: {pods: 100k}
  scopeSelector:
    matchExpressions:
      - {scopeName: PriorityClass, operator: In, values: [system-node-critical, system-cluster-critical]}
