# The agent's permissions, all within this namespace. It cannot list, watch or delete anything, and creates only events.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: etcd
automountServiceAccountToken: false
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: etcd-usher
rules:
  - apiGroups: [""]
    resources: [pods, persistentvolumeclaims]
    verbs: [get]
  - apiGroups: [apps]
    resources: [statefulsets]
    resourceNames: [etcd]
    verbs: [get]
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: [etcd-usher]
    verbs: [get, update]
  - apiGroups: [""]
    resources: [events]
    verbs: [create]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: etcd-usher
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: etcd-usher
subjects:
  - kind: ServiceAccount
    name: etcd
    namespace: default          # kustomize sets the namespace
