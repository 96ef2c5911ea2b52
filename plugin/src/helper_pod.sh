# A temporary pod that runs etcd-usher while no pod of the target StatefulSet does. It is built from `parts`, which has lines
# of "NAME VALUE". They come from the running StatefulSet, or from the manifests (plugin/inject/templates/_check.tpl).
helper_pod='' has_helper_pod=''

field() { [ -z "$2" ] || printf ',"%s":%s' "$1" "$2"; }
text_field() { field "$1" "${2:+\"$2\"}"; }

# Adds the mounts of etcd's Secrets, so that preflight can check the peer certificate. The agent's own container never has that key.
with_etcd_secrets() { # MOUNTS, as a JSON array
    local mounts=$1 secrets volume path mount taken
    taken=$(query_json array 'for (n = 0; n < json["#"] + 0; n++) printf " %s ", json[n ".mountPath"]' <<<"$mounts")
    {
        read -r secrets
        while read -r volume path mount; do
            [[ -z $volume || " $secrets " != *" $volume "* || $taken == *" $path "* ]] || mounts="${mounts%]},$mount]"
        done
    } <<<"$(statefulset_field target '{.spec.template.spec.volumes[?(@.secret)].name} {.spec.template.spec.volumes[?(@.name=="peer-tls")].name} {.spec.template.spec.volumes[?(@.name=="client-tls")].name}{"\n"}{range .spec.template.spec.containers[?(@.name=="etcd")].volumeMounts[*]}{.name} {.mountPath} {@}{"\n"}{end}')"
    printf %s "$mounts"
}

# Prints a line "NAME VALUE" for each part of the StatefulSet that the pod is made from, with one request.
helper_parts() {
    local name pod=.spec.template.spec usher='[?(@.name=="usher")]' end='{"\n"}' paths
    paths="labels {.spec.template.metadata.labels}${end}service {.spec.serviceName}${end}claims {.spec.volumeClaimTemplates[*].metadata.name}$end"
    paths="${paths}annotations {.spec.template.metadata.annotations}$end{range $pod.volumes[*]}volume {.name} {@}$end{end}"
    for name in serviceAccountName dnsPolicy securityContext hostAliases dnsConfig imagePullSecrets nodeSelector tolerations; do
        paths="$paths$name {$pod.$name}$end"
    done
    for name in image imagePullPolicy env volumeMounts securityContext resources; do
        paths="${paths}usher.$name {$pod.initContainers$usher.$name}{$pod.containers$usher.$name}$end"
    done
    name='env[?(@.name=="POD_NAME")]'
    statefulset_field target "${paths}usher.podName {$pod.initContainers$usher.$name}{$pod.containers$usher.$name}$end"
}
helper_part() { sed -n "s/^$1 //p" <<<"$parts"; }

# The agent's variables. POD_NAME keeps its position, because later ones refer to it.
helper_variables() {
    local variables pod_name
    variables=$(helper_part usher.env) pod_name=$(helper_part usher.podName)
    json_field "$pod_name" valueFrom.fieldRef.fieldPath >/dev/null || { say "$variables"; return; }
    printf '%s{"name":"POD_NAME","value":"%s-0"}%s' "${variables%%"$pod_name"*}" "$to_set" "${variables#*"$pod_name"}"
}

# An empty volume replaces each claim. As in a StatefulSet, a claim overrides a volume with the same name.
helper_volumes() {
    local claims name volume volumes=''
    claims=$(helper_part claims)
    while read -r name volume; do
        [[ -z $volume || " $claims " == *" $name "* ]] || volumes="$volumes,$volume"
    done <<<"$(helper_part volume)"
    for name in $claims; do volumes="$volumes,{\"name\":\"$name\",\"emptyDir\":{}}"; done
    say "[${volumes#,}]"
}

# The annotations that decide whether a service mesh intercepts the pod's connections. Others may name a container that
# this pod lacks, or claim a member's address.
mesh_annotations() {
    local key value annotations=''
    while read -r key value; do
        key=${key//%./.}
        case $key in
            */inject | */connect-inject | */sidecar-injection | traffic.*/* | config.linkerd.io/skip-*)
                annotations="$annotations,\"$key\":$(text_as_json "$value")"
                ;;
        esac
    done <<<"$(helper_part annotations | read_json object)"
    say "{${annotations#,}}"
}

# The pod has the members' labels, which let it through the NetworkPolicies. Their anti-affinity can therefore keep it off
# every node, unless NODE bypasses the scheduler. With the part `service`, it gets the first member's DNS name.
print_helper_pod() { # LABELS MOUNTS NODE
    local name service
    service=$(helper_part service)
    printf '{"apiVersion":"v1","kind":"Pod","metadata":{"name":"%s","labels":%s,"annotations":%s}' "$helper_pod" "$1" "$(mesh_annotations)"
    printf ',"spec":{"restartPolicy":"Never","activeDeadlineSeconds":7200'
    [ -z "$service" ] || printf ',"hostname":"%s-0","subdomain":"%s"' "$to_set" "$service"
    printf ',"readinessGates":[{"conditionType":"etcd-usher.io/never"}]' # never ready, so it gets no client traffic
    printf ',"enableServiceLinks":false,"automountServiceAccountToken":false,"terminationGracePeriodSeconds":1'
    text_field nodeName "$3"
    for name in serviceAccountName dnsPolicy; do text_field $name "$(helper_part $name)"; done
    for name in securityContext hostAliases dnsConfig imagePullSecrets nodeSelector tolerations; do field $name "$(helper_part $name)"; done
    printf ',"volumes":%s,"containers":[{"name":"usher","command":["etcd-usher","errand"]' "$(helper_volumes)"
    for name in image imagePullPolicy; do text_field $name "$(helper_part "usher.$name")"; done
    field env "$(helper_variables)"
    field volumeMounts "$2"
    for name in securityContext resources; do field $name "$(helper_part "usher.$name")"; done
    printf '}]}}'
}

# The pod takes the place of the first member: it has the same DNS name in the headless Service, and the same settings.
helper_pod_manifest() {
    local parts labels mounts first node=''
    parts=$(helper_parts) || return
    labels=$(helper_part labels) mounts=$(helper_part usher.volumeMounts)
    if [ "$command" = migrate ]; then
        labels="${labels%\}},\"statefulset.kubernetes.io/pod-name\":\"$to_set-0\"}" # for the load balancer of the first pod
        mounts=$(with_etcd_secrets "$mounts")
        first=$(pods_of target | sed -n 1p) # if it waits for the migration, it has a node already
        [ -z "$first" ] || node=$(kubectl_target get pod "$first" --ignore-not-found -o 'jsonpath={.spec.nodeName}')
    fi
    print_helper_pod "$labels" "$mounts" "$node"
}

start_helper_pod() { # FUNCTION that prints the manifest
    local before=$activity
    helper_pod=$to_set-errand has_helper_pod=yes
    at_exit delete_helper_pod
    case $(kubectl_target get pod "$helper_pod" --ignore-not-found -o 'jsonpath={.metadata.deletionTimestamp}/{.status.phase}') in
        /Running) return ;;
        '' | / | /Pending) ;;
        *) kubectl_target delete pod "$helper_pod" --ignore-not-found >/dev/null ;; # also if it is terminating: this waits until it is gone
    esac
    progress "starting the temporary pod $helper_pod"
    { "$1" | kubectl_target apply -f - && kubectl_target wait --for=condition=ContainersReady "pod/$helper_pod" --timeout=2m; } >/dev/null ||
        fail "the temporary pod $helper_pod did not start.$(kubectl_target get events --field-selector "involvedObject.name=$helper_pod,type=Warning" -o 'jsonpath={range .items[*]}{"\n"}  {.message}{end}' 2>/dev/null | plain)"
    progress "$before"
}
delete_helper_pod() {
    [ -z "$has_helper_pod" ] || kubectl_target delete pod "$helper_pod" --ignore-not-found --wait=false >/dev/null 2>&1
    has_helper_pod=''
}

# The temporary pod is used only while no pod of the StatefulSet can start, because it takes the first member's DNS name.
find_pod() {
    local since=$SECONDS
    until find_member_pod; do
        [[ $(started_counts target 2>/dev/null) != 0:* ]] || { start_helper_pod helper_pod_manifest; container=usher pod=$helper_pod; return; }
        still_waiting $since "for a pod of $to_set whose container \"usher\" runs: $(printed_kubectl target get pods -o wide)" && since=$((SECONDS + 100))
        sleep 1
    done
}
