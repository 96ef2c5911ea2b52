# The set record: the agents keep the cluster's state here. It has no `data`, so `kubectl apply` never resets it. `kubectl replace` would.
apiVersion: v1
kind: ConfigMap
metadata:
  name: etcd-usher
  annotations:
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    kustomize.toolkit.fluxcd.io/prune: disabled
