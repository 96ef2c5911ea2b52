{{- $domain := printf "etcd-headless.%s.svc.cluster.local" .Release.Namespace }}
{{- $labels := dict "app.kubernetes.io/instance" "etcd" "app.kubernetes.io/component" "etcd" | toJson }}
{{- $members := list }}
{{- range until (int .Values.replicaCount) }}
{{- $members = append $members (printf "etcd-%d=http://etcd-%d.%s:2380" . . $domain) }}
{{- end }}
apiVersion: v1
kind: Service
metadata: {name: etcd-headless}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{ $labels }}
  ports: [{name: client, port: 2379}, {name: peer, port: 2380}]
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: etcd}
spec:
  replicas: {{ .Values.replicaCount }}
  serviceName: etcd-headless
  podManagementPolicy: Parallel
  selector:
    matchLabels: {{ $labels }}
  template:
    metadata:
      labels: {{ $labels }}
      annotations: {{ toJson .Values.podAnnotations }}
    spec:
      nodeSelector: {{ toJson .Values.nodeSelector }}
      securityContext: {runAsUser: 2000, runAsGroup: 2000, fsGroup: 2000}
      containers:
        - name: etcd
          image: quay.io/coreos/etcd:v3.6.18
          command: [/usr/local/bin/etcd]
          args:
            - --name=$(POD_NAME)
            - --data-dir=/data/etcd
            - --listen-client-urls=http://0.0.0.0:2379
            - --listen-peer-urls=http://0.0.0.0:2380
            - --advertise-client-urls=http://$(POD_NAME).{{ $domain }}:2379
            - --initial-advertise-peer-urls=http://$(POD_NAME).{{ $domain }}:2380
            - --initial-cluster={{ join "," $members }}
          env: [{name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}]
          volumeMounts: [{name: data, mountPath: /data}]
  volumeClaimTemplates:
    - metadata: {name: data}
      spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 64Mi}}}
