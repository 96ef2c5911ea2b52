# A JSON patch that tests each index. A strategic merge would move these variables above POD_NAME, and Kubernetes would not expand it.
- {op: test, path: /spec/template/spec/initContainers/0/env/5/name, value: USHER_PEER_URL}
- {op: replace, path: /spec/template/spec/initContainers/0/env/5/value, value: "http://$(POD_NAME).west.example.com:2380"}
- {op: test, path: /spec/template/spec/initContainers/0/env/6/name, value: USHER_CLIENT_URL}
- {op: replace, path: /spec/template/spec/initContainers/0/env/6/value, value: "http://$(POD_NAME).west.example.com:2379"}
- {op: test, path: /spec/template/spec/containers/0/env/4/name, value: PEER_URL}
- {op: replace, path: /spec/template/spec/containers/0/env/4/value, value: "http://$(POD_NAME).west.example.com:2380"}
- {op: test, path: /spec/template/spec/containers/0/env/5/name, value: CLIENT_URL}
- {op: replace, path: /spec/template/spec/containers/0/env/5/value, value: "http://$(POD_NAME).west.example.com:2379"}
# If DNS does not resolve the other site's names, list them here with the addresses of its Services.
- op: add
  path: /spec/template/spec/hostAliases
  value:
    - {ip: 192.0.2.20, hostnames: [etcd-0.east.example.com]}
    - {ip: 192.0.2.21, hostnames: [etcd-1.east.example.com]}
    - {ip: 192.0.2.22, hostnames: [etcd-2.east.example.com]}
