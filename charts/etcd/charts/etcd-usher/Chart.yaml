apiVersion: v2
name: etcd-usher
description: Named templates that add etcd-usher to an existing etcd chart
type: library
version: 0.4.0
appVersion: 0.4.0
kubeVersion: ">=1.25.0-0"
keywords: [etcd, statefulset, scaling, migration]
