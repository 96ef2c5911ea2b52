# One cluster of three on OpenShift, which gives the pods their user and group: kubectl apply -k manifests/openshift
# For a move, put the patch into migration-source or migration-target.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: etcd
resources: [../base]
patches:
  - path: user.yaml
    target: {kind: StatefulSet, name: etcd}
images:
  - {name: gcr.io/etcd-development/etcd, newTag: v3.6.18}
  - {name: ghcr.io/etcd-usher/etcd-usher, newTag: 0.1.0}
