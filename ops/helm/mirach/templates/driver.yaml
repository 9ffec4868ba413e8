apiVersion: storage.k8s.io/v1
kind: CSIDriver
metadata:
  name: csi.mirach.io
spec:
  # Attaching gives the host order, and detaching fences.
  attachRequired: true
  podInfoOnMount: false
  fsGroupPolicy: File
  volumeLifecycleModes: [Persistent]
{{- with .Values.storageClass }}
{{- if .create }}
---
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata:
  name: {{ quote .name }}
  annotations:
    # KubeVirt's importer then clones a claim without a temporary snapshot.
    cdi.kubevirt.io/clone-strategy: csi-clone
    {{- if .default }}
    storageclass.kubernetes.io/is-default-class: "true"
    {{- end }}
provisioner: csi.mirach.io
allowVolumeExpansion: true
reclaimPolicy: {{ .reclaimPolicy }}
# Every node reaches every volume.
volumeBindingMode: Immediate
{{- with .parameters }}
parameters:
  {{- range $key, $value := . }}
  {{ quote $key }}: {{ kindIs "string" $value | ternary $value (toJson $value) | quote }}
  {{- end }}
{{- end }}
{{- end }}
{{- end }}
