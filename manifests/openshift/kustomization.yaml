# Three members on OpenShift, which assigns the pods' user and group: kubectl apply -k manifests/openshift
# For a migration, add the patch to migration-source or migration-target.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: etcd
resources: [../base]
patches:
  - path: user.yaml
    target: {kind: StatefulSet, name: etcd}
images:
  - {name: gcr.io/etcd-development/etcd, newTag: v3.6.18}
  - {name: ghcr.io/etcd-usher/etcd-usher, newTag: 0.4.0}
