# Generated from the Helm chart by ops/helm/manifests.
apiVersion: snapshot.storage.k8s.io/v1
kind: VolumeSnapshotClass
metadata:
  name: mirach
driver: csi.mirach.io
deletionPolicy: Delete
