---
# Source: etcd/templates/pdb.yaml
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: etcd
  namespace: default
  labels:
    app.kubernetes.io/component: etcd
    app.kubernetes.io/instance: etcd
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: etcd
    app.kubernetes.io/version: v3.6.18
    helm.sh/chart: etcd-0.4.0
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: etcd
      app.kubernetes.io/instance: etcd
      app.kubernetes.io/component: etcd
---
# Source: etcd/templates/rights.yaml
apiVersion: v1
kind: ServiceAccount
metadata:
  name: etcd
  namespace: default
  labels:
    app.kubernetes.io/component: etcd
    app.kubernetes.io/instance: etcd
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: etcd
    app.kubernetes.io/version: v3.6.18
    helm.sh/chart: etcd-0.4.0
  annotations:
    helm.sh/resource-policy: keep
automountServiceAccountToken: false
---
# Source: etcd/templates/set-record.yaml
apiVersion: v1
kind: ConfigMap
metadata:
  name: etcd-usher
  namespace: default
  labels:
    app.kubernetes.io/name: etcd-usher
    app.kubernetes.io/instance: etcd
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/component: usher
  annotations:
    helm.sh/resource-policy: keep
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    kustomize.toolkit.fluxcd.io/prune: disabled
---
# Source: etcd/templates/rights.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: etcd-usher
  namespace: default
  labels:
    app.kubernetes.io/name: etcd-usher
    app.kubernetes.io/instance: etcd
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/component: usher
  annotations:
    helm.sh/resource-policy: keep
rules:
  # The pods of this StatefulSet. Not restricted by name, because a scale-up creates new names.
  - apiGroups: [""]
    resources: [pods, persistentvolumeclaims]
    verbs: [get]
  - apiGroups: [apps]
    resources: [statefulsets]
    resourceNames: ["etcd"]
    verbs: [get]
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: ["etcd-usher"]
    verbs: [get, update]
  - apiGroups: [""]
    resources: [events]
    verbs: [create]
---
# Source: etcd/templates/rights.yaml
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: etcd-usher
  namespace: default
  labels:
    app.kubernetes.io/name: etcd-usher
    app.kubernetes.io/instance: etcd
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/component: usher
  annotations:
    helm.sh/resource-policy: keep
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: etcd-usher
subjects:
  - kind: ServiceAccount
    name: etcd
    namespace: default
---
# Source: etcd/templates/services.yaml
# DNS names of the members, including unready ones: peers must reach a member while it joins or leaves.
apiVersion: v1
kind: Service
metadata:
  name: etcd-headless
  namespace: default
  labels:
    app.kubernetes.io/component: etcd
    app.kubernetes.io/instance: etcd
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: etcd
    app.kubernetes.io/version: v3.6.18
    helm.sh/chart: etcd-0.4.0
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: etcd
    app.kubernetes.io/instance: etcd
    app.kubernetes.io/component: etcd
  ports:
    - {name: client, port: 2379, targetPort: 2379, protocol: TCP}
    - {name: peer, port: 2380, targetPort: 2380, protocol: TCP}
    - {name: usher, port: 2383, targetPort: 2383, protocol: TCP}
---
# Source: etcd/templates/services.yaml
# For clients. It routes to serving voters, never to learners.
apiVersion: v1
kind: Service
metadata:
  name: etcd
  namespace: default
  labels:
    app.kubernetes.io/component: etcd
    app.kubernetes.io/instance: etcd
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: etcd
    app.kubernetes.io/version: v3.6.18
    helm.sh/chart: etcd-0.4.0
spec:
  type: ClusterIP
  selector:
    app.kubernetes.io/name: etcd
    app.kubernetes.io/instance: etcd
    app.kubernetes.io/component: etcd
  ports:
    - name: client
      port: 2379
      targetPort: 2379
      protocol: TCP
---
# Source: etcd/templates/statefulset.yaml
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: etcd
  namespace: default
  labels:
    app.kubernetes.io/component: etcd
    app.kubernetes.io/instance: etcd
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/name: etcd
    app.kubernetes.io/version: v3.6.18
    helm.sh/chart: etcd-0.4.0
  annotations:
    etcd-usher.io/agent-level: "4"
    etcd-usher.io/replica-count: "3"
spec:
  replicas: 3
  serviceName: etcd-headless
  podManagementPolicy: Parallel
  updateStrategy:
    type: RollingUpdate
  selector:
    matchLabels:
      app.kubernetes.io/name: etcd
      app.kubernetes.io/instance: etcd
      app.kubernetes.io/component: etcd
  persistentVolumeClaimRetentionPolicy:
    whenDeleted: Retain
    whenScaled: Retain
  # The pod template depends on neither the number of replicas nor the chart's version, so changing those restarts no pod.
  template:
    metadata:
      labels:
        app.kubernetes.io/component: etcd
        app.kubernetes.io/instance: etcd
        app.kubernetes.io/name: etcd
    spec:
      serviceAccountName: etcd
      automountServiceAccountToken: false
      # Service links would set ETCD_... variables, which etcd reads as its configuration.
      enableServiceLinks: false
      terminationGracePeriodSeconds: 300
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
          - podAffinityTerm:
              labelSelector:
                matchLabels:
                  app.kubernetes.io/component: etcd
                  app.kubernetes.io/instance: etcd
                  app.kubernetes.io/name: etcd
              topologyKey: kubernetes.io/hostname
            weight: 100
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: etcd
              app.kubernetes.io/instance: etcd
              app.kubernetes.io/component: etcd
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              app.kubernetes.io/name: etcd
              app.kubernetes.io/instance: etcd
              app.kubernetes.io/component: etcd
      securityContext:
        fsGroup: 65532
        fsGroupChangePolicy: OnRootMismatch
        runAsGroup: 65532
        runAsNonRoot: true
        runAsUser: 65532
        seccompProfile:
          type: RuntimeDefault
      initContainers:
        - name: usher-install
          command: [etcd-usher]
          args: [install, "/run/etcd-usher"]
          image: "ghcr.io/etcd-usher/etcd-usher:0.4.0"
          imagePullPolicy: IfNotPresent
          terminationMessagePolicy: FallbackToLogsOnError
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
              - ALL
            readOnlyRootFilesystem: true
            runAsNonRoot: true
            seccompProfile:
              type: RuntimeDefault
          resources:
            limits:
              memory: 64Mi
            requests:
              cpu: 10m
              memory: 16Mi
          volumeMounts:
            - name: usher
              mountPath: /run/etcd-usher
        - name: usher
          restartPolicy: Always
          command: [etcd-usher]
          args: [sidecar, --with-init]
          image: "ghcr.io/etcd-usher/etcd-usher:0.4.0"
          imagePullPolicy: IfNotPresent
          terminationMessagePolicy: FallbackToLogsOnError
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
              - ALL
            readOnlyRootFilesystem: true
            runAsNonRoot: true
            seccompProfile:
              type: RuntimeDefault
          resources:
            limits:
              memory: 64Mi
            requests:
              cpu: 10m
              memory: 16Mi
          env:
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - name: POD_NAMESPACE
              valueFrom: {fieldRef: {fieldPath: metadata.namespace}}
            - name: POD_UID
              valueFrom: {fieldRef: {fieldPath: metadata.uid}}
            # The ordinal; empty before Kubernetes 1.28.
            - name: POD_INDEX
              valueFrom: {fieldRef: {fieldPath: "metadata.labels['apps.kubernetes.io/pod-index']"}}
            - {name: USHER_NAME, value: "$(POD_NAME)"}
            - {name: USHER_PEER_URL, value: "http://$(POD_NAME).etcd-headless.default.svc.cluster.local:2380"}
            - {name: USHER_CLIENT_URL, value: "http://$(POD_NAME).etcd-headless.default.svc.cluster.local:2379"}
            - {name: USHER_ENDPOINTS, value: "dns:etcd-headless.default.svc.cluster.local:2379"}
            - {name: USHER_LOCAL_ENDPOINT, value: "http://127.0.0.1:2379"}
            - {name: USHER_INITIAL_CLUSTER_TOKEN, value: "default-etcd"}
            - {name: USHER_DATA_DIR, value: "/var/lib/etcd"}
            - {name: USHER_PLAN_DIR, value: "/run/etcd-usher"}
            - {name: USHER_ETCD_VERSION, value: "v3.6.18"}
            - {name: USHER_LISTEN, value: ":2383"}
            - {name: USHER_BOOTSTRAP, value: "record"}
            - {name: USHER_SET_RECORD, value: "configmap:etcd-usher"}
            - {name: USHER_LEAVE, value: "proven"}
            - {name: USHER_LEAVE_TIMEOUT, value: "280s"}
            - {name: USHER_RESTART_HUNG_AFTER, value: "180s"}
          ports:
            - {name: usher, containerPort: 2383, protocol: TCP}
          livenessProbe:
            httpGet: {path: /livez, port: 2383}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /readyz, port: 2383}
            periodSeconds: 1
            timeoutSeconds: 2
            failureThreshold: 5
          volumeMounts:
            - name: usher
              mountPath: /run/etcd-usher
            - name: data
              mountPath: /var/lib/etcd
            - name: usher-token
              mountPath: /var/run/secrets/kubernetes.io/serviceaccount
              readOnly: true
          startupProbe:
            httpGet: {path: /startupz, port: 2383}
            periodSeconds: 1
            timeoutSeconds: 2
            failureThreshold: 2592000
      containers:
        - name: etcd
          image: "gcr.io/etcd-development/etcd:v3.6.18"
          imagePullPolicy: IfNotPresent
          command:
            - /run/etcd-usher/etcd-usher-exec
            - --
            - /usr/local/bin/etcd
            - --name=$(POD_NAME)
            - --data-dir=/var/lib/etcd
            - --listen-peer-urls=http://0.0.0.0:2380
            - --initial-advertise-peer-urls=http://$(POD_NAME).etcd-headless.default.svc.cluster.local:2380
            - --listen-client-urls=http://0.0.0.0:2379
            - --advertise-client-urls=http://$(POD_NAME).etcd-headless.default.svc.cluster.local:2379
          env:
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - name: POD_NAMESPACE
              valueFrom: {fieldRef: {fieldPath: metadata.namespace}}
            - name: POD_UID
              valueFrom: {fieldRef: {fieldPath: metadata.uid}}
            # The ordinal; empty before Kubernetes 1.28.
            - name: POD_INDEX
              valueFrom: {fieldRef: {fieldPath: "metadata.labels['apps.kubernetes.io/pod-index']"}}
            - {name: USHER_PLAN_DIR, value: "/run/etcd-usher"}
            - {name: USHER_LEAVE_TIMEOUT, value: "280s"}
          ports:
            - {name: client, containerPort: 2379, protocol: TCP}
            - {name: peer, containerPort: 2380, protocol: TCP}
          lifecycle:
            preStop:
              exec:
                command: ["/run/etcd-usher/etcd-usher-exec", leave]
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop:
              - ALL
            readOnlyRootFilesystem: true
            runAsNonRoot: true
            seccompProfile:
              type: RuntimeDefault
          terminationMessagePolicy: FallbackToLogsOnError
          volumeMounts:
            - name: usher
              mountPath: /run/etcd-usher
            - {name: data, mountPath: /var/lib/etcd}
      volumes:
        - name: usher
          emptyDir: {medium: Memory, sizeLimit: 16Mi}
        # Only the agent's containers mount this token.
        - name: usher-token
          projected:
            defaultMode: 0440
            sources:
              - serviceAccountToken: {path: token, expirationSeconds: 3600}
              - configMap: {name: kube-root-ca.crt, items: [{key: ca.crt, path: ca.crt}]}
              - downwardAPI: {items: [{path: namespace, fieldRef: {fieldPath: metadata.namespace}}]}
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      metadata:
        name: data
        labels:
          app.kubernetes.io/component: etcd
          app.kubernetes.io/instance: etcd
          app.kubernetes.io/name: etcd
      spec:
        accessModes:
          - ReadWriteOnce
        resources:
          requests:
            storage: 8Gi
---
# Source: etcd/templates/tests/etcd.yaml
apiVersion: v1
kind: Pod
metadata:
  name: etcd-test-voters
  namespace: default
  labels:
    app.kubernetes.io/name: etcd
    app.kubernetes.io/instance: etcd
    app.kubernetes.io/component: test
    app.kubernetes.io/managed-by: Helm
  annotations:
    helm.sh/hook: test
    helm.sh/hook-delete-policy: before-hook-creation
    helm.sh/hook-weight: "-1"
spec:
  restartPolicy: Never
  automountServiceAccountToken: false
  enableServiceLinks: false
  securityContext:
    fsGroup: 65532
    fsGroupChangePolicy: OnRootMismatch
    runAsGroup: 65532
    runAsNonRoot: true
    runAsUser: 65532
    seccompProfile:
      type: RuntimeDefault
  containers:
    - name: voters
      command: [etcd-usher]
      args:
        - check-members
        - --timeout=40s
        - --endpoints=dns:etcd-headless.default.svc.cluster.local:2379
      image: "ghcr.io/etcd-usher/etcd-usher:0.4.0"
      imagePullPolicy: IfNotPresent
      terminationMessagePolicy: FallbackToLogsOnError
      securityContext:
        allowPrivilegeEscalation: false
        capabilities:
          drop:
          - ALL
        readOnlyRootFilesystem: true
        runAsNonRoot: true
        seccompProfile:
          type: RuntimeDefault
      resources:
        limits:
          memory: 64Mi
        requests:
          cpu: 10m
          memory: 16Mi
---
# Source: etcd/templates/tests/etcd.yaml
apiVersion: v1
kind: Pod
metadata:
  name: etcd-test
  namespace: default
  labels:
    app.kubernetes.io/name: etcd
    app.kubernetes.io/instance: etcd
    app.kubernetes.io/component: test
    app.kubernetes.io/managed-by: Helm
  annotations:
    helm.sh/hook: test
    helm.sh/hook-delete-policy: before-hook-creation
spec:
  restartPolicy: Never
  automountServiceAccountToken: false
  enableServiceLinks: false
  securityContext:
    fsGroup: 65532
    fsGroupChangePolicy: OnRootMismatch
    runAsGroup: 65532
    runAsNonRoot: true
    runAsUser: 65532
    seccompProfile:
      type: RuntimeDefault
  initContainers:
    - name: put
      image: "gcr.io/etcd-development/etcd:v3.6.18"
      imagePullPolicy: IfNotPresent
      command: [/usr/local/bin/etcdctl]
      args:
        - --endpoints=http://etcd.default.svc.cluster.local:2379
        - put
        - /etcd-usher/helm-test/$(POD_UID)
        - written by helm test
      env:
        - name: POD_UID
          valueFrom: {fieldRef: {fieldPath: metadata.uid}}
        - {name: ETCDCTL_DIAL_TIMEOUT, value: 10s}
        - {name: ETCDCTL_COMMAND_TIMEOUT, value: 10s}
      securityContext:
        allowPrivilegeEscalation: false
        capabilities:
          drop:
          - ALL
        readOnlyRootFilesystem: true
        runAsNonRoot: true
        seccompProfile:
          type: RuntimeDefault
      resources:
        limits:
          memory: 64Mi
        requests:
          cpu: 10m
          memory: 16Mi
    - name: get
      image: "gcr.io/etcd-development/etcd:v3.6.18"
      imagePullPolicy: IfNotPresent
      command: [/usr/local/bin/etcdctl]
      args:
        - --endpoints=http://etcd.default.svc.cluster.local:2379
        - put
        - --ignore-value
        - /etcd-usher/helm-test/$(POD_UID)
      env:
        - name: POD_UID
          valueFrom: {fieldRef: {fieldPath: metadata.uid}}
        - {name: ETCDCTL_DIAL_TIMEOUT, value: 10s}
        - {name: ETCDCTL_COMMAND_TIMEOUT, value: 10s}
      securityContext:
        allowPrivilegeEscalation: false
        capabilities:
          drop:
          - ALL
        readOnlyRootFilesystem: true
        runAsNonRoot: true
        seccompProfile:
          type: RuntimeDefault
      resources:
        limits:
          memory: 64Mi
        requests:
          cpu: 10m
          memory: 16Mi
    - name: del
      image: "gcr.io/etcd-development/etcd:v3.6.18"
      imagePullPolicy: IfNotPresent
      command: [/usr/local/bin/etcdctl]
      args:
        - --endpoints=http://etcd.default.svc.cluster.local:2379
        - del
        - /etcd-usher/helm-test/$(POD_UID)
      env:
        - name: POD_UID
          valueFrom: {fieldRef: {fieldPath: metadata.uid}}
        - {name: ETCDCTL_DIAL_TIMEOUT, value: 10s}
        - {name: ETCDCTL_COMMAND_TIMEOUT, value: 10s}
      securityContext:
        allowPrivilegeEscalation: false
        capabilities:
          drop:
          - ALL
        readOnlyRootFilesystem: true
        runAsNonRoot: true
        seccompProfile:
          type: RuntimeDefault
      resources:
        limits:
          memory: 64Mi
        requests:
          cpu: 10m
          memory: 16Mi
  containers:
    - name: members
      image: "gcr.io/etcd-development/etcd:v3.6.18"
      imagePullPolicy: IfNotPresent
      command: [/usr/local/bin/etcdctl]
      args:
        - --endpoints=http://etcd.default.svc.cluster.local:2379
        - member
        - list
        - --write-out=table
      env:
        - name: POD_UID
          valueFrom: {fieldRef: {fieldPath: metadata.uid}}
        - {name: ETCDCTL_DIAL_TIMEOUT, value: 10s}
        - {name: ETCDCTL_COMMAND_TIMEOUT, value: 10s}
      securityContext:
        allowPrivilegeEscalation: false
        capabilities:
          drop:
          - ALL
        readOnlyRootFilesystem: true
        runAsNonRoot: true
        seccompProfile:
          type: RuntimeDefault
      resources:
        limits:
          memory: 64Mi
        requests:
          cpu: 10m
          memory: 16Mi
