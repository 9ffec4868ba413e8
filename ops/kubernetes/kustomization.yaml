# Installs Mirach's CSI driver; docs/kubernetes.md has the steps. In a copy of this folder, fill in what stands in <>,
# and add the files ca.pem and token. Then: kubectl apply -k FOLDER
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: mirach
resources:
  - base
# Snapshots need the cluster to have the snapshot CRDs and their controller.
#components: [snapshots]

configMapGenerator:
  - name: mirach
    literals:
      # The http-address of three or more storage nodes, with commas between them.
      - endpoints=<endpoints>
    files:
      - ca.pem
secretGenerator:
  - name: mirach-token
    files:
      - token
    # A new token replaces the old one, in the running controller too.
    options: {disableNameSuffixHash: true}

images:
  - {name: mirach, newName: <registry>/mirach, newTag: <version>}
  - {name: csi-provisioner, newName: <registry>/sig-storage/csi-provisioner, newTag: v6.0.0}
  - {name: csi-attacher, newName: <registry>/sig-storage/csi-attacher, newTag: v4.9.0}
  - {name: csi-resizer, newName: <registry>/sig-storage/csi-resizer, newTag: v2.0.0}
  - {name: csi-snapshotter, newName: <registry>/sig-storage/csi-snapshotter, newTag: v8.3.0}
