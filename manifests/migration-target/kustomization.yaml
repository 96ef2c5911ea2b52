# The target of a migration. It joins the source's cluster at west.example.com.
# Replace both example domains, and add your cloud's annotations to services.yaml.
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
