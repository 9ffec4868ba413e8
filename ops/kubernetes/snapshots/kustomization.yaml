# Generated from the Helm chart by ops/helm/manifests.
# Snapshots. They stand apart because kubectl refuses the class in a cluster without the snapshot CRDs.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources:
  - class.yaml
patches:
  - target: {kind: Deployment, name: mirach-controller}
    patch: |
      - op: add
        path: /spec/template/spec/containers/-
        value:
          name: snapshotter
          image: csi-snapshotter
          args: [--csi-address=/csi/csi.sock, --leader-election, --timeout=60s, --extra-create-metadata]
          resources:
            requests: {cpu: 10m, memory: 32Mi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: socket, mountPath: /csi}
  - target: {kind: ClusterRole, name: mirach-controller}
    patch: |
      - op: add
        path: /rules/-
        value:
          apiGroups: [snapshot.storage.k8s.io]
          resources: [volumesnapshots]
          verbs: [get]
      - op: add
        path: /rules/-
        value:
          apiGroups: [snapshot.storage.k8s.io]
          resources: [volumesnapshotclasses]
          verbs: [get, list, watch]
      - op: add
        path: /rules/-
        value:
          apiGroups: [snapshot.storage.k8s.io]
          resources: [volumesnapshotcontents]
          verbs: [get, list, watch, update, patch]
      - op: add
        path: /rules/-
        value:
          apiGroups: [snapshot.storage.k8s.io]
          resources: [volumesnapshotcontents/status]
          verbs: [update, patch]
