# charts/dropins/post-render fills in the names, and applies this component to the rendered chart.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
resources: [rights.yaml]
patches:
  - path: usher.yaml
    target: {kind: StatefulSet, name: SET_NAME}
  - path: command.yaml
    target: {kind: StatefulSet, name: SET_NAME}
  - path: headless.yaml
    target: {kind: Service, name: SET_NAME}
