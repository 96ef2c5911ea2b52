# The source of a migration. Each pod has a Service, and advertises a name that the target can reach.
# Replace west.example.com, and add your cloud's annotations to services.yaml.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: etcd
resources: [../base, services.yaml]
patches:
  - path: names.yaml
    target: {kind: StatefulSet, name: etcd}
images:
  - {name: gcr.io/etcd-development/etcd, newTag: v3.6.18}
  - {name: ghcr.io/etcd-usher/etcd-usher, newTag: 0.4.0}
