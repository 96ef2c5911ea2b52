# The source of a migration: each pod advertises a name that the target can reach.
service:
  perPod:
    enabled: true
    count: 5
    annotations:
      external-dns.alpha.kubernetes.io/hostname: "{{ .podName }}.west.example.com"
      service.beta.kubernetes.io/aws-load-balancer-type: external
      service.beta.kubernetes.io/aws-load-balancer-nlb-target-type: ip
      service.beta.kubernetes.io/aws-load-balancer-scheme: internal
      service.beta.kubernetes.io/aws-load-balancer-target-group-attributes: preserve_client_ip.enabled=false
    loadBalancerIPs: [192.0.2.10, 192.0.2.11, 192.0.2.12]
advertise:
  peerUrl: http://$(POD_NAME).west.example.com:2380
  clientUrl: http://$(POD_NAME).west.example.com:2379
hostAliases:
  - {ip: 192.0.2.20, hostnames: [etcd-0.east.example.com]}
