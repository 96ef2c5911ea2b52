# `kubectl usher values` prints the values of charts/etcd for the target of a migration.
values_help() {
    cat <<'TEXT'
usage: kubectl usher values --from CONTEXT [--to CONTEXT] [-n NAMESPACE] [FLAGS] >east.yaml

Reads the source of a migration, and prints values of charts/etcd for the target. Changes nothing,
and reads no Secret. Comments in the output list what is left to do, with the commands that copy
the CA and the password to the target.

examples:
  kubectl usher values --from west -n prod >east.yaml
  kubectl usher values --from west --to east -n prod --peer-cidrs 10.0.0.0/8 >east.yaml

flags:
  --peer-cidrs CIDR,...        for NetworkPolicies: the ranges that both sites' pods connect from

source and target flags:
  --from CONTEXT               the kubectl context of the source
  --context CONTEXT            the same as --from
  --to CONTEXT                 the kubectl context of the target, for the printed commands
  -n, --namespace NAMESPACE    the namespace of the source (default: that of the context)
  --from-namespace NAMESPACE   the same as --namespace
  --to-namespace NAMESPACE     the namespace of the target (default: the same as the source's)
  --from-set STATEFULSET       the source (default: the only StatefulSet that runs etcd)
TEXT
}

values_unlisted_flags() { output_help; }
values_flag() { # FLAG VALUE
    case $1 in
        --namespace) from_space=$2 ;;
        *) side_flag "$@" ;;
    esac
}

# What the file lacks: in it, and for who does not open it.
lacks() { printf 'kubectl usher values: %s\n' "$*" >&2; say "# To do: $*"; }

quoted() { local quote=\'; printf "'%s'" "${1//$quote/$quote$quote}"; }

image_values() {
    local version repository=${image%@*} tag=''
    case ${repository##*/} in *:*) tag=${repository##*:} repository=${repository%:*} ;; esac
    version=$(old exec "$first" -c "$container" -- etcd --version 2>/dev/null </dev/null | sed -n 's/^etcd Version: *\([0-9][0-9.]*\).*/\1/p')
    [ -n "$version" ] || version=$(sed -n 's/^v\{0,1\}\([0-9][0-9]*\.[0-9][0-9]*\.[0-9][0-9]*\).*/\1/p' <<<"$tag")
    case $repository in
        gcr.io/etcd-development/etcd | quay.io/coreos/etcd) ;;
        *) say "# $from runs $image. The new side takes the official image of that version; for a mirror of it add image.repository."; repository='' ;;
    esac
    [ -n "$version" ] || { lacks "image.tag: the version of etcd on the old side, such as v3.6.17; neither $first nor its image $image says it"; return; }
    say "image: {${repository:+repository: $repository, }tag: v$version}"
}

usher_values() { # the agent's own image, where the old side has it
    local usher
    IFS='|' read -r usher _ <<<"$(value_part usher)"
    case ${usher##*/} in
        '' | *@*) say "# usher: {image: {repository: YOUR/etcd-usher}}   # where the image of etcd-usher lies in a registry of yours" ;;
        *) say "usher: {image: {repository: ${usher%:*}, tag: ${usher##*:}}}" ;;
    esac
}

is_taken() { # FLAG: is it one that the new side wants as well?
    case $1 in
        auto-compaction-* | backend-* | compact* | corrupt-check-time | downgrade-* | election-timeout | enable-* | experimental-* | feature-gates | grpc-* | heartbeat-interval | \
            initial-election-tick-advance | log-* | logger | max-* | memory-mlock | metrics | pre-vote | quota-backend-bytes | raft-* | snapshot-* | socket-* | strict-reconfig-check | \
            warning-* | watch-* | auth-token* | bcrypt-cost | cipher-suites | tls-m* | cors | host-whitelist | peer-skip-client-san-verification) return 0 ;;
    esac
    return 1
}
flag_values() {
    local name value list='' left=''
    while IFS='=' read -r name _; do
        is_taken "$name" || continue
        value=$(setting "$name")
        case $value in
            '') continue ;;
            */* | *'$'*) left="$left${left:+, }--$name=$value" ;; # a file, or a variable of the old pods
            *) list="$list
  - $(quoted "--$name=$value")" ;;
        esac
    done <<<"$(sort -u -t= -k1,1 <<<"$settings")"
    [ -z "$list" ] || say "extraArgs:$list"
    [ -z "$left" ] || lacks "extraArgs: $left is about files or variables of the old side's pods; add what the new side needs of it"
    [ -z "$(setting config-file)" ] || lacks "extraArgs: etcd's flags stand in the file $(setting config-file) of the old side's pods; add its quota, timing and compaction"
}

volume_values() {
    local now=''
    [ -n "$claim" ] || { say "# The old side has no volumes; here each member gets one."; return; }
    now=$(old get pvc "$claim-$first" -o 'jsonpath={.spec.resources.requests.storage}' 2>/dev/null) # it may have been enlarged since
    [ -z "$class" ] || say "# Of the default storageClass here; the old side's is $class."
    say "persistence: {size: ${now:-$size}}"
}

tls_values() { # client|peer PREFIX: one of the two
    local file secret asks
    file=$(setting "${2}cert-file")
    [ "$(setting "${2}auto-tls")" != true ] || { lacks "tls.$1: the old side makes its own certificates (--${2}auto-tls), which no other cluster can trust: give it real ones first"; return; }
    [ -n "$file" ] || return 0
    secret=$(secret_of "$file")
    [ -n "$secret" ] || lacks "tls.$1.existingSecret: $file of the old side comes from no Secret; make one with tls.crt, tls.key and ca.crt"
    asks=$(setting "${2}client-cert-auth")
    say "  $1: {enabled: true, existingSecret: ${secret:-MAKE-ONE}, clientCertAuth: ${asks:-false}}"
}
file_names() { # the chart has one name for both
    local key flag name
    for key in certFile:tls.crt:cert-file keyFile:tls.key:key-file caFile:ca.crt:trusted-ca-file; do
        flag=${key##*:} name=$(setting "$flag")
        [ -n "$name" ] || name=$(setting "peer-$flag")
        name=${name##*/} key=${key%:*}
        [ -z "$name" ] || [ "$name" = "${key#*:}" ] || say "  ${key%%:*}: $name"
    done
}
certificates() {
    local values
    values=$(tls_values client ''; tls_values peer peer-)
    [ -n "$values" ] || return 0
    say "# These Secrets have to exist on the new side, with an authority that both sides trust. In the certificates stand *.$new-headless.${to_space:-$space}.svc.cluster.local"
    say "# and the other names of charts/etcd/README.md, \"TLS\", as well as the names that clients use today."
    say "tls:"
    say "$values" | grep -v '^#'
    file_names
    say "$values" | grep '^#'
}

password() {
    local secret key file user=root
    IFS='|' read -r secret key <<<"$(value_part password)"
    file=$(setting root-password-file)
    [ -n "$file" ] || IFS='|' read -r _ user file <<<"$(value_part usher)"
    [ -n "$secret" ] || [ -z "$file" ] || { secret=$(secret_of "$file"); key=${file##*/}; }
    if [ -n "$secret" ]; then
        say "# This Secret has to exist on the new side, with the password that the user has now."
        say "auth: {enabled: true, user: ${user:-root}, existingSecret: $secret, existingSecretKey: $key}"
    elif [ -n "$file" ] || old exec "$first" -c "$container" -- etcdctl auth status 2>&1 </dev/null | grep -q 'Status: true'; then
        lacks "auth: etcd asks for a password, and no Secret of the old side's pods has it: make one, and set auth.enabled, auth.user and auth.existingSecret"
    fi
}

old_name() { # that of the Service for clients, where each side's own may have it
    local port
    [ "$set" != "$service" ] || return 0
    port=$(old get service "$set" --ignore-not-found -o 'jsonpath={.spec.ports[0].port}' 2>/dev/null)
    [ -n "$port" ] || return 0
    say "# Clients find the new side as $new, and under the old name."
    say "extraObjects:"
    say "  - {apiVersion: v1, kind: Service, metadata: {name: $set}, spec: {ports: [{name: client, port: $port, targetPort: 2379}],"
    say "      selector: {app.kubernetes.io/instance: '{{ .Release.Name }}', app.kubernetes.io/component: etcd}}}"
}

endpoints() {
    local number domain scheme=http port list=''
    domain=$(setting advertise-client-urls)$(setting initial-advertise-peer-urls)
    port=$(sed -n 's/^[^,]*:\([0-9][0-9]*\).*/\1/p' <<<"$(setting advertise-client-urls)")
    domain=$(sed -n 's/.*\.svc\(\.[A-Za-z0-9.-]*\).*/\1/p' <<<"$domain")
    [ -z "$(setting cert-file)" ] || scheme=https
    for ((number = ${start:-0}; number < ${start:-0} + (replicas > 0 ? replicas : 3); number++)); do
        list="$list${list:+, }$scheme://$set-$number.$service.$space.svc$domain:${port:-2379}"
    done
    say "join:"
    say "  deferStart: true   # no pod starts before \`kubectl usher move\` has run its checks"
    say "  endpoints: [$list]"
}

values_command() {
    [ "$output" != json ] || usage_error "values has no JSON output: it prints a YAML file for Helm, whose comments say what is left to do."
    from=${from:-$context} set=${from_named:+$from_set}
    [ -n "$from" ] || fail "--from is needed: a context of kubectl, as \`kubectl config get-contexts\` lists them" 2
    kubectl config get-contexts "$from" >/dev/null 2>&1 || fail "kubectl has no context \"$from\": \`kubectl config get-contexts\` lists them" 2
    state='Nothing was changed.'
    progress "reading the source StatefulSet"
    find_source_set
    read_source_set
    say "# The new side of a move: etcd as it is in $from, StatefulSet $set of the namespace $space, read by \`kubectl usher values\`. For charts/etcd of etcd-usher."
    say "fullnameOverride: $new   # not $set: so each side can know the other's members by name"
    say "annotations: {etcd-usher.io/from-set: $set}"
    say "replicaCount: $((replicas > 0 ? replicas : 3))"
    say "scaledBy: kubectl   # \`helm upgrade\` keeps the number of members that runs"
    usher_values
    image_values
    flag_values
    resources=$(value_part resources)
    case $resources in '' | '{}' | '{"limits":{},"requests":{}}') ;; *) say "resources: $resources" ;; esac
    volume_values
    certificates
    password
    old_name
    say "# The cluster to join. Remove this block when the migration is done."
    endpoints
}
