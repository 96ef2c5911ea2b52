# etcd as the scripts of many images run it (bitnami's among them): whoever finds data, and itself in no list, throws the data away and adds itself anew.
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: db-etcd}
spec:
  serviceName: db-etcd-headless
  replicas: 3
  podManagementPolicy: Parallel
  selector: {matchLabels: {app: db-etcd}}
  template:
    metadata: {labels: {app: db-etcd}}
    spec:
      containers:
        - name: etcd
          image: etcd-with-shell:1
          command:
            - sh
            - -c
            - |
              domain=db-etcd-headless state=new
              peer=http://$HOSTNAME.$domain:2380
              list=db-etcd-0=http://db-etcd-0.$domain:2380,db-etcd-1=http://db-etcd-1.$domain:2380,db-etcd-2=http://db-etcd-2.$domain:2380
              if [ -d /var/lib/etcd/data ]; then
                  state=existing
                  ask="etcdctl --endpoints=http://db-etcd-0.$domain:2379,http://db-etcd-1.$domain:2379,http://db-etcd-2.$domain:2379"
                  until members=$($ask member list); do :; done
                  case $members in
                      *"$peer"*) ;;
                      *)
                          rm -rf /var/lib/etcd/data
                          list=$($ask member add "$HOSTNAME" "--peer-urls=$peer") || exit 1
                          list=${list#*ETCD_INITIAL_CLUSTER=\"}
                          list=${list%%\"*}
                          echo "added anew: $list"
                          ;;
                  esac
              fi
              exec etcd "--name=$HOSTNAME" --data-dir=/var/lib/etcd/data --listen-peer-urls=http://0.0.0.0:2380 --listen-client-urls=http://0.0.0.0:2379 \
                  "--advertise-client-urls=http://$HOSTNAME.$domain:2379" "--initial-advertise-peer-urls=$peer" "--initial-cluster=$list" "--initial-cluster-state=$state"
          env: [{name: ETCD_AUTO_COMPACTION_RETENTION, value: 1h}]
          ports: [{name: client, containerPort: 2379}, {name: peer, containerPort: 2380}]
          volumeMounts: [{name: data, mountPath: /var/lib/etcd}]
  volumeClaimTemplates:
    - metadata: {name: data}
      spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 64Mi}}}
---
apiVersion: v1
kind: Service
metadata: {name: db-etcd-headless}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app: db-etcd}
  ports: [{name: client, port: 2379}, {name: peer, port: 2380}]
---
apiVersion: v1
kind: Service
metadata: {name: db-etcd}
spec:
  selector: {app: db-etcd}
  ports: [{name: client, port: 2379, targetPort: client}, {name: peer, port: 2380, targetPort: peer}]
