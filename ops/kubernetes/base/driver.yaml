# Generated from the Helm chart by ops/helm/manifests.
apiVersion: v1
kind: Namespace
metadata:
  name: mirach
  labels:
    # The gateway and the node plug-in use the host's network and folders.
    pod-security.kubernetes.io/enforce: privileged
---
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata:
  name: "mirach"
  annotations:
    # KubeVirt's importer then clones a claim without a temporary snapshot.
    cdi.kubevirt.io/clone-strategy: csi-clone
provisioner: csi.mirach.io
allowVolumeExpansion: true
reclaimPolicy: Delete
# Every node reaches every volume.
volumeBindingMode: Immediate
---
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
