{{- if .Values.snapshots.enabled }}
apiVersion: snapshot.storage.k8s.io/v1
kind: VolumeSnapshotClass
metadata:
  name: mirach
driver: csi.mirach.io
deletionPolicy: Delete
{{- end }}
