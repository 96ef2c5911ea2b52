# Merged into the StatefulSet: a native sidecar (Kubernetes 1.29 and later), the launcher, the preStop hook and the probes.
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: SET_NAME}
spec:
  template:
    spec:
      serviceAccountName: SET_NAME-usher
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: 300
      initContainers:
        - name: usher-install
          image: ghcr.io/etcd-usher/etcd-usher:0.4.0
          command: [etcd-usher]
          args: [install, /run/etcd-usher]
          securityContext: {runAsUser: 0, runAsGroup: 0, runAsNonRoot: false, allowPrivilegeEscalation: false, readOnlyRootFilesystem: true,
            capabilities: {drop: [ALL]}, seccompProfile: {type: RuntimeDefault}}
          volumeMounts:
            - {name: usher, mountPath: /run/etcd-usher}
        - name: usher
          restartPolicy: Always
          image: ghcr.io/etcd-usher/etcd-usher:0.4.0
          command: [etcd-usher]
          args: [sidecar, --with-init]
          securityContext: {runAsUser: 0, runAsGroup: 0, runAsNonRoot: false, allowPrivilegeEscalation: false, readOnlyRootFilesystem: true,
            capabilities: {drop: [ALL]}, seccompProfile: {type: RuntimeDefault}}
          resources: {requests: {cpu: 10m, memory: 16Mi}, limits: {memory: 64Mi}}
          terminationMessagePolicy: FallbackToLogsOnError
          env:
            - {name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: POD_NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}
            - {name: POD_UID, valueFrom: {fieldRef: {fieldPath: metadata.uid}}}
            # These must match the URLs that etcd advertises, or the pod refuses to start.
            - {name: USHER_NAME, value: "$(POD_NAME)"}
            - {name: USHER_PEER_URL, value: "https://$(POD_NAME).SET_NAME.SET_NAMESPACE.svc.cluster.local:2380"}
            - {name: USHER_CLIENT_URL, value: "https://$(POD_NAME).SET_NAME.SET_NAMESPACE.svc.cluster.local:2379"}
            - {name: USHER_ENDPOINTS, value: "dns:SET_NAME.SET_NAMESPACE.svc.cluster.local:2379"}
            - {name: USHER_LOCAL_ENDPOINT, value: "https://127.0.0.1:2379"}
            - {name: USHER_CACERT, value: "/etc/etcd/pki/ca.crt"}
            - {name: USHER_CERT, value: "/etc/etcd/usher/tls.crt"}
            - {name: USHER_KEY, value: "/etc/etcd/usher/tls.key"}
            - {name: USHER_TLS_SERVER_NAME, value: "etcd-server"}
            - {name: USHER_DATA_DIR, value: "/var/run/etcd"}
            - {name: USHER_PLAN_DIR, value: "/run/etcd-usher"}
            - {name: USHER_BOOTSTRAP, value: "record"}
            - {name: USHER_SET_RECORD, value: "configmap:SET_NAME-usher"}
            - {name: USHER_RESTART_HUNG_AFTER, value: 180s}
            - {name: USHER_LEAVE, value: "proven"}
            - {name: USHER_LEAVE_TIMEOUT, value: "280s"}
          ports:
            - {name: usher, containerPort: 2383, protocol: TCP}
          startupProbe: {httpGet: {path: /startupz, port: 2383}, periodSeconds: 1, timeoutSeconds: 2, failureThreshold: 2592000}
          livenessProbe: {httpGet: {path: /livez, port: 2383}, periodSeconds: 10, timeoutSeconds: 5, failureThreshold: 6}
          readinessProbe: {httpGet: {path: /readyz, port: 2383}, periodSeconds: 2, timeoutSeconds: 2, failureThreshold: 3}
          volumeMounts:
            - {name: usher, mountPath: /run/etcd-usher}
            - {name: data, mountPath: /var/run/etcd}
            - {name: usher-token, mountPath: /var/run/secrets/kubernetes.io/serviceaccount, readOnly: true}
            - {name: certs, mountPath: /etc/etcd/pki, readOnly: true}
            # The chart's own client certificate for the user root.
            - {name: usher-client, mountPath: /etc/etcd/usher, readOnly: true}
      containers:
        - name: etcd
          env:
            - {name: USHER_PLAN_DIR, value: /run/etcd-usher}
            - {name: USHER_LEAVE_TIMEOUT, value: 280s}
          lifecycle:
            preStop: {exec: {command: [/run/etcd-usher/etcd-usher-exec, leave]}}
          startupProbe: null
          readinessProbe: null
          livenessProbe: null
          volumeMounts:
            - {name: usher, mountPath: /run/etcd-usher}
      volumes:
        - {name: usher, emptyDir: {medium: Memory, sizeLimit: 16Mi}}
        - {name: usher-client, secret: {secretName: SET_NAME-root-client-certs}}
        - name: usher-token
          projected:
            defaultMode: 0440
            sources:
              - serviceAccountToken: {path: token, expirationSeconds: 3600}
              - configMap: {name: kube-root-ca.crt, items: [{key: ca.crt, path: ca.crt}]}
              - downwardAPI: {items: [{path: namespace, fieldRef: {fieldPath: metadata.namespace}}]}
