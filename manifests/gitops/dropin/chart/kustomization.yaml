# The unmodified chart, in its own directory: kustomize before 5.1 would apply patches before rendering it.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
helmCharts:
  - name: etcd
    repo: oci://registry-1.docker.io/cloudpirates
    version: 0.8.7
    releaseName: db
    namespace: NAMESPACE
    valuesInline:
      replicaCount: 3
