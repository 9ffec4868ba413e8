apiVersion: v2
name: mirach
description: Mirach's CSI driver, for an existing cluster or with storage nodes on local disks
version: 0.7.0
appVersion: "0.7.0"
kubeVersion: ">=1.30.0-0"
keywords: [storage, block, csi, nvme]
