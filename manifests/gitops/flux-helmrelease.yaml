# Deploys charts/etcd with Flux. Replace YOUR-GIT with a Git repository that holds a copy of this one.
apiVersion: source.toolkit.fluxcd.io/v1
kind: GitRepository
metadata: {name: etcd-usher, namespace: etcd}
spec:
  interval: 10m
  url: https://YOUR-GIT/etcd-usher.git
  ref: {branch: main}
---
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata: {name: etcd, namespace: etcd}
spec:
  interval: 10m
  releaseName: etcd
  chart:
    spec:
      chart: charts/etcd
      sourceRef: {kind: GitRepository, name: etcd-usher}
  driftDetection:
    mode: enabled
  # Do not set `upgrade.force`: it replaces objects, and empties the set record.
  values:
    # Scale here. Drift correction undoes `kubectl scale`.
    replicaCount: 3
    scaledBy: helm
