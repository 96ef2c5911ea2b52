{{- $name := print .Release.Name "-etcd" }}
{{- $domain := printf "%s-headless.%s.svc.cluster.local" $name .Release.Namespace }}
{{- $members := list }}
{{- range until (int .Values.replicas) }}
{{- $members = append $members (printf "%s-%d=https://%s-%d.%s:2380" $name . $name . $domain) }}
{{- end }}
apiVersion: v1
kind: Service
metadata: {name: {{ $name }}-headless}
spec:
  clusterIP: None
  selector: {app: etcd}
  ports: [{name: client, port: 2379}, {name: peer, port: 2380}]
---
apiVersion: v1
kind: ConfigMap
metadata: {name: {{ $name }}}
data:
  ETCD_DATA_DIR: /data/etcd
  ETCD_INITIAL_CLUSTER: {{ join "," $members }}
  ETCD_INITIAL_CLUSTER_STATE: new
  ETCD_HEARTBEAT_INTERVAL: "200"
  ETCD_ELECTION_TIMEOUT: "2000"
  ETCD_BCRYPT_COST: "4"
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: {{ $name }}}
spec:
  replicas: {{ .Values.replicas }}
  serviceName: {{ $name }}-headless
  podManagementPolicy: Parallel
  selector: {matchLabels: {app: etcd}}
  template:
    metadata: {labels: {app: etcd}}
    spec:
      securityContext: {runAsUser: 2000, runAsGroup: 2000, fsGroup: 2000}
      containers:
        - name: store
          image: quay.io/coreos/etcd:v3.6.18
          command: [/usr/local/bin/etcd]
          args:
            - --name=$(ME)
            - --listen-client-urls=https://0.0.0.0:2379
            - --listen-peer-urls=https://0.0.0.0:2380
            - --advertise-client-urls=https://$(ME).{{ $domain }}:2379
            - --initial-advertise-peer-urls=https://$(ME).{{ $domain }}:2380
            - --trusted-ca-file=/tls/server/ca.crt
            - --cert-file=/tls/server/tls.crt
            - --key-file=/tls/server/tls.key
            - --peer-trusted-ca-file=/tls/peer/ca.crt
            - --peer-cert-file=/tls/peer/tls.crt
            - --peer-key-file=/tls/peer/tls.key
          envFrom: [{configMapRef: {name: {{ $name }}}}]
          env:
            - {name: ME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: ETCD_ROOT_PASSWORD_FILE, value: /root-password/password}
          volumeMounts:
            - {name: storage, mountPath: /data}
            - {name: server, mountPath: /tls/server}
            - {name: peer, mountPath: /tls/peer}
            - {name: root, mountPath: /root-password}
      volumes:
        - {name: server, secret: {secretName: server}}
        - {name: peer, secret: {secretName: peer}}
        - {name: root, secret: {secretName: root}}
  volumeClaimTemplates:
    - metadata: {name: storage}
      spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 64Mi}}}
