# docs/kubernetes.md and docs/kubernetes-storage.md have the steps.

image:
  # Required: where you pushed the image of 'ops/package --image'.
  registry: ""
  repository: mirach
  # Default: the chart's appVersion.
  tag: ""
  # The names of Secrets.
  pullSecrets: []

sidecars:
  # A release's chart has their public registry here. If it is empty, mirror them to image.registry.
  registry: ""
  provisioner: sig-storage/csi-provisioner:v6.0.0
  attacher: sig-storage/csi-attacher:v4.9.0
  resizer: sig-storage/csi-resizer:v2.0.0
  snapshotter: sig-storage/csi-snapshotter:v8.3.0

# An existing Mirach cluster. Leave this empty with storage.enabled.
cluster:
  # The http-address of three or more storage nodes.
  endpoints: []
  # The output of 'mirach ca show --pem'.
  ca: ""
  # A token of the role platform, or else the name of your own Secret that has one under the key 'token'.
  token: ""
  tokenSecret: ""

# Storage nodes inside Kubernetes.
storage:
  enabled: false

  # Either name the machines, by their label kubernetes.io/hostname, and the mount points of the disks on each.
  # The first host runs mirach-storage-0. Never reorder these lists.
  hosts: []
  paths: []
  # On each host, for the node's private key.
  statePath: /var/lib/mirach-storage

  # Or claim the disks from a class of local volumes.
  className: ""
  replicas: 3
  disks: 1
  size: 100Gi
  # For a claim of 1Gi with the node's private key. Default: className.
  stateClassName: ""

  # A fixed number for the default pool of a new cluster, which must fit its first three nodes.
  # With 0, it grows with the disks.
  placementGroups: 0
  # Further keys of docs/configuration.md for all nodes, and by pod: {mirach-storage-0: {zone: a}}.
  # A change of config restarts the pods. After a change of nodeConfig, delete that pod.
  config: {}
  nodeConfig: {}
  # With false, nodes may share a machine, whose loss then loses data. Only for trials.
  antiAffinity: true
  # With true, a new data directory may be on the system disk, or share a file system with the key. Only for trials.
  allowSystemDisk: false
  # The pause between two pods of an update, in which DNS caches learn the new address.
  minReadySeconds: 30
  # How long a deleted pod keeps serving while a placement group needs it for its quorum: a week.
  terminationGracePeriodSeconds: 604800
  # Only this class protects a pod without limits from the OOM killer.
  priorityClassName: system-node-critical
  nodeSelector: {}
  tolerations: []
  # See docs/requirements.md. From a request of 6Gi, 1/16 of it is read cache. The index takes up to 200 MiB more
  # per TiB of disk. With a memory limit, both fit themselves into that instead.
  resources:
    requests: {cpu: 500m, memory: 2Gi}
  javaOptions: ""

# Backup workers for those storage nodes.
backup:
  enabled: false
  # One takes over when the other fails.
  replicas: 2
  # Your Secret with the key files, mounted at /keys.
  keysSecret: mirach-backup-keys
  # Your Secret with each S3 store's credentials, under the store's name. It is mounted at /credentials.
  credentialsSecret: mirach-backup-credentials
  # The S3 stores, with their settings of docs/backup-stores.md: {paris: {}, lyon: {ca: /credentials/ca.pem}}.
  stores: {}
  # For a directory store at /backups, a volume that all workers share: {nfs: {server: nas, path: /mirach}}.
  directory: {}
  # For keys in Vault, as in docs/keys.md: {address: URL, token-file: /credentials/vault-token}.
  transit: {}
  # As for a gateway, such as {backup-rate: 128MiB}.
  limits: {}
  nodeSelector: {}
  tolerations: []
  resources:
    requests: {cpu: 100m, memory: 512Mi}
  javaOptions: ""

storageClass:
  create: true
  name: mirach
  default: false
  reclaimPolicy: Delete
  parameters: {}

snapshots:
  # Needs the snapshot CRDs and their controller.
  enabled: false

controller:
  replicas: 2
  nodeSelector: {}
  tolerations: []
  resources:
    requests: {cpu: 20m, memory: 256Mi}
  javaOptions: ""

# The node plug-in. Gateways run on the same nodes.
node:
  kubeletDir: /var/lib/kubelet
  nodeSelector: {}
  tolerations:
    - operator: Exists
  resources:
    requests: {cpu: 10m, memory: 192Mi}
  javaOptions: ""

gateway:
  resources:
    requests: {cpu: 100m, memory: 512Mi}
  javaOptions: ""

clusterDomain: cluster.local

# Grants the pods OpenShift's constraint 'privileged'.
openshift: false
# The SELinux type of gateways and storage pods, which write folders of their hosts. With openshift, the default is spc_t.
seLinuxType: ""
