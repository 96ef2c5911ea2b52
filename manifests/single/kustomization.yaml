# A cluster of three members: kubectl create namespace etcd && kubectl apply -k manifests/single
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: etcd
resources: [../base]
images:
  - {name: gcr.io/etcd-development/etcd, newTag: v3.6.18}
  - {name: ghcr.io/etcd-usher/etcd-usher, newTag: 0.4.0}
