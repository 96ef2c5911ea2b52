# For Kubernetes 1.29 and later (native sidecars). For older versions, use charts/etcd with usher.mode=plain.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: etcd
spec:
  replicas: 3
  serviceName: etcd-headless
  podManagementPolicy: Parallel
  updateStrategy: {type: RollingUpdate}
  selector:
    matchLabels: {app: etcd}
  persistentVolumeClaimRetentionPolicy: {whenDeleted: Retain, whenScaled: Retain}
  template:
    metadata:
      labels: {app: etcd}
    spec:
      serviceAccountName: etcd
      automountServiceAccountToken: false
      # Service links would set ETCD_... variables, which etcd reads as its configuration.
      enableServiceLinks: false
      # Time to leave the cluster (60 s) and to stop etcd.
      terminationGracePeriodSeconds: 300
      # The scheduler applies neither of the spread constraints to a node without a zone label.
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector: {matchLabels: {app: etcd}}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: {matchLabels: {app: etcd}}
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: {matchLabels: {app: etcd}}
      # etcd and the agent must run as the same user, so that the agent can read the data.
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      initContainers:
        # The agent decides how etcd starts, then monitors it.
        - name: usher
          restartPolicy: Always
          image: ghcr.io/etcd-usher/etcd-usher:0.4.0
          imagePullPolicy: IfNotPresent
          command: [etcd-usher]
          args: [sidecar, --with-init]
          terminationMessagePolicy: FallbackToLogsOnError
          securityContext: &restricted
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            runAsNonRoot: true
            capabilities: {drop: [ALL]}
            seccompProfile: {type: RuntimeDefault}
          resources:
            requests: {cpu: 10m, memory: 16Mi}
            limits: {memory: 64Mi}
          env:
            - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: POD_NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
            - {name: POD_UID, valueFrom: {fieldRef: {fieldPath: metadata.uid}}}
            - {name: POD_INDEX, valueFrom: {fieldRef: {fieldPath: "metadata.labels['apps.kubernetes.io/pod-index']"}}}
            - {name: USHER_NAME, value: $(POD_NAME)}
            # These two must match PEER_URL and CLIENT_URL of the etcd container below.
            - {name: USHER_PEER_URL, value: "http://$(POD_NAME).etcd-headless.$(POD_NAMESPACE).svc.cluster.local:2380"}
            - {name: USHER_CLIENT_URL, value: "http://$(POD_NAME).etcd-headless.$(POD_NAMESPACE).svc.cluster.local:2379"}
            - {name: USHER_ENDPOINTS, value: "dns:etcd-headless.$(POD_NAMESPACE).svc.cluster.local:2379"}
            - {name: USHER_LOCAL_ENDPOINT, value: "http://127.0.0.1:2379"}
            - {name: USHER_INITIAL_CLUSTER_TOKEN, value: $(POD_NAMESPACE)-etcd}
            - {name: USHER_DATA_DIR, value: /var/lib/etcd}
            - {name: USHER_PLAN_DIR, value: /run/etcd-usher}
            - {name: USHER_LISTEN, value: ":2383"}
            - {name: USHER_BOOTSTRAP, value: record}
            - {name: USHER_SET_RECORD, value: "configmap:etcd-usher"}
            - {name: USHER_LEAVE, value: proven}
            - {name: USHER_LEAVE_TIMEOUT, value: 280s}
            - {name: USHER_RESTART_HUNG_AFTER, value: 180s}     # in place of a liveness probe for etcd
          ports:
            - {name: usher, containerPort: 2383, protocol: TCP}
          # Copies the launcher to a volume that is shared with the etcd container, which starts afterwards.
          lifecycle:
            postStart:
              exec:
                command: [etcd-usher, install, --wait, /run/etcd-usher]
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
            - {name: usher, mountPath: /run/etcd-usher}
            - {name: data, mountPath: /var/lib/etcd}
            - {name: usher-token, mountPath: /var/run/secrets/kubernetes.io/serviceaccount, readOnly: true}
      containers:
        - name: etcd
          image: gcr.io/etcd-development/etcd:v3.6.18
          imagePullPolicy: IfNotPresent
          # The launcher sets --initial-cluster and --initial-cluster-state from the start plan.
          command:
            - /run/etcd-usher/etcd-usher-exec
            - --
            - /usr/local/bin/etcd
            - --name=$(POD_NAME)
            - --data-dir=/var/lib/etcd
            - --listen-peer-urls=http://0.0.0.0:2380
            - --initial-advertise-peer-urls=$(PEER_URL)
            - --listen-client-urls=http://0.0.0.0:2379
            - --advertise-client-urls=$(CLIENT_URL)
          env:
            - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: POD_NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
            - {name: POD_UID, valueFrom: {fieldRef: {fieldPath: metadata.uid}}}
            - {name: POD_INDEX, valueFrom: {fieldRef: {fieldPath: "metadata.labels['apps.kubernetes.io/pod-index']"}}}
            - {name: PEER_URL, value: "http://$(POD_NAME).etcd-headless.$(POD_NAMESPACE).svc.cluster.local:2380"}
            - {name: CLIENT_URL, value: "http://$(POD_NAME).etcd-headless.$(POD_NAMESPACE).svc.cluster.local:2379"}
            - {name: USHER_PLAN_DIR, value: /run/etcd-usher}
            - {name: USHER_LEAVE_TIMEOUT, value: 280s}
          ports:
            - {name: client, containerPort: 2379, protocol: TCP}
            - {name: peer, containerPort: 2380, protocol: TCP}
          # Delays SIGTERM while the member leaves the cluster in a scale-down.
          lifecycle:
            preStop:
              exec:
                command: [/run/etcd-usher/etcd-usher-exec, leave]
          terminationMessagePolicy: FallbackToLogsOnError
          securityContext: *restricted
          volumeMounts:
            - {name: usher, mountPath: /run/etcd-usher}
            - {name: data, mountPath: /var/lib/etcd}
      volumes:
        - name: usher
          emptyDir: {medium: Memory, sizeLimit: 16Mi}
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
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: 8Gi
