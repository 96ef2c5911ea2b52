# Each pod loses its data when it is replaced.
apiVersion: v1
kind: Service
metadata: {name: kv}
spec: {clusterIP: None, publishNotReadyAddresses: true, selector: {app: kv}, ports: [{port: 2379}]}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: kv}
spec:
  replicas: 3
  serviceName: kv
  podManagementPolicy: Parallel
  selector: {matchLabels: {app: kv}}
  template:
    metadata: {labels: {app: kv}}
    spec:
      containers:
        - name: store
          image: quay.io/coreos/etcd:v3.6.18
          command:
            - etcd
            - --name=$(ME)
            - --data-dir=/data/etcd
            - --listen-client-urls=http://0.0.0.0:2379
            - --listen-peer-urls=http://0.0.0.0:2380
            - --advertise-client-urls=http://$(ME).kv:2379
            - --initial-advertise-peer-urls=http://$(ME).kv:2380
            - --initial-cluster=kv-0=http://kv-0.kv:2380,kv-1=http://kv-1.kv:2380,kv-2=http://kv-2.kv:2380
          env: [{name: ME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}]
          volumeMounts: [{name: data, mountPath: /data}]
      volumes: [{name: data, emptyDir: {}}]
