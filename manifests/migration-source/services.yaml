# One Service per pod; add more if you scale up. publishNotReadyAddresses lets peers reach a learner before it is ready.
# WARNING: these Services expose etcd without TLS or authentication. The annotations keep the load balancers internal on AWS, Azure, Google Cloud and
# Yandex Cloud. Elsewhere, add your provider's annotation or loadBalancerSourceRanges, or etcd gets a public address.
apiVersion: v1
kind: Service
metadata:
  name: etcd-0
  annotations:
    external-dns.alpha.kubernetes.io/hostname: etcd-0.west.example.com
    service.beta.kubernetes.io/aws-load-balancer-internal: "true"
    service.beta.kubernetes.io/aws-load-balancer-scheme: internal
    service.beta.kubernetes.io/azure-load-balancer-internal: "true"
    networking.gke.io/load-balancer-type: Internal
    yandex.cloud/load-balancer-type: internal
    # AWS load balancer controller: service.beta.kubernetes.io/aws-load-balancer-type: external
    #                               service.beta.kubernetes.io/aws-load-balancer-nlb-target-type: ip
    #                               service.beta.kubernetes.io/aws-load-balancer-target-group-attributes: preserve_client_ip.enabled=false
    #                               service.beta.kubernetes.io/aws-load-balancer-attributes: load_balancing.cross_zone.enabled=true
    # Yandex Cloud:                 yandex.cloud/subnet-id: SUBNET
spec:
  type: LoadBalancer
  publishNotReadyAddresses: true
  selector: {app: etcd, statefulset.kubernetes.io/pod-name: etcd-0}
  ports:
    - {name: client, port: 2379, targetPort: 2379, protocol: TCP}
    - {name: peer, port: 2380, targetPort: 2380, protocol: TCP}
    - {name: usher, port: 2383, targetPort: 2383, protocol: TCP}
---
apiVersion: v1
kind: Service
metadata:
  name: etcd-1
  annotations:
    external-dns.alpha.kubernetes.io/hostname: etcd-1.west.example.com
    service.beta.kubernetes.io/aws-load-balancer-internal: "true"
    service.beta.kubernetes.io/aws-load-balancer-scheme: internal
    service.beta.kubernetes.io/azure-load-balancer-internal: "true"
    networking.gke.io/load-balancer-type: Internal
    yandex.cloud/load-balancer-type: internal
spec:
  type: LoadBalancer
  publishNotReadyAddresses: true
  selector: {app: etcd, statefulset.kubernetes.io/pod-name: etcd-1}
  ports:
    - {name: client, port: 2379, targetPort: 2379, protocol: TCP}
    - {name: peer, port: 2380, targetPort: 2380, protocol: TCP}
    - {name: usher, port: 2383, targetPort: 2383, protocol: TCP}
---
apiVersion: v1
kind: Service
metadata:
  name: etcd-2
  annotations:
    external-dns.alpha.kubernetes.io/hostname: etcd-2.west.example.com
    service.beta.kubernetes.io/aws-load-balancer-internal: "true"
    service.beta.kubernetes.io/aws-load-balancer-scheme: internal
    service.beta.kubernetes.io/azure-load-balancer-internal: "true"
    networking.gke.io/load-balancer-type: Internal
    yandex.cloud/load-balancer-type: internal
spec:
  type: LoadBalancer
  publishNotReadyAddresses: true
  selector: {app: etcd, statefulset.kubernetes.io/pod-name: etcd-2}
  ports:
    - {name: client, port: 2379, targetPort: 2379, protocol: TCP}
    - {name: peer, port: 2380, targetPort: 2380, protocol: TCP}
    - {name: usher, port: 2383, targetPort: 2383, protocol: TCP}
