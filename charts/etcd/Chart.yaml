apiVersion: v2
name: etcd
description: etcd that scales up and down with kubectl scale, and migrates between clusters without downtime
type: application
version: 0.4.0
appVersion: 3.6.18
kubeVersion: ">=1.25.0-0"
keywords: [etcd, key-value, statefulset, scaling, migration]
dependencies:
  # Vendored in charts/, so `helm dependency build` is not needed.
  - name: etcd-usher
    version: 0.4.0
    repository: ""
