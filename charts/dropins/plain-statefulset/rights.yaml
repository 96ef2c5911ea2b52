# The agent's RBAC, and the set record (the state ConfigMap; it has no `data`, so applying it again never resets it). These outlive the
# release, because the agents of a deleted StatefulSet need the API while their pods terminate.
apiVersion: v1
kind: ServiceAccount
metadata: {name: SET_NAME-usher, namespace: SET_NAMESPACE, annotations: {helm.sh/resource-policy: keep}}
automountServiceAccountToken: false
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: SET_NAME-usher, namespace: SET_NAMESPACE, annotations: {helm.sh/resource-policy: keep}}
rules:
  - {apiGroups: [""], resources: [pods, persistentvolumeclaims], verbs: [get]}
  - {apiGroups: [apps], resources: [statefulsets], resourceNames: [SET_NAME], verbs: [get]}
  - {apiGroups: [""], resources: [configmaps], resourceNames: [SET_NAME-usher], verbs: [get, update]}
  - {apiGroups: [""], resources: [events], verbs: [create]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: SET_NAME-usher, namespace: SET_NAMESPACE, annotations: {helm.sh/resource-policy: keep}}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: SET_NAME-usher}
subjects:
  - {kind: ServiceAccount, name: SET_NAME-usher, namespace: SET_NAMESPACE}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: SET_NAME-usher
  namespace: SET_NAMESPACE
  annotations:
    helm.sh/resource-policy: keep
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    kustomize.toolkit.fluxcd.io/prune: disabled
