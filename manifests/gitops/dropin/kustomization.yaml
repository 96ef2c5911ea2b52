# A third-party chart with etcd-usher added. `usher` is written by charts/dropins/post-render --component.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources: [chart]
components: [usher]
