# DNS names of the members, including unready ones: peers must reach a joining learner.
apiVersion: v1
kind: Service
metadata:
  name: etcd-headless
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app: etcd}
  ports:
    - {name: client, port: 2379, targetPort: 2379, protocol: TCP}
    - {name: peer, port: 2380, targetPort: 2380, protocol: TCP}
    - {name: usher, port: 2383, targetPort: 2383, protocol: TCP}
---
# For clients. It routes to serving voters only.
apiVersion: v1
kind: Service
metadata:
  name: etcd
spec:
  type: ClusterIP
  selector: {app: etcd}
  ports:
    - {name: client, port: 2379, targetPort: 2379, protocol: TCP}
