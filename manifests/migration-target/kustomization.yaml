# The side that the cluster moves to: it joins the cluster of the other side, west.example.com.
# Put your own names in the place of both, and your cloud's annotations into services.yaml.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: etcd
resources: [../base, services.yaml]
patches:
  - path: names.yaml
    target: {kind: StatefulSet, name: etcd}
images:
  - {name: gcr.io/etcd-development/etcd, newTag: v3.6.18}
  - {name: ghcr.io/etcd-usher/etcd-usher, newTag: 0.1.0}
