# The chart's policy allows egress only to DNS and the peer port, and ingress only to etcd. The agent also needs the other pods' client and agent
# ports, and the API server. No selector matches the API server, so it is allowed by port: that of its Service, and its own.
- op: add
  path: /spec/egress/-
  value: {ports: [{port: 2379, protocol: TCP}, {port: 2383, protocol: TCP}, {port: 443, protocol: TCP}, {port: 6443, protocol: TCP}]}
- op: add
  path: /spec/ingress/-
  value: {ports: [{port: 2383, protocol: TCP}]}
