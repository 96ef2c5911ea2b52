# A temporary pod that runs etcd-usher while the "new" StatefulSet has no pods.
errand='' has_errand=''

field() { [ -z "$2" ] || printf ',"%s":%s' "$1" "$2"; }

# It stands where the first member will: under its name, which the headless Service gives it, and with its settings.
errand_pod() {
    local volumes claim
    volumes=$(part volumes)
    volumes=${volumes#[} volumes=${volumes%]}
    for claim in $(get new '{.spec.volumeClaimTemplates[*].metadata.name}'); do
        volumes="$volumes${volumes:+,}{\"name\":\"$claim\",\"emptyDir\":{}}"
    done
    printf '{"apiVersion":"v1","kind":"Pod","metadata":{"name":"%s","labels":%s}' "$errand" "$(get new '{.spec.template.metadata.labels}')"
    printf ',"spec":{"restartPolicy":"Never","activeDeadlineSeconds":7200,"hostname":"%s-0","subdomain":"%s"' "$to_set" "$(get new '{.spec.serviceName}')"
    printf ',"readinessGates":[{"conditionType":"etcd-usher.io/never"}]' # no client is sent there
    printf ',"enableServiceLinks":false,"automountServiceAccountToken":false,"terminationGracePeriodSeconds":1'
    for name in serviceAccountName dnsPolicy; do
        [ -z "$(part $name)" ] || printf ',"%s":"%s"' $name "$(part $name)"
    done
    for name in securityContext hostAliases dnsConfig imagePullSecrets nodeSelector tolerations; do field $name "$(part $name)"; done
    printf ',"volumes":[%s],"containers":[{"name":"usher","image":"%s","command":["etcd-usher","errand"]' "$volumes" "$(of_usher image)"
    field env "$(of_usher env | sed 's/{"name":"POD_NAME","valueFrom":{"fieldRef":{[^}]*}}}/{"name":"POD_NAME","value":"'"$to_set"'-0"}/')"
    for name in volumeMounts securityContext resources; do field $name "$(of_usher $name)"; done
    printf '}]}}'
}

start_errand() {
    errand=$to_set-errand has_errand=yes
    at_exit end_errand
    case $(new get pod "$errand" --ignore-not-found -o 'jsonpath={.metadata.deletionTimestamp}/{.status.phase}') in
        /Running) return ;;
        '' | / | /Pending) ;;
        *) new delete pod "$errand" --ignore-not-found >/dev/null ;; # one that ends, too: this waits until it is gone
    esac
    { errand_pod | new apply -f - && new wait --for=condition=ContainersReady "pod/$errand" --timeout=2m; } >/dev/null ||
        fail "the pod $errand does not start: $(line_of new describe pod "$errand")"
}
end_errand() {
    [ -z "$has_errand" ] || new delete pod "$errand" --ignore-not-found --wait=false >/dev/null 2>&1
    has_errand=''
}

# Only a side without pods has one that stands in: it has the first member's name.
find_pod() {
    local since=$SECONDS
    until find_member_pod; do
        [ "$(get new '{.spec.replicas}')" != 0 ] || { start_errand; container=usher pod=$errand; return; }
        still_waiting $since "for a pod of $to_set whose container \"usher\" runs: $(line_of new get pods)" && since=$((SECONDS + 100))
        sleep 1
    done
}
